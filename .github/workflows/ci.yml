# Runs the parts of .ci/run as parallel jobs.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      full:
        description: Run every test
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  parts:
    strategy:
      fail-fast: false
      matrix:
        parts: [test in-process lint strict-disk, processes, browser containers, clients, kafka, packages]
    runs-on: ubuntu-latest
    # The tests need root on Debian 12, and create namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: ${{ inputs.full && 310 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          # Earlier releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: mamba-org/setup-micromamba@v3
      # The builds of actions/setup-python do not run on Debian 12.
      - run: micromamba create --yes --prefix /opt/python --channel conda-forge python=3.15 && echo /opt/python/bin >> "$GITHUB_PATH"
      - run: chown -R root:root . "$HOME"
      - run: .ci/run ${{ inputs.full && 'full' || '' }} ${{ matrix.parts }}
