# Builds and tests the package and the archive, for each change and for a release. The artifact `package` has both, and their
# checksums. The repository's variable DEB_MAINTAINER, as `Name <address>`, names whoever publishes them.
name: Package

on:
  workflow_call:

permissions:
  contents: read

jobs:
  # What is built on Debian 12 runs on all supported systems. The test needs that system's lintian and C library, and boots a
  # machine with systemd.
  build:
    runs-on: ubuntu-24.04
    container: {image: "swift:6.3.1-bookworm", options: --privileged}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory "$PWD"
      - run: apt-get update && apt-get install -y make
      - run: make test-packages package-test ${MAINTAINER:+"DEB_MAINTAINER=$MAINTAINER"}
        env:
          MAINTAINER: ${{ vars.DEB_MAINTAINER }}
      # The test has made a second package, to upgrade to.
      - uses: actions/upload-artifact@v4
        with:
          name: package
          include-hidden-files: true
          if-no-files-found: error
          path: |
            .build-package/*.deb
            !.build-package/*+next_*.deb
            .build-package/*.tar.gz
            .build-package/SHA256SUMS
