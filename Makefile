# The commands: `make demo` shows two regions at work, `make demo-sites` three sites, `make demo-nodeos` real nodeos; `make test` is for every change,
# `make check AREA=Raft` for one module, `make ci` has what else CI demands, and `make test-all` has all suites. All install the packages they need where they
# may (apt, and root or sudo), else they say which to install.

# Ubuntu 22.04 and 24.04 and Debian 12 and 13 must all have a package under the name that is given here.
PACKAGES := libreadline-dev librabbitmq-dev libsecp256k1-dev libsqlite3-dev libssl-dev libyaml-dev libzstd-dev zlib1g-dev
# What `make test` needs besides. None of them is a service.
QUICK_PACKAGES := openssl python3 python3-pip xz-utils
TEST_PACKAGES := $(QUICK_PACKAGES) curl debhelper dropbear-bin fakeroot faketime fish gcc groff-base iproute2 man-db mandoc nftables openssh-client podman prometheus prometheus-alertmanager python3-venv rabbitmq-server strace sudo systemd systemd-container zsh
SWIFT ?= swift
# How much of what is random: seeds of the simulator, rounds of the tests, seconds of fuzzing. More by hand:
# make test-all SEEDS=20000 ROUNDS=10 SECONDS=600
SEEDS ?= 2000
# A seed on a chain runs whole peers, and takes longer.
CHAIN_SEEDS ?= 200
# Seeds within which every mutation must be found.
MUTATION_SEEDS ?= 2000
ROUNDS ?= 2
SECONDS ?= 60
DEMO ?= --duration 60
RELEASE := --scratch-path .build-release -c release
# Nothing looks up the program's symbols, and their table would take 3 MB of each peer's memory. Equal functions share their code.
STATIC := --scratch-path .build-static -c release --static-swift-stdlib -Xlinker --no-export-dynamic -Xlinker --icf=safe
# The C libraries that are linked into the static program.
LINKED := $(CURDIR)/.build-static/linked
CODE := Sources Tests Fuzz/Targets Fuzz/Package.swift Package.swift
# The simulator, and the program for the longer system tests.
OPTIMIZED := .build-optimized
BUILD_OPTIMIZED := Tests/prebuilt.py $(SWIFT) build --only-cryptography --scratch-path $(OPTIMIZED) -c release -Xswiftc -gline-tables-only
SOAK := $(OPTIMIZED)/release/soak

export PRODHA_ROUNDS = $(ROUNDS)
export PRODHA_SYSTEM_TESTS = 1
export PRODHA_LONG_PROOFS = 1

.PHONY: program optimized test-suite demo demo-sites demo-nodeos test ci check test-all test-released test-runbooks test-rehearsal sanitize-thread sanitize-address simulate soak replay mutations mutations-units mutations-real fuzz lint lint-python format man release static bench bench-nodeos clean packages test-packages

# The debug program, as `swift build --product prodha` makes it. With Python, the first build is faster.
program: packages
	@if command -v python3 > /dev/null; then SWIFT="$(SWIFT)" Tests/run program; else $(SWIFT) build --product prodha; fi

optimized: packages
	$(BUILD_OPTIMIZED) --product prodha

demo: program
	.build/debug/prodha demo $(DEMO)

demo-sites: program
	.build/debug/prodha demo --sites $(DEMO)

# With your own nodeos: make demo-nodeos NODEOS=/usr/bin/nodeos. Otherwise it fetches one, once.
demo-nodeos: packages
	@$(if $(NODEOS),,$(call install,python3-pip))
	@$(MAKE) --no-print-directory program
	nodeos=$(if $(NODEOS),"$(NODEOS)",$$(Tests/System/Nodeos/get-nodeos)) && .build/debug/prodha demo --nodeos "$$nodeos" $(DEMO)

# Lint, build, and the tests that Tests/parts.txt calls quick.
test: packages
	@$(call install,$(QUICK_PACKAGES))
	@SWIFT="$(SWIFT)" Tests/run quick

# The section [ci] there: the optimized simulator, and the tests that need a broker, Prometheus, systemd or root.
ci: test-packages
	@SWIFT="$(SWIFT)" Tests/run suite ci

# One of the further sections: make test-suite SUITE=nodeos
test-suite: test-packages
	@SWIFT="$(SWIFT)" Tests/run suite $(SUITE)

# Those of one module: make check AREA=Raft
check:
	@SWIFT="$(SWIFT)" Tests/run area $(AREA)

# All suites, or the parts with these words in their names: make test-all PARTS="Console simulate"
test-all: test-packages
	@SWIFT="$(SWIFT)" Tests/run all $(PARTS)

# These test the optimized program, unless PRODHA names another.
test-released test-runbooks test-rehearsal: $(if $(PRODHA),,optimized)
test-released test-runbooks test-rehearsal: export PRODHA ?= $(OPTIMIZED)/release/prodha

# The upgrade from 0.6.0, peer by peer, and the way back. The first run builds that release from its commit.
test-released: test-packages
	released=$$(SWIFT="$(SWIFT)" Tests/System/Released/prepare) && \
	    PRODHA_RELEASED=$$released SWIFT="$(SWIFT)" Tests/run all ReleasedVersionTests && \
	    Tests/System/Released/way-back "$$released"

# The pages that an operator follows, on machines with systemd. They need root.
test-runbooks: test-packages
	Tests/System/Runbooks/first-day
	Tests/System/Runbooks/compose
	Tests/System/Runbooks/run sole
	Tests/System/Runbooks/run several

# Disaster recovery between two regions in all DEPLOYMENTS, as root. Two need Spring: make test-rehearsal SPRING=/usr/bin/nodeos
test-rehearsal: test-packages
	Tests/System/Hosts/rehearsal $(DEPLOYMENTS) $(if $(SPRING),--nodeos "$(SPRING)")
	$(if $(SPRING),PRODHA_NODEOS="$(SPRING)" Tests/System/Hosts/finality)
	$(if $(SPRING),PRODHA_NODEOS="$(SPRING)" Tests/System/Hosts/branches gone)

# The test targets under a sanitizer, in a folder of its own; those beside three real nodeos would take hours. A crash
# would else wait for Swift's own report; a process in which a race is found ends, and so fails its test; XCTest and
# Foundation leak, so leaks are not looked for.
sanitize-thread sanitize-address: export TSAN_OPTIONS = halt_on_error=1 suppressions=$(CURDIR)/Tests/thread-sanitizer.txt
sanitize-thread sanitize-address: export ASAN_OPTIONS = detect_leaks=0
sanitize-thread sanitize-address: sanitize-%: test-packages
	SWIFT_BACKTRACE=enable=no $(SWIFT) test --sanitize=$* --scratch-path .build-$* --no-parallel --skip NodeosTests

# The simulator at full speed: SEEDS seeds of 60 simulated seconds; `soak` goes on until it is stopped.
simulate: $(SOAK)
	$(SOAK) moments
	$(SOAK) --seeds $(SEEDS) $(if $(MEMBERS),--members)
	$(SOAK) --seeds $(SEEDS) --regions
	$(SOAK) --seeds $(SEEDS) --survivor
	$(SOAK) --seeds $(CHAIN_SEEDS) --chain
	$(SOAK) --seeds $(CHAIN_SEEDS) --chain --regions
	$(SOAK) --seeds $(CHAIN_SEEDS) --chain --lasting

soak: $(SOAK)
	$(SOAK) --first $$(date +%s)000

# One seed again, with everything that happens in it: make replay SEED=169, or, of two regions, SEED=169 REGIONS=1
# With CHAIN=1, the peers are whole ones on a chain, and with LASTING=1 too, nobody repairs their faults.
replay: $(SOAK)
	PRODHA_TRACE=1 $(SOAK) --first $(SEED) --seeds 1 $(if $(REGIONS),--regions) $(if $(MEMBERS),--members) \
	    $(if $(SURVIVOR),--survivor) $(if $(CHAIN),--chain) $(if $(LASTING),--lasting)

.PHONY: $(SOAK)
$(SOAK): packages
	$(BUILD_OPTIMIZED) --product soak

# Every mutation of Tests/Simulation/Mutations must be found.
mutations: packages
	python3 Tests/Simulation/Mutations/find.py --seeds $(MUTATION_SEEDS) --swift $(SWIFT)

# Those of what stands around the core, by the unit tests.
mutations-units: test-packages
	python3 Tests/Simulation/Mutations/find.py --units --swift $(SWIFT)

# Those of the guarantees, by the random tests beside real nodeos.
mutations-real: packages
	@SWIFT="$(SWIFT)" Tests/run all "find.py --real"

# Bytes from outside: make fuzz SECONDS=3600 TARGETS="blocks gate-stream"
fuzz: packages
	SWIFT="$(SWIFT)" Fuzz/run $(SECONDS) $(TARGETS)

lint:
	@SWIFT="$(SWIFT)" Tests/lint-format $(CODE)
	@Tests/Simulation/Mutations/find.py --check
	@Tests/lint-sources Sources
	@! grep -rnE 'try!|Thread\.sleep' Sources || (echo 'Sources must not use these' && false)
	@! grep -rnE '\.(connect|bind)\(host:|ResolvingHost|gethostbyname|getaddrinfo\([^n]' Sources --exclude-dir=Names \
	    || (echo 'Only Sources/IO/Networking/Names may look up a name' && false)

# The linters are installed from PyPI, into a folder of their own.
PYTHON_LINTERS := ruff==0.17.8 mypy==2.5.0
lint-python:
	@[ -x .build-python/bin/pip ] || python3 -m venv .build-python
	@.build-python/bin/pip install --quiet --disable-pip-version-check $(PYTHON_LINTERS)
	.build-python/bin/python Tests/lint-python .build-python/bin

format:
	$(SWIFT) format --in-place --recursive $(CODE)

# The pages of Man, from the help texts and Man/Templates, and the completions.
man: program
	Man/generate .build/debug/prodha
	.build/debug/prodha --generate-completion-script bash > Completions/prodha.bash
	.build/debug/prodha --generate-completion-script zsh > Completions/_prodha
	.build/debug/prodha --generate-completion-script fish > Completions/prodha.fish

release: packages
	$(SWIFT) build $(RELEASE) --product prodha

# It is always linked again, because SwiftPM does not notice an update of the system's libraries.
static: packages
	Packaging/linked-libraries $(LINKED)
	rm -f .build-static/release/prodha
	$(SWIFT) build $(STATIC) -Xlinker -L$(LINKED) -Xlinker $(LINKED)/older-glibc.o --product prodha
	strip -o .build-static/prodha .build-static/release/prodha
	Packaging/notices .build-static/checkouts $(LINKED)/archives > .build-static/third-party-notices

# Beside etcd, from Debian's package, which may start one as a service too: make bench BENCH="--kills 30 --directory /var/lib"
bench: static
	@$(call install,etcd-server)
	.build-static/prodha bench --etcd $(BENCH)

# make bench-nodeos ROUNDS=20
bench-nodeos: static test-packages
	$(SWIFT) build --build-tests
	PRODHA_MEASURE=1 PRODHA=$(CURDIR)/.build-static/prodha \
	    $(SWIFT) test --skip-build --no-parallel --filter NodeosTests.Guarded/Measurements

clean:
	rm -rf .build .build-* .demo

# The broker is for the tests. Installing it may start one as a service, which they leave alone.
packages:
	@$(call install,$(PACKAGES))

test-packages: packages
	@$(call install,$(TEST_PACKAGES))

include Packaging/install.mk Packaging/package.mk

# Without apt nothing can be checked or installed, so the command is tried with what the system has.
define install
if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then \
    echo "This system has no apt. Please make sure that it has what Debian calls: $(1)" >&2; exit 0; fi; \
missing=$$(for p in $(1); do \
    dpkg-query -W -f='$${Status}' $$p 2>/dev/null | grep -q 'ok installed' || echo $$p; done); \
if [ -z "$$missing" ]; then exit 0; fi; \
if [ "$$(id -u)" = 0 ]; then sudo=; elif command -v sudo >/dev/null; then sudo=sudo; else \
    echo "Please install:" $$missing >&2; exit 1; fi; \
$$sudo apt-get update -q && $$sudo apt-get install -y -q $$missing || \
    { echo "Please install:" $$missing >&2; exit 1; }
endef
