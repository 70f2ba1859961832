# This workflow passes actionlint, but it has never run on GitHub. The kernel and slow suites are left to .ci/run.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          # Some tests read earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm test
      - run: node bin/setup.mjs --tests --types
      - run: npm run lint

  build:
    if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
    needs: test
    runs-on: ${{ matrix.runner }}
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    # The packages require the C library that they were built with, so the build uses the oldest supported Debian.
    container: node:26-bookworm
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install the build tools
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install -y --no-install-recommends dpkg-dev rpm patchelf mkdocs mkdocs-material
      - name: Build the packages, which contain this architecture's Node.js
        run: |
          mkdir /tmp/release
          npm run package -- --out /tmp/release
          mv /tmp/release/SHA256SUMS /tmp/release/SHA256SUMS.${{ matrix.arch }}
      - name: Build the site
        if: matrix.arch == 'amd64'
        run: |
          npm run docs:site
          tar -C dist -czf /tmp/release/baton-manual.tar.gz site
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ matrix.arch }}
          path: /tmp/release

  install:
    needs: build
    runs-on: ${{ matrix.runner }}
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release-${{ matrix.arch }}
      - name: Install the package, and serve an address with the shipped unit
        run: |
          sha256sum --check SHA256SUMS.*
          sudo apt-get update
          sudo apt-get install -y ./baton_*_${{ matrix.arch }}.deb
          sudo ip link add baton0 up type veth peer name baton1
          sudo ip link set baton1 up
          sudo ip address add 198.51.100.1/24 dev baton0
          sudo baton init 198.51.100.100
          systemctl is-active batond
          ping -c 1 -W 5 198.51.100.100
          sudo apt-get purge -y baton

  image:
    needs: build
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          name: release-${{ matrix.arch }}
          path: packages
      - name: Build the image, and run it
        run: |
          docker build --file docs/samples/container/Containerfile --tag localhost/baton packages
          docker run --rm localhost/baton baton demo --simulator
          docker save localhost/baton | gzip > baton-image-${{ matrix.arch }}.tar.gz
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.arch }}
          path: baton-image-*.tar.gz

  draft-release:
    if: github.ref_type == 'tag'
    needs: [install, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Extend the checksums to the manual and the images
        run: |
          sha256sum --check SHA256SUMS.*
          rm SHA256SUMS.*
          sha256sum -- * > "$RUNNER_TEMP/SHA256SUMS"
          mv "$RUNNER_TEMP/SHA256SUMS" .
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
