# Everything that the run for each change has no time for.
name: Weekly

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suites:
    uses: ./.github/workflows/suites.yml

  test:
    strategy:
      fail-fast: false
      matrix:
        target: [test-released, test-runbooks, sanitize-thread, sanitize-address]
        spring: [false]
        # The tests fetch a Leap themselves, and skip what needs Savanna.
        include:
          - {target: test-rehearsal SPRING=/usr/bin/nodeos, spring: true}
          - {target: test-runbooks PRODHA_NODEOS=/usr/bin/nodeos, spring: true}
          - {target: test-all PARTS="Nodeos Hosts" PRODHA_NODEOS=/usr/bin/nodeos, spring: true}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      # The releases are built from their commits.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/swift
      - name: Install Spring's released package
        if: matrix.spring
        working-directory: ${{ runner.temp }}
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download v1.2.2 --repo AntelopeIO/spring --pattern antelope-spring_1.2.2_amd64.deb --output spring.deb
          sudo apt-get update && sudo apt-get install -y ./spring.deb
      - run: sudo git config --system --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" CI=true make ${{ matrix.target }}
