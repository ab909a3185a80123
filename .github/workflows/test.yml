# Runs the test command of the README on each system, with each Node that has had long-term support since 20, and the newest.
# ci.yml, full.yml and soak.yml check more, on Linux.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      systems:
        description: the runners, as a list in JSON
        type: string
        required: true
      nodes:
        description: the versions of Node, as a list in JSON
        type: string
        required: true

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: ${{ fromJSON(inputs.systems || '["ubuntu-latest", "macos-latest", "windows-latest"]') }}
        node: ${{ fromJSON(inputs.nodes || '["20", "22", "24", "latest"]') }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npm test
