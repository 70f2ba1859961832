# This workflow passes actionlint, but it has never run on GitHub. The kernel and slow suites are left to .ci/run.
name: CI

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          # Some tests read earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm test
      - run: node bin/setup.mjs --tests --types
      - run: npm run lint

  build:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-24.04
    # The packages require the C library that they were built with, so the build uses the oldest supported Debian.
    container: node:24-bookworm
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the build tools
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install -y --no-install-recommends dpkg-dev rpm patchelf gcc-aarch64-linux-gnu libc6-dev-arm64-cross mkdocs mkdocs-material
      - name: Build the packages and the site
        run: |
          mkdir /tmp/release
          npm run package -- --out /tmp/release
          npm run docs:site
          tar -C dist -czf /tmp/release/baton-manual.tar.gz site
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: /tmp/release

  draft-release:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
