name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: swift:6.3-bookworm
      # Tests mount small disks and make network namespaces, and they need an init that reaps killed nodes.
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/cache-packages
        with:
          name: ci
      - run: .ci/run
      - name: Keep the result of each test
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: test-report
          path: out/test-report.xml
          if-no-files-found: ignore
