# Searches fresh seeds each night. The end of the log has the command that repeats each failure.
name: soak

on:
  schedule:
    - cron: '17 0 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-latest
    container:
      image: node:26-bookworm
      options: --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          # The lifecycle model builds earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: mamba-org/setup-micromamba@v3
      # The builds of actions/setup-python do not run on Debian 12.
      - run: micromamba create --yes --prefix /opt/python --channel conda-forge python=3.15 && echo /opt/python/bin >> "$GITHUB_PATH"
      - run: chown -R root:root . "$HOME" && npm ci && .ci/install
      - run: npm run soak -- --minutes 60
        env:
          OTTLA_INTEROP: required
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: soak-logs
          path: /tmp/soak-*/output.log
