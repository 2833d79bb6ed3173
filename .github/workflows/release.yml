# A pushed tag such as v1.2.3 publishes the package, the archive and their checksums, with that version's section of CHANGELOG.md.
# It needs only the package's own tests. The weekly workflow runs all others.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  # It fails, before the long build, if the tag is not the program's version.
  notes:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: TAG=$GITHUB_REF_NAME LINKS=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/ make release-notes
      - uses: actions/upload-artifact@v4
        with:
          name: notes
          include-hidden-files: true
          if-no-files-found: error
          path: .build-package/release-notes.md

  package:
    needs: notes
    uses: ./.github/workflows/package.yml

  install:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: ./.github/actions/try-package
        with:
          artifact: package

  # Only this job may write, and it runs none of the project's code.
  publish:
    needs: install
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum --check SHA256SUMS
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "prodha ${GITHUB_REF_NAME#v}" \
              --notes-file release-notes.md ./prodha_*.deb ./prodha-*.tar.gz SHA256SUMS
