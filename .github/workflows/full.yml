# Runs every test once: each week, and before a release is published.
name: full

on:
  schedule:
    - cron: '17 2 * * 0'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  full:
    strategy:
      fail-fast: false
      matrix:
        parts: [test in-process lint strict-disk, processes, browser containers, clients, kafka, packages]
    runs-on: ubuntu-latest
    # The tests need root on Debian 12, and create namespaces and mounts.
    container:
      image: node:20-bookworm
      options: --privileged --init
    timeout-minutes: 310
    steps:
      - uses: actions/checkout@v5
        with:
          # Earlier releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: chown -R root:root . "$HOME"
      - run: .ci/run full ${{ matrix.parts }}
