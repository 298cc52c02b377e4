# proconsul: six daemons, a launcher and its command line.
#
#   make            build into build/
#   make run        install what is missing, build, start an agent (-dev -ui)
#   make check      install what is missing, and run the quick tests
#   make check-all  also the slow tests, linters, sanitizers and the real Consul
#   make install    PREFIX=/usr/local SYSCONFDIR=/etc DESTDIR= CONSUL_NAME=no
#   make uninstall  removes what install added; configuration and data stay
#   make deb        Debian packages into build/
#   make rpm        rpm packages of the single file into build/
#   make dist       one program for all Linux hosts, as zip files in build/dist/
#   make tarball    the source of the current commit, into build/
#   make release    tarball, zips, packages and checksums, into build/release/
#   make reference  rewrite docs/reference/ after a change of keys, routes or flags
#   make compile_commands.json  for editors that index the whole source
#   make clean      remove build/ and the builds for tests
#   make help       the rest
#
include conf/make/compiler.mk

# Consul's, which clients see; and that of this program, which rises with each
# release.
VERSION	 := 1.8.7
RELEASE	 := $(shell sed -n '1s/.*(\(.*\)).*/\1/p' conf/debian/changelog)
RELEASED  = $(shell sed -n '/^ -- /{s/.*>//p;q}' conf/debian/changelog | \
	    date -u -f - +%FT%TZ)
RELEASE_FLAGS = -DPROCONSUL_RELEASE='"$(RELEASE)"' \
	    -DPROCONSUL_RELEASED='"$(RELEASED)"'
BUILD	 ?= build
PREFIX	 ?= /usr/local
DESTDIR	 ?=

DAEMONS	 := gossipd raftd catalogd healthd httpd dnsd
PROGRAMS := $(DAEMONS) proconsul
HELPER_PROGRAMS := gossipd-finder healthd-prober proconsul-parent proconsul-relay

# Libraries that each program links besides libc and common/.
LIBS_common    := -lev -lnanomsg -lyajl -lseccomp -lsodium -lunistring -static-libgcc -lm # sqrt() is a call without -O
LIBS_gossipd   :=
LIBS_raftd     := -lsqlite3 -lisal -lz -lpthread
LIBS_catalogd  :=
LIBS_healthd   := -lmd
LIBS_httpd     := -lnghttp2 -lisal -lz
LIBS_dnsd      :=
LIBS_prober    := -lcurl -lnghttp2 -lssl -lcrypto -lidn2 -lresolv -lpthread
LIBS_finder    := -lcurl -lssl -lcrypto -lexpat -lyaml -lresolv -lpthread
# The parent is root, so it takes only the function for SipHash from libsodium.
LIBS_parent    := -Wl,--gc-sections -lseccomp -l:libsodium.a -static-libgcc -lpthread
LIBS_proconsul := -lyaml -lisal -lz # libcurl too, but not before it is needed: curl_library.h

# Warnings are errors only with WERROR=1, which the tests set. Otherwise each new
# compiler would refuse the releases before it.
WARNINGS  = -Wall -Wextra $(if $(filter 1,$(WERROR)),-Werror) -Wshadow -Wstrict-prototypes \
	    -Wmissing-prototypes -Wpointer-arith -Wcast-qual -Wwrite-strings \
	    -Wvla -Wundef -Wformat-security -Wno-missing-field-initializers -Wno-format-zero-length
# The linker drops the parts of common/ that a program does not use.
SECTIONS := -ffunction-sections -fdata-sections
# Indirect branches may only land on marked places, if processor and libraries
# support it. Neither this nor _FORTIFY_SOURCE=3 has a measurable cost.
BRANCHES := $(patsubst x86_64%,-fcf-protection,$(filter x86_64%, \
	    $(shell $(CC) -dumpmachine 2>/dev/null)))
# -g1 tells the line of a crash, and takes four fifths of the time of -g. Packages
# have all symbols.
ifeq ($(filter deb rpm dist release,$(MAKECMDGOALS)),)
CFLAGS	 ?= -O2 -g1
else
export CFLAGS ?= -O2 -g
endif
# glibc fortifies only optimized code. Some compilers set a level themselves.
FORTIFY	 := $(if $(filter-out -O0,$(lastword $(filter -O%,$(CFLAGS)))), \
	    -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
HARDEN	 := $(SECTIONS) -fPIE -fstack-protector-strong -fstack-clash-protection \
	    -ftrivial-auto-var-init=zero $(HARDEN_$(FAMILY)) $(FORTIFY) $(BRANCHES)
# The report of a crash names the build ID, which not every compiler adds by itself.
BUILD_ID := -Wl,--build-id=sha1
LDFLAGS	 ?= -pie -Wl,-z,relro,-z,now,-z,noexecstack -Wl,--as-needed \
	    -Wl,--gc-sections $(BUILD_ID)

# Builds for the tests, each in a folder of its own: SANITIZE=thread has
# ThreadSanitizer, SANITIZE=coverage counts lines for tests/coverage, and
# SANITIZE=1 has AddressSanitizer and UBSan.
ifeq ($(SANITIZE),thread)
BUILD	 := build-tsan
# Only a few tests use this build, so optimizing it takes longer than it saves.
CFLAGS	 := -O0 -g1 -fsanitize=thread
HARDEN	 := -fPIE
LDFLAGS	 := -pie -fsanitize=thread $(BUILD_ID) -Wl,--as-needed
else ifeq ($(SANITIZE),coverage)
BUILD	 := build-coverage
COUNTERS := $(BUILD)/obj/tests/lib/counters.o
# With builtins, gcc makes fork() and exec*() write and reset the counters.
CFLAGS	 := -O0 -g1 --coverage -fprofile-update=atomic -fno-builtin -fdata-sections
HARDEN	 := -fPIE
LDFLAGS	 := -pie --coverage $(COUNTERS) -Wl,-T,tests/lib/counters.ld \
	    -Wl,--wrap=__gcov_exit $(BUILD_ID) -Wl,--as-needed
else ifdef SANITIZE
BUILD	 := build-asan
CFLAGS	 := -O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=all \
	    -fno-omit-frame-pointer $(COUNTED_BY_$(FAMILY))
HARDEN	 := -fPIE
# This object reports watchers that are freed too early. Its source names what it wraps.
WATCHERS := $(BUILD)/obj/tests/lib/watchers.o
WRAPS	 := $(shell sed -n 's/^WRAP[A-Z_]*.\([a-z_]*\),.*/-Wl,--wrap=\1/p' tests/lib/watchers.c)
# At a fixed address the sanitizers' tables need no relocation, so a program starts in
# two thirds of the time. gold links these large programs twice as fast.
LDFLAGS	 := -no-pie -fsanitize=address,undefined $(WATCHERS) $(WRAPS) -Wl,--as-needed \
	    $(BUILD_ID) $(if $(shell command -v ld.gold),-fuse-ld=gold)
endif

# The name of the source folder is kept out, so every folder builds equal
# programs. gcc takes that name from PWD, which may lead through a link.
export PWD := $(CURDIR)
ALL_CFLAGS = $(STANDARD) -D_GNU_SOURCE -DPROCONSUL_VERSION='"$(VERSION)"' \
	     -fno-math-errno -ffile-prefix-map=$(CURDIR)=. \
	     $(WARNINGS_$(FAMILY)) $(WARNINGS) $(HARDEN) $(CFLAGS) \
	     -I. -MMD -MP

# The files of a folder and its subfolders, without those that are programs of
# their own. tests/lint/rooms says which folder may include which.
HELPERS	 := gossipd/finder healthd/prober proconsul/parent proconsul/relay \
	    proconsul/single
files	 = $(sort $(filter-out $(addsuffix /%,$(filter-out $(1),$(HELPERS))), \
	    $(wildcard $(1)/*.$(2) $(1)/*/*.$(2) $(1)/*/*/*.$(2) $(1)/*/*/*/*.$(2))))
sources	 = $(call files,$(1),c)
objects	 = $(patsubst %.c,$(BUILD)/obj/%.o,$(call sources,$(1)))
# All objects of a folder but its main, for tests to link.
cores	 = $(filter-out %/main.o,$(call objects,$(1)))

COMMON	 := $(BUILD)/libcommon.a
TESTS	 := $(patsubst tests/%.c,$(BUILD)/tests/%,$(sort \
	    $(wildcard tests/*/*_test.c)))
SIMS	 := $(patsubst tests/sim/%.c,$(BUILD)/tests/sim/%,$(sort \
	    $(wildcard tests/sim/*_sim.c)))

.SECONDARY: # keep objects
# Searching these for each file takes most of the time of an idle make.
MAKEFLAGS += --no-builtin-rules
# `make V=1` shows whole command lines.
say	 = $(if $(V),,@printf '%-4s %s\n' '$(1)' '$@';)

# Manual pages; their lists of keys are generated from the tables.
PAGES	 := $(patsubst man/%,$(BUILD)/man/%,$(sort $(wildcard man/*.[0-9])))

.PHONY: all
all: $(addprefix $(BUILD)/,$(PROGRAMS) $(HELPER_PROGRAMS)) $(PAGES)

include conf/make/quick.mk

$(BUILD)/obj/common/base/release.o: conf/debian/changelog
%/obj/common/base/release.o: private ALL_CFLAGS += $(RELEASE_FLAGS)
# The longest key fills the name of its field, which needs no NUL (type.h).
%/obj/common/config/config_keys.o: private WARNINGS += -Wno-unterminated-string-initialization
$(BUILD)/obj/%.o: %.c | $(PRELUDES)
	@mkdir -p $(@D)
	$(call say,CC)$(CC) $(ALL_CFLAGS) $(PRELUDE) -c -o $@ $< || \
	    { conf/packages -missing $(CC) $(CFLAGS); exit 1; }

# The files of the web page are compiled in.
UI_FILES := $(sort $(wildcard $(addprefix httpd/ui/*.,html js css svg)))
$(BUILD)/obj/httpd/ui.o: httpd/ui/ $(UI_FILES)
$(BUILD)/obj/httpd/ui.o: private ALL_CFLAGS += -DUI_FILES='"$(notdir $(UI_FILES))"'
# ccache does not see what .incbin reads, and would serve outdated files.
$(BUILD)/obj/httpd/ui.o: private export CCACHE_DISABLE = 1

$(COMMON): $(call objects,common) $(COUNTERS) $(WATCHERS)
	@mkdir -p $(@D)
	$(call say,AR)rm -f $@ && $(AR) rcs $@ $(call objects,common)

# Tests start programs as other users, who must be able to add their files.
$(BUILD)/obj/tests/lib/counters.o: tests/lib/counters.c tests/lib/counters.ld
	@mkdir -p $(@D) && mkdir -p -m 777 $(BUILD)/counters
	$(call say,CC)$(CC) $(filter-out --coverage,$(ALL_CFLAGS)) \
	    -DCOUNTERS_FOLDER='"$(abspath $(BUILD))/counters"' -c -o $@ $<

define program
$(BUILD)/$(1): $$(call objects,$(1)) $$(COMMON)
	$$(call say,LD)$$(CC) $$(LDFLAGS) -o $$@ $$^ $$(LIBS_$(1)) $$(LIBS_common)
endef
$(foreach p,$(PROGRAMS),$(eval $(call program,$(p))))

# healthd's helper, which links libcurl in its place (healthd/runner/runner.h says
# why).
OBJECTS_healthd-prober := $(call objects,healthd/prober) \
    $(patsubst %,$(BUILD)/obj/healthd/%.o,health_types core/check core/destination core/probe_text result core/tail)
$(BUILD)/healthd-prober: $(OBJECTS_healthd-prober) $(COMMON)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_prober) $(LIBS_common)

# The helper that looks addresses up for gossipd (gossipd/finder/finder.h).
OBJECTS_gossipd-finder := $(call objects,gossipd/finder)
$(BUILD)/gossipd-finder: $(OBJECTS_gossipd-finder) $(COMMON)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_finder) $(LIBS_common)

# The confined half of `connect proxy` (proconsul/proxy/proxy.h).
OBJECTS_proconsul-relay := $(call objects,proconsul/relay) \
    $(BUILD)/obj/proconsul/proxy/message.o
$(BUILD)/proconsul-relay: $(OBJECTS_proconsul-relay) $(COMMON)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_common)

# The launcher, the reader and the keeper (docs/internals/parents.md). The linker must drop
# the parsers in common/, which it cannot do in the builds for tests.
OBJECTS_proconsul-parent := $(call objects,proconsul/parent) \
    $(call objects,proconsul/launcher) $(BUILD)/obj/proconsul/lib/files.o
$(BUILD)/proconsul-parent: $(OBJECTS_proconsul-parent) $(COMMON)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ \
	    $(if $(SANITIZE),$(LIBS_common),$(LIBS_parent))

# Prints each program with its objects, for tests/lint/reach.py.
.PHONY: objects-listed
objects-listed:
	@$(foreach p,$(PROGRAMS) $(HELPER_PROGRAMS),$(info $(p) \
	    $(or $(OBJECTS_$(p)),$(call objects,$(p))) $(call objects,common))):

# A build tool that generates the lists in manual pages from the tables.
$(BUILD)/pages: $(call objects,man) \
    $(filter-out %/bundle_bytes.o,$(call cores,proconsul)) $(COMMON)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_proconsul) $(LIBS_common)

$(BUILD)/man/proconsul.conf.5 $(BUILD)/man/proconsul-today.7: $(BUILD)/man/%: man/% $(BUILD)/pages
	@mkdir -p $(@D)
	$(call say,PAGE)$(BUILD)/pages keys <$< >$@.new && mv $@.new $@

$(BUILD)/man/proconsul%: man/proconsul% $(BUILD)/pages
	@mkdir -p $(@D)
	$(call say,PAGE)$(BUILD)/pages commands <$< >$@.new && mv $@.new $@

$(BUILD)/man/%: man/%
	@mkdir -p $(@D)
	@cp $< $@

# The command line carries the manual and units (proconsul/lib/bundle.h). A build
# for another processor cannot run its tool for pages, so it is given a BUNDLE.
BUNDLE	 := $(BUILD)/bundle.gz
$(BUILD)/bundle.gz: $(PAGES) man systemd $(wildcard systemd/* systemd/*/* \
    conf/proconsul.* conf/completion/* conf/supervisord/*) conf/make/bundle \
    conf/make/help-texts conf/make/install.mk conf/debian/changelog
	$(call say,PACK)conf/make/bundle $@ BUILD=$(BUILD) RELEASE=$(RELEASE) \
	    PAGES='$(PAGES)' DAEMONS='$(DAEMONS)'
$(BUILD)/obj/proconsul/lib/bundle_bytes.o: $(BUNDLE)
# ccache 4.7 does not know #embed. Without the sum it would serve an outdated bundle.
%/bundle_bytes.o: private ALL_CFLAGS += --embed-dir=. -DBUNDLE_BYTES='"$(BUNDLE)"' \
    -DBUNDLE_SUM=$$(sha256sum <$(BUNDLE) | cut -c 1-64)

# A test of folder X links all objects of X but its main.
define test_folder
$(BUILD)/tests/$(1)/%_test: $(BUILD)/obj/tests/$(1)/%_test.o \
    $$(if $$(filter common,$(1)),,$$(call cores,$(1))) $$(COMMON)
	@mkdir -p $$(@D)
	$$(call say,LD)$$(CC) $$(LDFLAGS) -o $$@ $$^ $$(LIBS_$(1)) $$(LIBS_common) -lisal -lz
endef
$(foreach p,common $(PROGRAMS),$(eval $(call test_folder,$(p))))
$(BUILD)/tests/gossipd/finder_%_test: $(BUILD)/obj/tests/gossipd/finder_%_test.o \
    $(call cores,gossipd/finder) $(COMMON)
	@mkdir -p $(@D)
	$(call say,LD)$(CC) $(LDFLAGS) -o $@ $^ $(LIBS_finder) $(LIBS_common)

# compile_flags.txt is enough to edit a file. An index needs the list of files.
.PHONY: compile_commands.json
compile_commands.json:
	$(call say,LIST)conf/make/compile-commands >$@.new && mv $@.new $@

.PHONY: clean
clean:
	rm -rf build build-asan build-tsan build-coverage

include conf/make/install.mk
include conf/make/dist.mk
-include man/reference.mk
include tests/tests.mk

-include $(shell find $(BUILD)/obj $(BUILD)/fuzz/obj -name '*.d' -type f 2>/dev/null)
