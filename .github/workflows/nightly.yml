name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: swift:6.3-bookworm
      # Tests mount small disks and make network namespaces, and they need an init that reaps killed nodes.
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The chaos test builds the previous release from the history.
          fetch-depth: 0
      - name: Let the container's user read the history
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install what fetches micromamba
        run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 curl
      - uses: mamba-org/setup-micromamba@v3
      - uses: ./.github/actions/cache-packages
        with:
          name: nightly
      - run: .ci/nightly
      - name: Keep failed seeds and inputs, and the pictures of the pages
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: findings
          path: |
            out/chaos
            out/sanitizer-*
            out/fuzz-seeds
            out/fuzz-decoders/*-*
            out/screenshots/*/shots
          if-no-files-found: ignore
