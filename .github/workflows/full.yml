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
    uses: ./.github/workflows/ci.yml
    with:
      full: true
