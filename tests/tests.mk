# Tests, checks and what they need; included by the Makefile.

# Objects of a pure core, for simulations and the purity check.
core_objects = $(patsubst %.c,$(BUILD)/obj/%.o,$(sort $(wildcard $(1)/core/*.c)))
simulation   = $(patsubst %,$(BUILD)/obj/tests/sim/%.o,$(1))
# Objects that the simulations link: parts of the daemons, and their own.
RAFT_SIM   := $(call core_objects,raftd) \
	      $(patsubst %,$(BUILD)/obj/raftd/%.o,store/recent store/batch wire/codec) \
	      $(call simulation,raft_sim raft_net raft_check store_mem)
GOSSIP_SIM := $(call core_objects,gossipd) \
	      $(call simulation,gossip_sim gossip_net gossip_check)
VIEWS_SIM  := $(call core_objects,catalogd/follow) \
	      $(patsubst %,$(BUILD)/obj/%.o,httpd/core/round raftd/core/freshness) \
	      $(call simulation,views_sim views_servers views_client views_check)

SEEDS	  ?= 40
CORES	  := $(shell nproc)
RUN_TESTS  = tests/run --build $(BUILD) $(if $(STRICT),--strict)
# The real Consul, fetched when a recipe first names it.
CONSUL_REAL ?= $(shell tests/lib/tool consul)/usr/bin/consul
# Consul 1.14.3, for the benchmark. Its first build takes five minutes.
CONSUL_LATER ?= $(shell tests/lib/tool consul-1.14)/consul
# Fetched before the tests start, since these have no network.
TOOLS	  := dnsmasq systemd-resolved \
	    haproxy patroni postgresql prometheus prometheus-sd \
	    python3-consul python3-consul2 \
	    serf supervisor ruff npm:consul go porcupine \
	    consul-api opentofu py-consul spring traefik \
	    etcd helm kubectl kubernetes \
	    envoy-oldest envoy-newest xds-protos
# A make that uses all cores, unless it was given -j.
BUILD_ALL  = $(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$(CORES))

# Warnings are errors in all that the tests build.
quick test check check-all check-release sanitized asan coverage sim lint: export WERROR := 1

#
# Tests and checks:
#   make check-release  what is too slow for CI: other platforms, upgrades, more
#                   of the sanitizers and fuzzers; PARTS=release runs one part
#   make quick      unit tests and simulations
#   make test       one test: T=catalogd/txn, T=catalog.bats, T='catalog.bats:NAME',
#                   T=compat/txn.py; LIVE=1 adds the real Consul, SANITIZE=1 ASan
#   make coverage   the lines of each program that `make check` runs
#   make sim        simulations alone: SEEDS=200, or SEED=n to replay one
#   make bless      rewrite the transcripts of tests/raftd/*.script
#   make fuzz       every fuzz target for FUZZ_TIME=60 seconds each
#   make lint       formatting, clang-tidy, cppcheck, shellcheck, ruff, man pages
#   make audit      edges, messages and privileges, declared and real
#   make bench      against Consul 1.8.7 and 1.14.3, as a table of ratios
#   make chaos      a cluster under faults: SECONDS=600 SEED=n KIND=real
#   make upgrade    upgrade a cluster of an earlier commit: FROM=2ba2a121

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
    $(filter-out %/raft_sim.o %/raft_net.o %/raft_check.o,$(RAFT_SIM)) \
    $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The test of ipc needs the guard that catalogd puts on its sockets.
$(BUILD)/tests/common/ipc_test: $(BUILD)/obj/catalogd/guard.o

# These tests replace a function with one of their own.
$(BUILD)/tests/common/drain_test: override LDFLAGS += -Wl,--wrap=instant_now
$(BUILD)/tests/healthd/persist_test: override LDFLAGS += -Wl,--wrap=privsep_uid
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

.PHONY: sim
sim: $(SIMS)
	$(BUILD)/tests/sim/gossip_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/raft_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))
	$(BUILD)/tests/sim/views_sim $(if $(SEED),-s $(SEED) -n 1,-n $(SEEDS))

# Functions that a core may call: no clock, disk or random source.
PURE_CALLS := memcpy memmove memset memcmp strcmp strlen __memcpy_chk __memmove_chk \
	    __assert_fail __stack_chk_fail __popcountdi2 free xmalloc xcalloc xrealloc \
	    xreallocarray instant_add instant_since instant_before
# catalogd's core calls only functions on structs, bytes and memory.
CATALOGD_TYPES := service_newer_type \
	    autopilot_config_type autopilot_set_config_request_type \
	    boolean_type connect_proxy_config_type coordinates_type \
	    deregister_request_type federation_state_request_type \
	    config_entry_type config_entry_request_type kind_rows \
	    vivaldi_coord_type user_event_entry_type intention_type \
	    entry_deletion_type \
	    dir_entry_type empty_type health_check_definition_type \
	    index_entry_type kvs_request_type node_type \
	    prepared_query_request_type prepared_query_type \
	    register_request_type service_connect_type session_request_type \
	    session_type text_type tombstone_request_type txn_request_type \
	    txn_response_type acl_kinds acl_legacy_type acl_token_type \
	    health_check_type node_service_type withdrawal_type safeguard_type
CATALOGD_CALLS := __assert_fail __ctype_b_loc __ctype_tolower_loc __memcpy_chk \
	    __snprintf_chk __stack_chk_fail __vasprintf_chk abort arena_alloc \
	    arena_array arena_printf buf_put buf_put_quoted memchr \
	    pattern_check pattern_groups type_find strcasecmp strchr strpbrk strtod \
	    strtol type_empty acl_id_of acl_indexes_of acl_object_at blake2b \
	    buf_put_be32 buf_put_be64 explicit_bzero __explicit_bzero_chk \
	    arena_lower box_close box_open entry_kind_name entry_kind_of \
	    kind_element_size type_shape balancer_type service_split_type \
	    type_is_set both_headers_type \
	    fsm_kind_of malloc_usable_size slice_of_text \
	    arena_copy arena_deinit arena_init arena_reset buf_deinit buf_extend \
	    buf_drop_front buf_init buf_printf buf_put_slice buf_put_text \
	    buf_put_u8 buf_reset buf_slice free instant_add instant_before \
	    access_logs_or_null meta_check slice_find slice_head uuid_is_valid \
	    instant_since memcpy memmove memset __memmove_chk \
	    pack_array pack_int pack_map pack_nil pack_raw pack_text pack_uint \
	    qsort read_bytes intention_covers intention_describe \
	    intention_hash intention_of_source intention_precedence \
	    read_u8 reader reader_fail slice slice_compare \
	    type_find slice_equal slice_equal_fold slice_is slice_starts_with \
	    slice_tail type_copy type_decode type_decode_all type_encode \
	    type_equal unpack unpack_array unpack_map unpack_object unpack_peek \
	    arena_lower buf_text entry_hundredths entry_related slice_head unpack_bool \
	    unpack_float go_hash_field go_hash_number go_hash_text \
	    protobuf_next protobuf_put_uint duration_print hash_bytes hash_keyed \
	    unpack_int unpack_raw unpack_uint buf_set_capacity memcmp read_be32 \
	    xcalloc xmalloc xreallocarray
# healthd's core also writes its decisions to the log.
HEALTHD_CALLS := __assert_fail __ctype_b_loc __ctype_tolower_loc \
	    __ctype_toupper_loc __memcpy_chk __snprintf_chk __stack_chk_fail \
	    abort arena_alloc arena_array arena_copy arena_deinit arena_init \
	    arena_printf buf_deinit buf_drop_front buf_printf buf_put_quoted buf_put_slice \
	    buf_put_text buf_put_u8 buf_reset buf_slice buf_text \
	    duration_print free inet_pton instant_add instant_before log_write \
	    memcmp memcpy memmove memrchr memset secret_put_url slice slice_compare \
	    access_logs_or_null host_port_split meta_check ports_main slice_ends_with \
	    slice_equal slice_equal_fold slice_find slice_head slice_is \
	    arena_reset pack_map pack_raw reader unpack unpack_bool unpack_float \
	    unpack_map unpack_object unpack_peek unpack_raw \
	    slice_of_text slice_starts_with slice_tail strchr strerror strlen \
	    type_copy type_encode type_equal xcalloc xreallocarray \
	    error_kind error_is_leaderless type_decode_all wall_print
HEALTHD_TYPES := check_type_type health_check_type node_service_type \
	    node_type service_definition_type defaults_type service_newer_type \
	    mesh_gateway_config_type
# httpd's pure files: those that parse input from the network, and the rounds.
HTTPD_CALLS := __assert_fail __stack_chk_fail arena_alloc arena_array \
	    arena_printf arena_text buf_put buf_put_text buf_put_u8 \
	    duration_parse memcpy qsort slice slice_compare slice_ends_with \
	    slice_equal_fold slice_find slice_head slice_is slice_of_text \
	    slice_starts_with slice_tail strchr strncasecmp instant_since memset
# The build of Envoy's configuration.
XDS_CALLS := __assert_fail __ctype_b_loc __stack_chk_fail spiffe_uri error_kind \
	    agent_services_request_type agent_services_type arena_alloc \
	    arena_array arena_copy arena_deinit arena_lower arena_printf \
	    arena_reset arena_text base64_decode buf_deinit buf_printf buf_put \
	    buf_put_slice buf_put_text buf_put_u8 buf_reset buf_slice buf_text \
	    chain_request_type chain_response_type check_service_node_type \
	    config_entry_query_type datacenters_request_type \
	    dc_specific_request_type duration_parse entry_hundredths \
	    balancer_mistake header_changes_mistake access_logs_mistake chain_type \
	    permissions_mistake route_methods_join route_mistake text_is_line \
	    type_find ingress_service_type upstream_keys_type \
	    type_is_set ingress_limits_type passive_check_type entry_tls_cipher \
	    entry_tls_incoming entry_tls_is_version entry_tls_of_listener \
	    entry_tls_outgoing newer_is_spelling type_find_lost \
	    entry_kind_name filter_holds filter_read floor_admits floor_judge hash_bytes \
	    indexed_ca_roots_type indexed_check_service_nodes_type \
	    indexed_config_entries_type indexed_gateway_services_type \
	    indexed_service_list_type inet_ntop inet_pton intention_matches_type \
	    intention_query_type issued_cert_type json_parse_all json_put_any \
	    json_put_text memcpy memmem prepared_query_execute_request_type \
	    prepared_query_execute_response_type protobuf_close protobuf_next \
	    protobuf_open protobuf_put_bytes protobuf_put_double \
	    protobuf_put_text protobuf_put_uint protobuf_put_varint qsort \
	    reader service_specific_request_type service_summaries_type \
	    service_summary_request_type slice slice_compare slice_ends_with \
	    slice_equal slice_equal_fold slice_find slice_is slice_of_text \
	    slice_starts_with slice_tail slices_sort_unique strcspn strtod \
	    blake2b free idmap_any idmap_deinit idmap_each idmap_get idmap_init \
	    idmap_put idmap_take secret_wipe strspn xcalloc _GLOBAL_OFFSET_TABLE_ \
	    intention_allows intention_covers slice_head \
	    __ctype_tolower_loc pattern_groups pattern_rewrite pattern_set_fold \
	    pattern_search pattern_set_has strchr strcmp tolower utf8_put \
	    strlen texts_copy texts_type type_decode_all type_encode type_offset

# gossipd's core also computes and sorts.
GOSSIP_CALLS := arena_alloc arena_array arena_copy arena_deinit arena_init \
	    arena_printf arena_reset buf_deinit buf_init buf_put_slice \
	    buf_reset buf_slice duration_parse duration_seconds \
	    hash_keyed log2 pattern_search qsort read_u8 reader slice slice_compare slice_equal slice_is \
	    slice_of_text slice_starts_with strchr unpack_array \
	    unpack_map unpack_object unpack_raw _GLOBAL_OFFSET_TABLE_
# The pure part of the audit: it draws conclusions from what other files read.
AUDIT_CORE := $(patsubst %,$(BUILD)/obj/proconsul/audit/audit_%.o,parse process \
	    things record edges ca held report)
AUDIT_CALLS := advice_word __assert_fail __isoc99_sscanf __popcountdi2 __stack_chk_fail \
	    __vsnprintf_chk arena_alloc arena_array arena_text audit_row \
	    audit_subject_of daemon_name inet_ntop inet_pton memcpy powers_access_text \
	    slice_find slice_head slice_of_text slice_starts_with slice_tail \
	    strchr strcmp strlen strncmp strrchr strsep strtoul \
	    strtoull
WHY_CALLS := __ctype_b_loc __stack_chk_fail advice_word arena_array arena_copy arena_lower arena_printf \
	    buf_deinit buf_slice byte_fold error_is_denial floor_judge floor_keeps instance_parse_ip \
	    instance_is_failed_by instance_node_address instance_target \
	    instance_weight memcpy memmem memset name_folded question_route slice \
	    slice_compare slice_ends_with slice_equal slice_equal_fold slice_find \
	    slice_head slice_is slice_of_text slice_starts_with slice_tail \
	    slices_sort_unique strlen wall_print _GLOBAL_OFFSET_TABLE_
# The core of a client's views, and its effects (catalogd/follow/core/host.h).
FOLLOW_CALLS := arena_deinit arena_reset buf_put_slice buf_reset slice slice_equal \
	    type_copy view_ticket_type \
	    $(shell grep -o 'host_[a-z_]*' catalogd/follow/core/host.h)
.PHONY: purity
purity: $(foreach d,raftd gossipd catalogd catalogd/follow healthd httpd httpd/xds proconsul/why,$(call core_objects,$(d))) \
    $(AUDIT_CORE)
	tests/lint/purity "$(PURE_CALLS)" $(call core_objects,raftd)
	tests/lint/purity "$(PURE_CALLS) $(GOSSIP_CALLS)" $(call core_objects,gossipd)
	tests/lint/purity "$(CATALOGD_CALLS) $(CATALOGD_TYPES)" $(call core_objects,catalogd)
	tests/lint/purity "$(PURE_CALLS) $(FOLLOW_CALLS)" $(call core_objects,catalogd/follow)
	tests/lint/purity "$(HEALTHD_CALLS) $(HEALTHD_TYPES)" $(call core_objects,healthd)
	tests/lint/purity "$(HTTPD_CALLS)" $(call core_objects,httpd)
	tests/lint/purity "$(XDS_CALLS)" $(call core_objects,httpd/xds)
	tests/lint/purity "$(WHY_CALLS)" $(call core_objects,proconsul/why)
	tests/lint/purity "$(AUDIT_CALLS)" $(AUDIT_CORE)

# Fuzz targets and the code that they fuzz are compiled by clang.
FUZZ_dns_fuzz := $(addprefix dnsd/,answer.c build.c instance.c packet.c reply.c \
    settings.c write.c)
FUZZ_probe_text_fuzz := healthd/core/probe_text.c
FUZZ_tls_agents_fuzz := proconsul/commands/tls_agents.c
FUZZ_membership_fuzz := raftd/wire/codec.c raftd/core/membership.c
FUZZ_bolt_fuzz := $(addprefix raftd/,takeover/bolt.c takeover/consul_files.c \
    store/snapshot.c) $(FUZZ_membership_fuzz)
FUZZ_x509_fuzz := catalogd/connect/ca_fields.c
FUZZ_view_fuzz := httpd/ask/patch.c catalogd/follow/mirror.c catalogd/follow/ticket.c
FUZZ_yamux_fuzz := raftd/wire/yamux.c
FUZZ_calls_fuzz := raftd/wire/call_frame.c
FUZZ_raft_wire_fuzz := $(addprefix raftd/,wire/raft_wire.c wire/codec.c \
    core/membership.c core/effects.c)
FUZZ_http_fuzz := $(wildcard httpd/core/*.c)
FUZZ_http2_fuzz := $(wildcard httpd/conn/http2*.c) $(FUZZ_http_fuzz)
FUZZ_xds_fuzz := $(wildcard httpd/xds/core/*.c)
FUZZ_fsm_fuzz := $(wildcard catalogd/core/*.c)
FUZZ_chain_fuzz := $(FUZZ_fsm_fuzz)
FUZZ_snapshot_fuzz := $(FUZZ_fsm_fuzz)
FUZZ_template_fuzz := $(addprefix catalogd/core/,hil.c hil_number.c hil_parse.c \
    template.c)
FUZZ_login_fuzz := $(addprefix catalogd/login/,auth_config.c claims.c jwt.c \
    signature.c) catalogd/core/hil_number.c
FUZZ_gossip_fuzz := $(addprefix gossipd/wire/,codec.c codec_stream.c fields.c \
    layouts.c lzw.c)
FUZZ_member_fuzz := $(wildcard gossipd/core/*.c) $(FUZZ_gossip_fuzz)
$(foreach p,aws gce k8s srv,$(eval FUZZ_cloud_$(p)_fuzz := \
    $(wildcard gossipd/finder/$(p)*.c) gossipd/finder/lookup.c))
FUZZ_FLAGS := -std=gnu11 -D_GNU_SOURCE -g1 -O1 -Werror=switch -I. -MMD -MP \
    -fno-sanitize-recover=all -DPROCONSUL_VERSION='"$(VERSION)"'
%/obj/common/base/release.o: FUZZ_FLAGS += $(RELEASE_FLAGS)
fuzz_objects = $(patsubst %.c,$(BUILD)/fuzz/obj/%.o,$(1))
$(BUILD)/fuzz/obj/%.o: %.c
	@mkdir -p $(@D)
	$(call say,CC)clang $(FUZZ_FLAGS) -fsanitize=fuzzer-no-link,address,undefined -c -o $@ $<
$(BUILD)/fuzz/libcommon.a: $(call fuzz_objects,$(call sources,common))
	$(call say,AR)rm -f $@ && $(AR) rcs $@ $^
define fuzzer
$(BUILD)/fuzz/$(1): $(call fuzz_objects,tests/fuzz/$(1).c $(FUZZ_$(1))) $(BUILD)/fuzz/libcommon.a
	$$(call say,FUZZ)clang -fsanitize=fuzzer,address,undefined -o $$@ $$^ $$(LIBS_common) -lm -lz \
	    $(if $(filter cloud_%,$(1)),$(LIBS_finder))
endef
$(foreach f,$(notdir $(FUZZERS)),$(eval $(call fuzzer,$(f))))

# Each daemon with another method table (tests/next/table.c), to test upgrades.
NEXT := $(DAEMONS:%=$(BUILD)/next/%)
define next
$(BUILD)/next/$(1): $$(call objects,$(1)) $(BUILD)/obj/tests/next/table.o $$(COMMON)
	@mkdir -p $$(@D)
	$$(call say,LD)$$(CC) $$(LDFLAGS) -Wl,--wrap=method_names_put,--wrap=frame_end \
	    -o $$@ $$^ $$(LIBS_$(1)) $$(LIBS_common)
endef
$(foreach d,$(DAEMONS),$(eval $(call next,$(d))))

# Plays a daemon that an attacker controls, for tests/e2e/taken_over.bats.
HOSTILE := $(BUILD)/tests/hostile/hostile
$(HOSTILE): $(call objects,tests/hostile) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The benchmark's own programs.
BENCH := $(BUILD)/tests/bench/caller $(BUILD)/tests/bench/crowd
$(BUILD)/tests/bench/crowd: $(patsubst %,$(BUILD)/obj/%.o,\
    raftd/net/link raftd/wire/yamux raftd/wire/call_frame)
$(BENCH): $(BUILD)/tests/bench/%: $(BUILD)/obj/tests/bench/%.o $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $(filter %.o,$^) $(COMMON) $(LIBS_common)

.PHONY: tests-built
tests-built: all $(TESTS) $(SIMS) $(NEXT) $(HOSTILE) $(BENCH)

.PHONY: quick
quick: $(TESTS) $(SIMS) all
	$(RUN_TESTS) unit simulation

.PHONY: test
ifdef T
T_FILE := $(firstword $(subst :, ,$(T)))
test: all $(if $(filter %.bats %.py,$(T_FILE)),$(NEXT) $(HOSTILE) $(BENCH),$(BUILD)/tests/$(T_FILE)_test)
	$(if $(filter single.bats,$(T_FILE)),@+$(MAKE) dist ARCHES=$(OWN_ARCH))
	$(if $(LIVE),CONSUL_REAL=$(CONSUL_REAL)) \
	    PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/one "$(T)"
else
test: tests-built
	$(RUN_TESTS) check
endif

.PHONY: check
check:
	@conf/packages build check
	@+$(BUILD_ALL) tests-built
	$(RUN_TESTS) check

# PARTS=after-check leaves out what `make check` runs.
.PHONY: check-all
check-all:
	@conf/packages build check check-all dist
	@+$(BUILD_ALL) tools own-dist fuzzers sanitized
	$(RUN_TESTS) $(or $(PARTS),check after-check)

# What is too slow for CI. The files of tests/release/ fetch their own tools.
.PHONY: check-release
check-release:
	@conf/packages build check check-release
	@+$(BUILD_ALL) tools tests-built fuzzers sanitized
	@+$(BUILD_ALL) SANITIZE=thread threads-built
	@+$(BUILD_ALL) dist
	KILLS=200 PROCONSUL_DIST=$(abspath $(DIST))/$(OWN_ARCH) \
	    $(RUN_TESTS) $(or $(PARTS),check-release)

# The zip for this machine. Its make starts when no other writes into $(BUILD).
.PHONY: own-dist
own-dist: $(DIST)/$(OWN_ARCH)/root/LICENSES.txt tests-built fuzzers
	@+$(BUILD_ALL) dist ARCHES=$(OWN_ARCH)

.PHONY: sanitized
sanitized:
	@+$(BUILD_ALL) SANITIZE=1 tests-built

# A target, so that the fetching runs beside the compiler.
.PHONY: tools
tools:
	@tests/lib/tool $(TOOLS) >/dev/null

# The programs, and the unit tests that tests/plan.txt marks.
.PHONY: threads-built
threads-built: all $(addprefix $(BUILD)/tests/, \
    $(shell sed -n 's/^\([^ #]*\)\.c .*threads.*/\1/p' tests/plan.txt))

.PHONY: asan
asan: tests-built sanitized
	$(RUN_TESTS) asan

.PHONY: coverage
coverage:
	@+$(BUILD_ALL) SANITIZE=coverage tests-built
	rm -f build-coverage/counters/*
	-tests/run --build build-coverage check
	tests/coverage build-coverage

.PHONY: fuzzers fuzz
fuzzers: $(FUZZERS)
fuzz: fuzzers
	TEST_TIMEOUT=$$(($(or $(FUZZ_TIME),1) + 600)) $(RUN_TESTS) fuzz

.PHONY: bench
bench: all $(BENCH)
	@conf/packages bench
	PATH=$$(tests/lib/tool nginx)/usr/sbin:$$(tests/lib/tool etcd)/usr/bin:$$PATH \
	    CONSUL_REAL=$(CONSUL_REAL) CONSUL_LATER='$(CONSUL_LATER)' \
	    tests/bench/bench.py $(BENCH_ARGS)

.PHONY: chaos
chaos: all
	$(if $(filter real,$(KIND)),CONSUL_REAL=$(CONSUL_REAL)) \
	    PROCONSUL_BUILD=$(CURDIR)/$(BUILD) tests/cluster/chaos.py \
	    --seconds $(or $(SECONDS),600) $(if $(SEED),--seed $(SEED)) \
	    --kind $(or $(KIND),ours) $(CHAOS_ARGS)

FROM ?= 2ba2a121
.PHONY: upgrade
upgrade: all
	mkdir -p $(BUILD)/from/$(FROM)
	git archive $(FROM) | tar -x -C $(BUILD)/from/$(FROM)
	$(MAKE) -C $(BUILD)/from/$(FROM) BUILD=build SANITIZE= all
	PROCONSUL_BUILD=$(CURDIR)/$(BUILD) \
	    PROCONSUL_EARLIER=$(CURDIR)/$(BUILD)/from/$(FROM)/build/proconsul \
	    tests/cluster/upgrade.py

.PHONY: lint warnings
lint: all
	tests/lint/all
# tests/lint/tidy lets clang judge the code by these too.
warnings:
	@echo $(WARNINGS)

.PHONY: audit
audit: all
	PROCONSUL_BUILD=$(BUILD) tests/audit/all
