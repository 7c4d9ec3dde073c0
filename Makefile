# Thin wrappers around meson and the scripts in tools/. They need GCC 16 and Python 3.15:
#
#     make demo     installs what is missing, builds, plays the demonstration
#     make test     the same, then runs the tests
#     make test SUBJECT=team    builds and runs only one subject's tests (layers.txt)
#     make test-failed  repeats only the tests that failed, also in CI or make test-slow
#     make lint     format, lint, types and includes, with which CI begins
#     make test-slow   the tutorials, browsers, packages and other slow tests that CI leaves out; also takes SUBJECT
#     make costs    measures new tests, or those of ONLY, for the table that decides where each runs
#     make counts   rewrites the table of syncs, messages and signatures that the tests allow for each request
#     make coverage the tests under gcov: coverage by folder, and the refusals that no test reaches
#     make interop  tests against outside programs that are slow to build (tools/outside)
#     make nightly STAGE=asan MINUTES=60    a long stage, or all; the same command goes on where it stopped
#     make demo-society     a whole coalition with agents, on a page; STAY=1 keeps it running
#     make demo-oracle      four owners' price holds while a host is replaced, one exchange lies and another dies
#     make demo-signer      four owners sign with one key, and replace a host
#     make demo-distance    four members who need not trust each other, 300 ms apart; as root
#     make demo-lattice     four owners take an order to its refund on anvil, and replace a host
#     make demo-superchain  an intent goes through one chain's shuffle into another's block, and its user is paid
#     make demo-market      a searcher trades behind that order, and rents a machine with its gain
#     make demo-life        an agent earns, pays its rent, renews itself and retires; needs root
#     make demo-tdx         a rented guest, emulated, opens a sealed credential; a swapped one cannot
#     make practice-market  a chain with pools, a lattice and orders, for a searcher of your own
#     make install PREFIX=/usr/local      the program, libraries, headers, Python package, unit, man pages
#     make dist     programs for Linux and macOS, wheels and an npm package, in dist/ (docs/how-to/install.md)
#     make wheel    only the wheel for systems like this one
#     make package  Debian packages, that wheel and a source archive
#     make client-wasm      the client for browsers and Node, as build/client/client.wasm; installs zig
#     make npm      that client as an npm package, build/coalition-client.tgz
#     make docs     the manual as a site with search, in build-docs/site
#     make screenshot       regenerates docs/images/backlog.png and poll.png from real hosts
#
# As root they install what they need; otherwise through sudo, or they print
# the one command to run and end with 2. SETUP=no installs nothing.
# Libraries that the system lacks come from pinned sources: docs/development/dependencies.md.

# Where the system lacks Meson or Ninja, tools/build puts them here.
export PATH := $(CURDIR)/build-deps/bin:$(PATH)
BUILD ?= build
PREFIX ?= /usr/local
JOBS ?= $(shell nproc 2>/dev/null || echo 2)
LIBRARY = src/ffi/libmosaik_ffi.so
PRODUCT = programs/coalition/coalition programs/run/coalition-run test/wire/wire $(LIBRARY)
# All that is installed is built on the way to these.
INSTALLED = $(PRODUCT) programs/coalition/libcoalition_program.a test/program/libcoalition_twins.a
# A demonstration finds the program on PATH, as it would an installed one.
PLAY = env -u COALITION PATH="$(abspath $(BUILD))/programs/coalition:$$PATH"

# A toolchain that is too old stops make before it installs anything. The goals that compile with zig need only Python.
CHECKED = $(filter-out help clean docs,$(or $(MAKECMDGOALS),all))
compiler = '$(if $(filter default,$(origin $1)),$2,$(or $($1),$2))'
COMPILERS = $(if $(filter-out dist wheel npm client-wasm,$(CHECKED)),$(call compiler,CC,cc) $(call compiler,CXX,c++))
TOO_OLD := $(if $(CHECKED),$(shell tools/check-toolchain python3 $(COMPILERS) 2>&1))
$(if $(TOO_OLD),$(error $(TOO_OLD)))

.PHONY: all client-wasm npm setup build install package dist wheel demo demo-society demo-oracle demo-lattice demo-superchain demo-market demo-signer demo-distance demo-life demo-tdx practice-market test test-failed lint lint-tools ci-tools test-tools test-slow costs coverage interop nightly day counts bench screenshot format docs clean help

all: build

client-wasm:
	@tools/client-wasm --for-user $(BUILD)/client

npm: client-wasm
	@tools/pack-npm $(BUILD)/client $(BUILD)

setup:
	@tools/setup test format

build:
	@tools/setup test
	@tools/build $(BUILD) -j $(JOBS)

# Built for release, without the bugs that tests plant. DESTDIR is put before PREFIX.
install:
	@tools/setup
	@[ ! -f build-release/build.ninja ] || meson configure build-release -Dprefix=$(abspath $(PREFIX))
	@tools/build build-release -j $(JOBS) --buildtype=release -Dprefix=$(abspath $(PREFIX)) $(INSTALLED)
	@meson install -C build-release --no-rebuild --quiet $(if $(DESTDIR),--destdir $(abspath $(DESTDIR)))
	@tools/docs $(DESTDIR)$(abspath $(PREFIX))/share/doc/coalition/html || echo "install: the manual is installed as Markdown only"
	@case "$$(id -u):$(DESTDIR):$(abspath $(PREFIX))" in 0::/usr | 0::/usr/local) system/postinst configure ;; esac
	@echo "install: done, in $(DESTDIR)$(abspath $(PREFIX))"

package: wheel
	@tools/setup package
	@rm -rf build-release/stage
	@$(MAKE) --no-print-directory install PREFIX=/usr DESTDIR=build-release/stage
	@tools/package build-release build-release/stage dist

# These need no root where Python has pip, so a failed setup does not stop them.
dist:
	@tools/setup dist || true
	@tools/dist -j $(JOBS) $(TARGETS)

wheel:
	@tools/setup dist || true
	@tools/dist -j $(JOBS) --only wheels native

docs:
	@tools/setup docs
	@tools/docs

screenshot: client-wasm
	@tools/setup test page npm
	@tools/npm install operations
	@tools/build $(BUILD) -j $(JOBS) programs/coalition/coalition $(LIBRARY)
	@PYTHONPATH=$(abspath harness):$(abspath python) MOSAIK_LIBRARY=$(abspath $(BUILD)/$(LIBRARY)) \
		test/page/screenshot.py $(BUILD)/programs/coalition/coalition docs/images/backlog.png
	@PYTHONPATH=$(abspath harness):$(abspath python) MOSAIK_LIBRARY=$(abspath $(BUILD)/$(LIBRARY)) \
		test/page/screenshot_poll.py $(BUILD)/programs/coalition/coalition docs/images/poll.png

demo:
	@tools/setup test
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT) examples/integrator test/dishonest/coalition-dishonest
	@$(PLAY) demos/basics.py --integrator $(BUILD)/examples/integrator --dishonest $(BUILD)/test/dishonest/coalition-dishonest

demo-society:
	@tools/setup test npm $$([ "$$(id -u)" != 0 ] || echo sandbox)
	@for set in evm chains; do tools/npm install $$set || exit; done
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@PYTHONPATH=$(abspath python) MOSAIK_LIBRARY=$(abspath $(BUILD)/$(LIBRARY)) PATIENCE=$${PATIENCE:-180} $(PLAY) \
		demos/society/demo.py $(if $(STAY),--stay) $(if $(PAGE_PORT),--port $(PAGE_PORT))

demo-oracle:
	@tools/setup test npm
	@for set in evm chains hermes; do tools/npm install $$set || exit; done
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/oracle.py

demo-signer:
	@tools/setup test
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/signer.sh

demo-distance:
	@tools/setup test wan
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/distance.py

demo-lattice:
	@tools/setup test
	@tools/npm install evm
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/lattice.py

demo-superchain:
	@tools/setup test
	@tools/npm install evm
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/superchain.py

demo-market:
	@tools/setup test npm sandbox
	@for set in evm chains; do tools/npm install $$set || exit; done
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/market/demo.py

demo-life:
	@tools/setup test npm sandbox
	@tools/npm install evm
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@export PATH="$(abspath $(BUILD))/programs/run:$$PATH" MOSAIK_LIBRARY=$(abspath $(BUILD)/$(LIBRARY)); \
		$(PLAY) examples/agents/move/earn.py

demo-tdx:
	@tools/setup test sandbox images
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(BUILD)/programs/coalition/coalition image kernel >/dev/null
	@PATIENCE=$${PATIENCE:-180} $(PLAY) demos/tdx.py

practice-market:
	@tools/setup test
	@tools/npm install evm
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(PLAY) demos/market/practice.py

# .ci/run passes STAGES, and STRICT=1 so that no case is skipped for lack of a tool: docs/development/testing.md.
# Only the command line sets SUBJECT and ONLY, so that a variable of that name in the environment hides no test.
SUBJECT =
ONLY =
CHOICE = $(SUBJECT:%=--subject=%) $(if $(ONLY),--only '$(ONLY)')
# The stock programs from npm that the quick tests use.
QUICK_SETS = agents chains evm signer
test:
	@tools/setup test
	@$(if $(STRICT),,tools/npm try $(QUICK_SETS))
	@tools/run-tests $(CHOICE) $(if $(STRICT),--strict) $(STAGES)

test-failed:
	@tools/run-tests --failed

lint: lint-tools
	@tools/run-tests lint

counts:
	@tools/setup test
	@tools/build build -j $(JOBS) test/sim/scenario_counts
	@build/test/sim/scenario_counts >build/counts.txt
	@cp build/counts.txt test/sim/counts.txt
	@cat test/sim/counts.txt

lint-tools:
	@tools/setup test npm format lint
	@tools/npm install lint web club operations
	@tools/outside install linters

# Tests have no network, so the browser's client is built once before them, which fetches its compiler and libraries.
ci-tools: lint-tools
	@tools/setup page coverage sandbox go interop spin rust
	@tools/npm install
	@tools/outside install wasmtime zig cryptography
	@tools/client-wasm build-deps/client

# Every tool that the slow tests need, so that none of them is skipped.
test-tools: ci-tools
	@tools/setup frameworks firefox docs
	@tools/outside install wasmtime-lines python-wasm frameworks rust-wasm

test-slow: test-tools
	@tools/run-tests $(CHOICE) slow

costs: test-tools
	@set -f; tools/costs $(ONLY)

# Counts of earlier runs are dropped. The report is printed even if a test fails.
coverage:
	@tools/setup test coverage
	@tools/npm try
	@[ ! -d build-coverage ] || find build-coverage -name '*.gcda' -delete
	@tools/run-tests coverage; status=$$?; tools/coverage && exit $$status

# ONLY="NAME..." installs only those programs; the tests that need another say "skipped".
# The same command continues where it stopped, as `make nightly` does.
interop:
	@tools/setup test npm sandbox frameworks images systemd package dist emulation page interop
	@tools/npm install
	@tools/outside install $(ONLY)
	@tools/client-wasm build-deps/client
	@tools/build $(BUILD) -j $(JOBS) $(PRODUCT)
	@$(BUILD)/programs/coalition/coalition image kernel >/dev/null || echo "interop: no kernel, so no guest is booted"
	@$(if $(filter dist,$(or $(ONLY),dist)),tools/dist -j $(JOBS))
	@INTEROP_PROGRAMS='$(ONLY)' tools/nightly $(if $(AFRESH),--afresh) interop

# The long stages, in pieces: docs/development/testing.md. A run that stops early (75) says so, and is no error.
nightly: test-tools
	@tools/setup nightly package
	@tools/outside install porcupine
	@tools/nightly $(if $(MINUTES),--minutes '$(MINUTES)') $(if $(ONLY),--only '$(ONLY)') $(if $(AFRESH),--afresh) \
	    $(if $(SHARD),--shard '$(SHARD)') $(STAGE) || [ $$? -eq 75 ]

# Real processes of all services side by side, for SOCIETY_MINUTES (a day): docs/tutorials/whole-coalition.md.
day:
	@tools/setup test npm sandbox
	@for set in evm chains; do tools/npm install $$set || exit; done
	@tools/build build -j $(JOBS) $(PRODUCT)
	@SOCIETY_SAMPLES=$(abspath build/day.jsonl) meson test -C build --no-rebuild --verbose long_day
	@python3 -B test/society/growth.py build/day.jsonl

# ONLY=NAME,NAME runs only those parts. JSON=1 prints one object a row.
bench:
	@tools/setup bench
	@tools/npm try
	@tools/outside install etcd nats cometbft || true
	@tools/build build-release -j $(JOBS) --buildtype=release $(PRODUCT) benchmarks test/wire/wire
	@tools/bench build-release $(if $(ONLY),--only $(ONLY)) $(if $(JSON),--json)

format:
	@tools/setup format
	@tools/check-format --write || [ $$? -eq 77 ]

clean:
	rm -rf build build-asan build-coverage build-tsan build-fuzz build-release build-dist build-docs dist

help:
	@sed -n 's/^# \{0,1\}//p' Makefile
