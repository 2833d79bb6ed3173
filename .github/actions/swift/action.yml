name: Install Swift
description: Installs the toolchain from swift.org, so that the build does not depend on the one in the runner's image.
runs:
  using: composite
  steps:
    - shell: bash
      env:
        SWIFT_VERSION: 6.3.1
      run: |
        . /etc/os-release
        release=swift-$SWIFT_VERSION-RELEASE
        url=https://download.swift.org/swift-$SWIFT_VERSION-release/ubuntu${VERSION_ID/./}/$release/$release-ubuntu$VERSION_ID.tar.gz
        # The system tests start the program under the real unit, which hides /home and so RUNNER_TEMP.
        sudo mkdir "/opt/swift-$SWIFT_VERSION"
        curl --fail --silent --show-error --location "$url" | sudo tar -xz --no-same-owner --strip-components=1 -C "/opt/swift-$SWIFT_VERSION"
        echo "/opt/swift-$SWIFT_VERSION/usr/bin" >> "$GITHUB_PATH"
