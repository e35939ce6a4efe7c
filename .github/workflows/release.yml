# A tag such as v0.4.0 builds the packages and attaches them to a draft release, which a maintainer publishes.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  package:
    runs-on: ${{ matrix.arch == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    # ARM is untested, so it neither blocks a release nor is attached to it.
    continue-on-error: ${{ matrix.arch == 'arm64' }}
    timeout-minutes: 150
    container:
      image: swift:6.3-bookworm
      # Tests mount small disks and make network namespaces, and they need an init that reaps killed nodes.
      options: --privileged --init --shm-size 2g
    strategy:
      fail-fast: false
      matrix:
        kind: [debian, wheel]
        arch: [amd64, arm64]
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with the program's version
        if: github.ref_type == 'tag'
        run: grep -F "let string = \"${GITHUB_REF_NAME#v}\"" Sources/Support/Basics/Version.swift
      - name: Install what packaging needs
        run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 curl python3-venv
      - uses: mamba-org/setup-micromamba@v3
        if: matrix.kind == 'wheel'
      - uses: ./.github/actions/cache-packages
        with:
          name: ${{ matrix.kind }}-${{ matrix.arch }}
          folder: .build-package
      - run: scripts/package ${{ matrix.kind }}
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.kind }}-${{ matrix.arch }}
          path: |
            dist/*.deb
            dist/*.tar.gz
            dist/*.whl
          if-no-files-found: error
      - name: Run the Python and browser tests against the package
        run: scripts/check-package dist/${{ matrix.kind == 'wheel' && '*manylinux*.whl' || '*.deb' }}

  # Each package makes a mosaic on a system without Swift.
  try:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container: ${{ matrix.image }}
    strategy:
      matrix:
        include:
          - kind: debian
            image: debian:12
            install: apt-get update -q && apt-get install -y -q ./arbutus_*.deb
          - kind: wheel
            image: python:3.13-slim-trixie
            install: pip install ./arbutus_eo-*manylinux*.whl
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: ${{ matrix.kind }}-amd64
      - run: ${{ matrix.install }}
      - run: arbutus sample --size 256 --out scenes && arbutus run scenes/S2* --index ndvi --out mosaic

  release:
    needs: try
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: dist
          pattern: "*-amd64"
          merge-multiple: true
      - name: Draft the release
        working-directory: dist
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum -- *.deb *.tar.gz *.whl >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes ./*
