# The sections of Tests/parts.txt, side by side, for the weekly run and for a release.
name: Suites

on:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        suite: [quick, ci, proofs, simulation, nodeos, guarantees, mutations, unit-mutations, monitoring, installation, rollout, restore, healing, networks]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/swift
      # As root, because some tests make network namespaces and mounts.
      - run: sudo git config --system --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" CI=true make test-suite SUITE=${{ matrix.suite }}
