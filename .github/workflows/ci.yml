name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-22.04, ubuntu-24.04]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 120
    steps:
      # The whole history: the releases are built from their commits.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: ./.github/actions/swift
      # As root, because some tests make network namespaces and mounts.
      - run: sudo git config --system --add safe.directory "$PWD"
      - run: sudo env "PATH=$PATH" CI=true .ci/run
      - run: sudo env "PATH=$PATH" CI=true make test-released

  package:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-22.04, ubuntu-24.04]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/swift
      - run: make package
      - uses: actions/upload-artifact@v4
        with:
          name: built-on-${{ matrix.system }}
          include-hidden-files: true
          if-no-files-found: error
          path: |
            .build-package/*.deb
            .build-package/*.tar.gz
            .build-package/SHA256SUMS

  # The package of 22.04 is the one for all systems.
  install:
    needs: package
    strategy:
      fail-fast: false
      matrix:
        include:
          - {built: ubuntu-22.04, system: ubuntu-22.04}
          - {built: ubuntu-22.04, system: ubuntu-24.04}
          - {built: ubuntu-24.04, system: ubuntu-24.04}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/try-package
        with:
          artifact: built-on-${{ matrix.built }}
