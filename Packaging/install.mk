# make install DESTDIR= PREFIX=/usr/local: what a package installs; `uninstall` takes the same files away again.
# What is in Man, Completions, Config and Documentation goes along by its name.

PREFIX ?= /usr/local
MANDIR ?= $(PREFIX)/share/man
DOCDIR ?= $(PREFIX)/share/doc/prodha
BASHDIR ?= $(PREFIX)/share/bash-completion/completions
ZSHDIR ?= $(PREFIX)/share/zsh/site-functions
FISHDIR ?= $(PREFIX)/share/fish/vendor_completions.d
UNITDIR ?= $(PREFIX)/lib/systemd/system
GENERATORDIR ?= $(UNITDIR)-generators
SYSUSERSDIR ?= $(PREFIX)/lib/sysusers.d
TMPFILESDIR ?= $(PREFIX)/lib/tmpfiles.d
# needrestart reads only /etc/needrestart/conf.d. The package puts the file there, and the archive links to it.
NEEDRESTART ?= $(PREFIX)/share/prodha/needrestart.conf
# Where the text of the licence goes; Debian has it elsewhere and wants no second copy.
LICENSEDIR ?= $(DOCDIR)
# The program to install.
PROGRAM ?= .build-static/prodha

UNITS := $(wildcard Config/*.service Config/*.timer Config/*.path)
WEBHOOK := Packaging/notify-webhook
NOTICE := Packaging/timers-notice
GENERATOR := Packaging/prodha-generator
SYSTEM := $(UNITS) Config/prodha.sysusers Config/prodha.tmpfiles Config/prodha.needrestart

PAGES := README.md CHANGELOG.md $(wildcard Documentation/*/*.md)
INDEX := index.md
# The pages are installed side by side, with Config as examples. A link to anything else in the sources becomes plain text.
RELINK := -e 's,\]\(Documentation/README\.md,]($(INDEX),g' -e 's,\]\((\.\./\.\./)?Config/,](examples/,g' \
    -e 's,\]\((Documentation/|\.\./)?(guides|runbooks|reference|internals)/,](,g' \
    -e 's,\]\((Documentation/|\.\./)([a-z]*\.svg),](\2,g' -e 's,\]\(\.\./\.\./README\.md,](README.md,g' \
    -e 's,\]\((\.\./)+CHANGELOG\.md,](CHANGELOG.md,g' \
    -e 's,\[([^]]*)\]\((\.\./[^)]*|LICENSE|examples/prodha[@.][^)]*)\),\1,g'

# Pairs of a file and its place.
INSTALLED = $(PROGRAM):$(PREFIX)/bin/prodha $(WEBHOOK):$(PREFIX)/share/prodha/$(notdir $(WEBHOOK)) \
    $(NOTICE):$(PREFIX)/share/prodha/$(notdir $(NOTICE)) \
    $(foreach page,$(wildcard Man/*.[1-9]),$(page):$(MANDIR)/man$(patsubst .%,%,$(suffix $(page)))/$(notdir $(page))) \
    $(foreach file,$(wildcard Completions/*.bash),$(file):$(BASHDIR)/$(basename $(notdir $(file)))) \
    $(foreach file,$(wildcard Completions/_*),$(file):$(ZSHDIR)/$(notdir $(file))) \
    $(foreach file,$(wildcard Completions/*.fish),$(file):$(FISHDIR)/$(notdir $(file))) \
    $(foreach file,$(filter-out $(SYSTEM),$(wildcard Config/*)),$(file):$(DOCDIR)/examples/$(notdir $(file))) \
    $(foreach file,$(PAGES) $(wildcard Documentation/*.svg),$(file):$(DOCDIR)/$(notdir $(file))) \
    Documentation/README.md:$(DOCDIR)/$(INDEX) \
    $(if $(LICENSEDIR),LICENSE:$(LICENSEDIR)/LICENSE) \
    $(foreach file,$(wildcard $(dir $(PROGRAM))third-party-notices),$(file):$(DOCDIR)/third-party-notices) \
    $(foreach file,$(UNITS),$(file):$(UNITDIR)/$(notdir $(file))) \
    $(GENERATOR):$(GENERATORDIR)/$(notdir $(GENERATOR)) \
    Config/prodha.needrestart:$(NEEDRESTART) \
    Config/prodha.sysusers:$(SYSUSERSDIR)/prodha.conf \
    Config/prodha.tmpfiles:$(TMPFILESDIR)/prodha.conf

.PHONY: install uninstall

install: $(PROGRAM)
	@set -e; for pair in $(INSTALLED); do \
	    case "$${pair%%:*}" in "$(PROGRAM)" | $(WEBHOOK) | $(NOTICE) | $(GENERATOR)) mode=755 ;; *) mode=644 ;; esac; \
	    echo "$(DESTDIR)$${pair##*:}"; \
	    install -D -m $$mode "$${pair%%:*}" "$(DESTDIR)$${pair##*:}"; \
	done
	@sed -i 's|^\(Exec[A-Z][a-z]*\)=/usr/bin/|\1=$(PREFIX)/bin/|' $(foreach file,$(UNITS),"$(DESTDIR)$(UNITDIR)/$(notdir $(file))")
	@cd "$(DESTDIR)$(DOCDIR)" && sed -i -E $(RELINK) $(notdir $(PAGES)) $(INDEX)
	@sed -i -E 's,Documentation/(guides|runbooks|reference|internals)/,$(DOCDIR)/,g' \
	    "$(DESTDIR)$(DOCDIR)"/examples/*.yaml "$(DESTDIR)$(MANDIR)"/man[1-9]/prodha*.[1-9]

uninstall:
	rm -f $(foreach pair,$(INSTALLED),"$(DESTDIR)$(lastword $(subst :, ,$(pair)))")
	@for directory in "$(DESTDIR)$(DOCDIR)/examples" "$(DESTDIR)$(DOCDIR)" "$(DESTDIR)$(PREFIX)/share/prodha"; do \
	    [ ! -d "$$directory" ] || rmdir --ignore-fail-on-non-empty "$$directory"; \
	done

.build-static/prodha:
	$(MAKE) static
