# make package: a Debian package, an archive for other systems and their checksums, for this machine's architecture, in
# .build-package. On a system without dpkg, the archive alone.
# make package-test: checks the package with lintian, then installs, upgrades and removes both in a Debian of their own, as root.
# make release-notes TAG=v1.2.3: writes that version's section of CHANGELOG.md to .build-package, and fails for any tag but the
# program's. LINKS=URL/ is put before its links to files.

PACKAGE_PACKAGES := debhelper dpkg-dev fakeroot
PACKAGE_TEST_PACKAGES := debootstrap iproute2 lintian nftables procps systemd-container
VERSION = $(shell sed -n 's/.*static let current = "\(.*\)"/\1/p' Sources/Daemon/PeerDaemon/Process/Settings.swift)
# Behind the program's version, for another package of the same program.
DEB_SUFFIX ?=
DEB_VERSION = $(VERSION)$(DEB_SUFFIX)
# dpkg demands an address. This one is reserved for examples: whoever publishes a package gives their own.
DEB_MAINTAINER ?= the prodha authors <prodha@example.org>
PACKAGE_PLACE := .build-package
DEB_TREE := $(PACKAGE_PLACE)/source
DEB_FILE = prodha_$(DEB_VERSION)_$(shell dpkg --print-architecture).deb
ARCHIVE = prodha-$(VERSION)-linux-$(shell uname -m)
HAS_DPKG = $(shell command -v dpkg)
PACKAGE_FILES = $(if $(HAS_DPKG),$(DEB_FILE)) $(ARCHIVE).tar.gz
RELEASE_NOTES := $(PACKAGE_PLACE)/release-notes.md

.PHONY: package package-test deb archive release-notes

package: static
	$(MAKE) $(if $(HAS_DPKG),deb) archive
	cd $(PACKAGE_PLACE) && sha256sum $(PACKAGE_FILES) > SHA256SUMS
	@echo "$(PACKAGE_PLACE) has $(PACKAGE_FILES) SHA256SUMS"

# Both from the program that is there. The same program makes the same files, to the byte.
deb archive: export SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || date +%s)

deb: $(PROGRAM)
	@$(call install,$(PACKAGE_PACKAGES))
	rm -rf $(DEB_TREE)
	mkdir -p $(DEB_TREE)
	cp -R Packaging/debian $(DEB_TREE)/debian
	sed -i 's/@MAINTAINER@/$(DEB_MAINTAINER)/' $(DEB_TREE)/debian/control $(DEB_TREE)/debian/copyright
	printf 'prodha (%s) stable; urgency=medium\n\n  * Version %s; see CHANGELOG.md.\n\n -- %s  %s\n' '$(DEB_VERSION)' '$(DEB_VERSION)' \
	    '$(DEB_MAINTAINER)' "$$(date -R -u -d @$(SOURCE_DATE_EPOCH))" > $(DEB_TREE)/debian/changelog
	cd $(DEB_TREE) && PRODHA_ROOT='$(CURDIR)' PRODHA_PROGRAM='$(abspath $(PROGRAM))' \
	    dpkg-buildpackage --build=binary --no-sign --no-pre-clean
	@echo "$(DEB_FILE) depends on: $$(dpkg-deb --field $(PACKAGE_PLACE)/$(DEB_FILE) Depends)"

archive: $(PROGRAM)
	rm -rf $(PACKAGE_PLACE)/$(ARCHIVE)
	$(MAKE) --silent install DESTDIR=$(PACKAGE_PLACE)/$(ARCHIVE) PREFIX=/usr/local > /dev/null
	cd $(PACKAGE_PLACE)/$(ARCHIVE) && mv usr/local files && rmdir usr
	install Packaging/install $(PACKAGE_PLACE)/$(ARCHIVE)/install
	cd $(PACKAGE_PLACE) && tar --sort=name --mtime=@$(SOURCE_DATE_EPOCH) --owner=0 --group=0 --numeric-owner --mode=go=rX \
	    --use-compress-program='gzip -n' -cf $(ARCHIVE).tar.gz $(ARCHIVE)
	rm -r $(PACKAGE_PLACE)/$(ARCHIVE)

# lintian runs only here: each system's has other rules, and those must not keep anybody from making a package.
package-test: package
	@$(call install,$(PACKAGE_TEST_PACKAGES))
	lintian --fail-on error,warning --tag-display-limit 0 $(PACKAGE_PLACE)/$(DEB_FILE)
	$(MAKE) deb DEB_SUFFIX=$(DEB_SUFFIX)+next
	$$([ "$$(id -u)" = 0 ] || echo sudo) Tests/System/Package/run $(PACKAGE_PLACE)/$(DEB_FILE) \
	    $(PACKAGE_PLACE)/prodha_$(DEB_VERSION)+next_*.deb $(PACKAGE_PLACE)/$(ARCHIVE).tar.gz

release-notes:
	@[ "$$TAG" = 'v$(VERSION)' ] || { echo "The tag is '$$TAG', but the program has version $(VERSION)." >&2; exit 1; }
	@mkdir -p $(PACKAGE_PLACE)
	@awk '/^## / { inside = $$2 == "$(VERSION)"; next } inside' CHANGELOG.md | sed -E "s,\]\(([^):]*)\),]($$LINKS\1),g" > $(RELEASE_NOTES)
	@grep -q . $(RELEASE_NOTES) || { echo 'CHANGELOG.md has no section for version $(VERSION).' >&2; exit 1; }
