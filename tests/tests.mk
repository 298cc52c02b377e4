# Tests, checks and what they need; included by the Makefile.

# Objects of a pure core, for simulations.
core_objects = $(call objects,$(1)/core)
simulation   = $(patsubst %,$(BUILD)/obj/tests/sim/%.o,$(1))
# Objects that the simulations link: parts of the daemons, and their own.
RAFT_SIM   := $(call core_objects,raftd) \
	      $(patsubst %,$(BUILD)/obj/raftd/%.o,store/recent store/batch wire/codec) \
	      $(call simulation,raft_sim raft_net raft_check raft_faults raft_damage \
		  store_mem)
GOSSIP_SIM := $(call core_objects,gossipd) \
	      $(call simulation,gossip_sim gossip_net gossip_check)
VIEWS_SIM  := $(call core_objects,catalogd/follow) \
	      $(patsubst %,$(BUILD)/obj/%.o,httpd/core/round raftd/core/freshness) \
	      $(call simulation,views_sim views_servers views_client views_check)
MOVE_SIM   := $(call core_objects,catalogd/forward) \
	      $(call simulation,move_sim move_servers move_client move_tool)
SHARED_SIM := $(call core_objects,catalogd) $(call core_objects,healthd) \
	      $(call simulation,shared_sim shared_catalog shared_runner)

SEEDS	  ?= 40
CORES	  := $(shell nproc)
RUN_TESTS  = tests/run --build $(BUILD) $(if $(STRICT),--strict) \
	     $(if $(ONLY),--only '$(ONLY)') $(REPEAT:%=--repeat %)
LAST_RELEASE := 34d97b36
# The real Consul, fetched when a recipe first names it.
CONSUL_REAL ?= $(shell PATH='$(PATH)' tests/lib/tool consul)/usr/bin/consul
# Fetched before the tests start, since these have no network.
TOOLS	  := actionlint bindfs cppcheck dnsmasq systemd-resolved \
	    haproxy patroni postgresql prometheus prometheus-sd \
	    python3-consul python3-consul2 \
	    nginx consul-template serf supervisor ruff npm:consul porcupine \
	    consul-api opentofu py-consul traefik monitoring-plugins ping \
	    openapi-generator openapi-validator oidc-provider tinyproxy \
	    envoy-oldest envoy-newest xds-protos commit:$(LAST_RELEASE)
RELEASE_TOOLS := etcd helm keycloak kubectl kubernetes openapi-generator-cli spring
# A make that uses all cores, unless it was given -j.
BUILD_ALL  = $(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$(CORES))

# The targets that run Python find that of the tests first on the PATH.
WITH_PYTHON := quick test check check-all check-changed check-release tools bytecode \
    asan coverage bench chaos chaos-whole behaviour honesty upgrade lint audit purity \
    fuzz fuzz-coverage
$(WITH_PYTHON): venv
$(WITH_PYTHON): export PATH := $(CURDIR)/.venv/bin:$(PATH)

# Warnings are errors in all that the tests build.
quick test check check-all check-changed check-release sanitized thread-sanitized \
    asan coverage sim lint: export WERROR := 1

#
# Tests and checks:
#   make check-release  what is too slow for CI: other platforms, upgrades, more
#                   of the sanitizers and fuzzers; it resumes where it was stopped
#                   PART='upgrades cache' runs only these parts of it.
#                   The three checks take ONLY='e2e/dns*' to run some jobs, and
#                   like `make test` REPEAT=20 to run each so many times.
#   make check-changed  the jobs of check-all whose inputs have changed since it
#                   last saw them pass
#   make quick      unit tests and simulations
#   make test       one test: T=catalogd/txn, T=catalog.bats, T='catalog.bats:NAME',
#                   T=compat/txn.py; LIVE=1 adds the real Consul, SANITIZE=1 ASan
#   make venv       the tests' Python in .venv, which the other targets make too
#   make coverage   the lines of each program that CI's tests reach
#   make sim        simulations alone: SEEDS=200, or SEED=n to replay one
#   make bless      rewrite the transcripts of tests/raftd/*.script
#   make fuzz       every fuzzer for FUZZ_TIME=60 seconds of CPU each
#   make fuzz-coverage  the lines of its decoder that the inputs of each fuzzer reach
#   make lint       formatting, clang-tidy, cppcheck, shellcheck, ruff, man pages
#   make audit      edges, messages and privileges, declared and real
#   make bench      against Consul 1.8.7 and 1.14.3, as a table of ratios
#   make chaos      a cluster under faults: SECONDS=600 SEED=n KIND=real
#   make chaos-whole  the same, secured and with everything on: SECONDS=300 SEED=n
#   make behaviour  faults and operations beside Consul 1.14.3: ONLY='leader-*'
#   make honesty    what status says under those faults and operations: ONLY='leader-*'
#   make upgrade    upgrade a cluster of the previous release, or of FROM=COMMIT

.PHONY: help
help:
	@sed -n 's/^#   /  /p' Makefile tests/tests.mk

.PHONY: packages
packages:
	@conf/packages build

.PHONY: run
run: packages
	@+$(BUILD_ALL) all
	exec $(BUILD)/proconsul agent -dev -ui

$(BUILD)/tests/sim/raft_sim: $(RAFT_SIM) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The core's transcripts use the in-memory disk of the simulation.
$(BUILD)/tests/raftd/script_test: $(BUILD)/obj/tests/raftd/script_test.o \
    $(filter-out $(call simulation,raft_%),$(RAFT_SIM)) \
    $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The tests of ipc need the guard that catalogd puts on its sockets.
$(BUILD)/tests/common/ipc_test $(BUILD)/tests/common/ipc_large_test \
    $(BUILD)/tests/common/asan_test: $(BUILD)/obj/catalogd/guard.o

# These unit tests start programs (tests/lib/start.h). The others need none.
$(BUILD)/tests/catalogd/forward_test: | $(BUILD)/catalogd $(BUILD)/proconsul
$(BUILD)/tests/raftd/cluster_test $(BUILD)/tests/raftd/edge_test: \
    | $(BUILD)/raftd $(BUILD)/proconsul

# These tests replace a function with one of their own.
$(BUILD)/tests/catalogd/visits_test: override LDFLAGS += \
    -Wl,--wrap=btree_find,--wrap=btree_first,--wrap=btree_next
$(BUILD)/tests/common/metrics_heap_test: override LDFLAGS += \
    -Wl,--wrap=mallinfo2,--wrap=process_stat_read
$(BUILD)/tests/common/config_changes_test: override LDFLAGS += -Wl,--wrap=xfree
$(BUILD)/tests/common/worker_test: override LDFLAGS += -Wl,--wrap=pthread_create
$(BUILD)/tests/common/drain_test: override LDFLAGS += -Wl,--wrap=instant_now
$(BUILD)/tests/catalogd/services_test: override LDFLAGS += -Wl,--wrap=btree_next
$(BUILD)/tests/catalogd/periodic_test: override LDFLAGS += \
    -Wl,--wrap=btree_next,--wrap=worker_add,--wrap=trash_add_rows
$(BUILD)/tests/catalogd/members_test: override LDFLAGS += \
    -Wl,--wrap=slice_equal_fold,--wrap=slice_is
$(BUILD)/tests/healthd/scale_test: override LDFLAGS += \
    -Wl,--wrap=slice_compare,--wrap=slice_equal

.PHONY: bless
bless: $(BUILD)/tests/raftd/script_test
	$(BUILD)/tests/raftd/script_test -b

$(BUILD)/tests/sim/gossip_sim: $(GOSSIP_SIM) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

$(BUILD)/tests/sim/views_sim: $(VIEWS_SIM) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

$(BUILD)/tests/sim/move_sim: $(MOVE_SIM) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

$(BUILD)/tests/sim/shared_sim: $(SHARED_SIM) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_healthd) $(LIBS_common)

.PHONY: sim
sim: $(SIMS)
	$(BUILD)/tests/sim/gossip_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/move_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/raft_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/shared_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/views_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))

.PHONY: purity
purity: all
	tests/lint/purity $(BUILD)

include tests/fuzz/fuzz.mk

# Each daemon with another method table (tests/e2e/next_table.c), to test upgrades.
NEXT := $(DAEMONS:%=$(BUILD)/next/%)
define next
$(BUILD)/next/$(1): $$(call objects,$(1)) $(BUILD)/obj/tests/e2e/next_table.o $$(COMMON)
	@mkdir -p $$(@D)
	$$(call say,LD)$$(CC) $$(LDFLAGS) -Wl,--wrap=method_names_put,--wrap=frame_end \
	    -o $$@ $$^ $$(LIBS_$(1)) $$(LIBS_common)
endef
$(foreach d,$(DAEMONS),$(eval $(call next,$(d))))

# A catalogd that crashes on certain keys (tests/e2e/planted_crash.c).
PLANTED := $(BUILD)/planted/catalogd
$(PLANTED): $(call objects,catalogd) $(BUILD)/obj/tests/e2e/planted_crash.o $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -Wl,--wrap=fsm_apply,--wrap=snapshot_load_piece \
	    -o $@ $^ $(LIBS_catalogd) $(LIBS_common)

# Plays a daemon that an attacker controls, for tests/e2e/taken_over.bats.
HOSTILE := $(BUILD)/tests/e2e/hostile/hostile
$(HOSTILE): $(call objects,tests/e2e/hostile) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The benchmark's own programs.
BENCH := $(addprefix $(BUILD)/tests/bench/,caller crowd meter)
$(BUILD)/tests/bench/caller $(BUILD)/tests/bench/meter: $(BUILD)/obj/tests/bench/exchange.o
$(BUILD)/tests/bench/crowd: $(patsubst %,$(BUILD)/obj/%.o,\
    raftd/net/link raftd/wire/yamux raftd/wire/call_frame)
$(BENCH): $(BUILD)/tests/bench/%: $(BUILD)/obj/tests/bench/%.o $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $(filter %.o,$^) $(COMMON) $(LIBS_common)

# The programs that the system tests start, and with them the unit tests.
.PHONY: system-built tests-built
system-built: all $(NEXT) $(PLANTED) $(HOSTILE) $(BENCH)
tests-built: system-built $(TESTS) $(SIMS)

.PHONY: quick
quick: $(TESTS) $(SIMS)
	$(RUN_TESTS) check --only '*.c'

.PHONY: test
ifdef T
T_FILE := $(firstword $(subst :, ,$(T)))
test: $(if $(filter %.bats %.py,$(T_FILE)),system-built,$(BUILD)/tests/$(T_FILE)_test)
	$(if $(filter single.bats install.bats %/boots_systemd_test.py %/install_systemd_test.py %/supervisord_guide_test.py %/twice_test.py %/enroll_systemd_test.py,$(T_FILE)),@+$(MAKE) dist ARCHES=$(OWN_ARCH))
	set -e; for round in $$(seq $(or $(REPEAT),1)); do \
	    $(if $(LIVE),CONSUL_REAL=$(CONSUL_REAL)) \
	    PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/one "$(T)"; done
else
test: tests-built
	$(RUN_TESTS) check
endif

.PHONY: check
check:
	@conf/packages build check
	@+$(BUILD_ALL) tests-built bytecode
	$(RUN_TESTS) check

# What each part of CI builds. tests/lib/runner/parts.py assigns the jobs.
PARTS	       := check asan cluster e2e
BUILDS_check   := tests-built thread-sanitized
BUILDS_asan    := sanitized
BUILDS_cluster := own-dist
BUILDS_e2e     := own-dist
# The linters are the only programs of others that the part `check` runs.
TOOLS_check    := ruff npm:oxlint actionlint cppcheck

# TIERS=ci leaves out what `make check` runs, and PART=NAME the other parts of CI.
.PHONY: check-all check-changed
check-all check-changed:
	$(if $(filter-out $(PARTS),$(PART)),$(error PART must be one of: $(PARTS)))
	@conf/packages build check check-all dist
	@+$(BUILD_ALL) tools bytecode $(foreach p,$(or $(PART),$(PARTS)),$(BUILDS_$(p)))
	$(RUN_TESTS) $(or $(TIERS),check ci) $(PART:%=--part %) $(if $(filter check-changed,$@),--changed)

# What the release check needs: its builds, RELEASE_TOOLS, and the zips of some
# architectures. A part needs only what the variables with its name have.
RELEASE_PARTS  := upgrades installation shared-services cache logins behaviour whole fuzzers
RELEASE_BUILDS := tools tests-built fuzzers counted-fuzzers sanitized
RELEASE_ZIPS    = $(ARCHES)
RELEASE_BUILDS_upgrades        := tools system-built sanitized
RELEASE_TOOLS_upgrades         := etcd helm kubectl kubernetes
RELEASE_ZIPS_upgrades           = $(OWN_ARCH)
RELEASE_BUILDS_installation    := tools system-built sanitized
RELEASE_TOOLS_installation     := etcd helm kubectl kubernetes
RELEASE_ZIPS_installation       = $(ARCHES)
RELEASE_BUILDS_shared-services := tools system-built
RELEASE_BUILDS_cache           := tools system-built sanitized
RELEASE_BUILDS_logins          := tools system-built
RELEASE_TOOLS_logins           := keycloak
RELEASE_BUILDS_behaviour       := tools system-built
RELEASE_ZIPS_behaviour          = $(OWN_ARCH)
RELEASE_BUILDS_whole           := tools system-built
RELEASE_BUILDS_fuzzers          = $(patsubst %.c,$(BUILD)/%,$(filter fuzz/%, \
    $(shell PATH='$(PATH)' tests/run release --part fuzzers --list)))
release_needs = $(strip $(if $(PART),$(foreach p,$(PART),$(RELEASE_$(1)_$(p))),$(RELEASE_$(1))))

# What is too slow for CI. Files with the need `network` fetch their own tools.
.PHONY: check-release
check-release:
	$(if $(filter-out $(RELEASE_PARTS),$(PART)),$(error PART takes these names: $(RELEASE_PARTS)))
	@conf/packages build check check-release
	$(if $(call release_needs,TOOLS),@tests/lib/tool $(sort $(call release_needs,TOOLS)) >/dev/null)
	@+$(BUILD_ALL) $(call release_needs,BUILDS)
	$(if $(call release_needs,ZIPS),@+$(BUILD_ALL) dist ARCHES='$(sort $(call release_needs,ZIPS))')
	KILLS=200 PROCONSUL_DIST=$(abspath $(DIST))/$(OWN_ARCH) $(RUN_TESTS) release $(PART:%=--part %)

# The zip for this machine. Its make starts when no other writes into $(BUILD).
.PHONY: own-dist
own-dist: $(DIST)/$(OWN_ARCH)/root/LICENSES.txt system-built \
    $(filter tests-built,$(MAKECMDGOALS))
	@+$(BUILD_ALL) dist ARCHES=$(OWN_ARCH)

.PHONY: sanitized
sanitized:
	@+$(BUILD_ALL) SANITIZE=1 tests-built replays

.PHONY: thread-sanitized
thread-sanitized:
	@+$(BUILD_ALL) SANITIZE=thread threads-built

# A target, so that the fetching runs beside the compiler.
.PHONY: tools
tools:
	@tests/lib/tool $(or $(TOOLS_$(PART)),$(TOOLS)) >/dev/null

.PHONY: venv
venv:
	@tests/lib/venv >/dev/null

# Under PYTHONDONTWRITEBYTECODE, each job would compile the fixtures again.
.PHONY: bytecode
bytecode:
	@python3 -m compileall -q tests

# The programs, and the unit tests that need `tsan` in tests/plan.txt.
.PHONY: threads-built
threads-built: all $(addprefix $(BUILD)/tests/, \
    $(shell sed -n 's/^\([^ #]*\)\.c .* tsan.*/\1/p' tests/plan.txt))

.PHONY: asan
asan: tests-built sanitized
	$(RUN_TESTS) ci --only 'asan *'

.PHONY: coverage
coverage:
	@+$(BUILD_ALL) tools
	@+$(BUILD_ALL) SANITIZE=coverage tests-built
	rm -f build-coverage/counters/*
	-tests/run --build build-coverage check ci --only 'plain *'
	tests/coverage build-coverage

.PHONY: bench
bench: all $(BENCH)
	@conf/packages bench
	tests/bench/bench.py --fetch $(BENCH_ARGS)

.PHONY: chaos
chaos: all
	$(if $(filter real,$(KIND)),CONSUL_REAL=$(CONSUL_REAL)) \
	    PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/system/raft/chaos.py \
	    --seconds $(or $(SECONDS),600) $(if $(SEED),--seed $(SEED)) \
	    --kind $(or $(KIND),ours) $(CHAOS_ARGS)

.PHONY: chaos-whole
chaos-whole: all
	PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/whole/run.py \
	    --seconds $(or $(SECONDS),300) $(if $(SEED),--seed $(SEED)) \
	    $(CHAOS_ARGS)

.PHONY: behaviour
behaviour: all
	PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/behaviour/compare.py '$(or $(ONLY),*)'

.PHONY: honesty
honesty: all
	PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/behaviour/status.py '$(or $(ONLY),*)'

FROM ?= $(LAST_RELEASE)
.PHONY: upgrade
upgrade: all
	earlier=$$(tests/lib/tool commit:$(FROM)) && \
	    { [ -d "$$earlier" ] || ! echo "make upgrade $$earlier"; } && \
	    PROCONSUL_BUILD=$(CURDIR)/$(BUILD) PROCONSUL_EARLIER=$$earlier/proconsul \
	    tests/system/upgrade/upgrade.py

.PHONY: lint
lint: all
	tests/lint/all

.PHONY: audit
audit: all
	PROCONSUL_BUILD=$(BUILD) tests/e2e/audit/all
