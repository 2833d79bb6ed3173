# Everything that the run for each change has no time for.
name: Weekly

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, test-released, test-runbooks, test-rehearsal, sanitize-thread, sanitize-address]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      # The releases are built from their commits.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/swift
      - run: sudo git config --system --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" CI=true make ${{ matrix.target }}
