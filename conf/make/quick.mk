# What makes the usual build quick; included by the Makefile. None of it changes the
# machine code of a daemon. The parts for tests apply only with -g1, so that in other
# builds a debugger sees everything.

ifneq ($(filter -g1,$(CFLAGS)),)

# --- Unit tests. ---

# A unit test's own file runs once, so optimizing it takes longer than it saves.
ifeq ($(filter -O0,$(CFLAGS)),)
UNOPTIMIZED := -O0 -U_FORTIFY_SOURCE
$(BUILD)/obj/tests/%_test.o: private ALL_CFLAGS += $(UNOPTIMIZED)
# This one shows what the sanitizers find in a daemon, and they find less without -O.
$(BUILD)/obj/tests/common/asan_test.o: private UNOPTIMIZED :=
endif

# Each test links a whole daemon, and would hold a copy of all its debug information.
ifndef SANITIZE
GOLD := $(shell $(CC) -fuse-ld=gold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=gold)
$(TESTS): private override LDFLAGS += $(GOLD) -Wl,-S
endif

# --- Programs with AddressSanitizer. ---

# System tests start thousands of these. With gcc's shared runtime, each would load libstdc++
# and look its symbols up, which is a tenth of such a test's time.
ifeq ($(SANITIZE) $(FAMILY),1 gcc)
$(addprefix $(BUILD)/,$(PROGRAMS) $(HELPER_PROGRAMS)): \
    private override LDFLAGS += -static-libasan -static-libubsan
endif

endif

# --- Precompiled headers. ---

# Reading headers is a third of the compiler's work. Only gcc gets them precompiled.
ifeq ($(FAMILY),gcc)

# ccache, if it is in use, needs these to cache a file with a precompiled header. No two
# results of gcc for one header are equal, so a checksum of the header's text stands for it.
# In its depend mode, ccache does not run the preprocessor a second time.
export CCACHE_SLOPPINESS = pch_defines,time_macros,include_file_mtime,include_file_ctime
export CCACHE_PCH_EXTSUM = 1
export CCACHE_DEPEND = 1

# The largest stands first. conf/make/precompiled chooses one of them for each file.
PRECOMPILED := catalogd/catalogd.h common/daemon/daemon.h common/config/config.h \
    common/model/rpc_types.h common/base/bytes.h
# The choice is made once, and only if there is something to compile.
CHOICES	     = $(eval CHOICES := $(shell conf/make/precompiled '$(PRECOMPILED)' \
    $(foreach f,common $(PROGRAMS) $(HELPERS) tests,$(call sources,$(f)))))$(CHOICES)
# gcc takes a precompiled header only with the optimization that it was made with.
VARIANT	     = $(if $(and $(UNOPTIMIZED),$(filter tests/%_test.c,$<)),unoptimized,usual)
PRELUDE	     = $(patsubst $<:%,-fpch-deps -include $(BUILD)/obj/$(VARIANT)/%, \
    $(filter $<:%,$(CHOICES)))
precompiled  = $(patsubst %,$(BUILD)/obj/$(1)/%.gch,$(PRECOMPILED))
PRELUDES    := $(call precompiled,usual)

ifdef UNOPTIMIZED
$(TESTS:$(BUILD)/%=$(BUILD)/obj/%.o): | $(call precompiled,unoptimized)
endif

# If the flags have changed, gcc ignores the precompiled header and reads the file beside it.
define precompile
@mkdir -p $(@D) && echo '#include <$<>' >$(@:.gch=)
$(call say,CC)CCACHE_DISABLE=1 $(CC) $(ALL_CFLAGS) $(1) -MT $@ -o $@ $(@:.gch=) || \
    { conf/packages -missing $(CC) $(CFLAGS); exit 1; }
@$(CC) $(filter-out -M%,$(ALL_CFLAGS)) $(1) -E -dD -fno-working-directory $< | sha256sum >$@.sum
endef
$(call precompiled,usual): $(BUILD)/obj/usual/%.gch: %
	$(call precompile)
$(call precompiled,unoptimized): $(BUILD)/obj/unoptimized/%.gch: %
	$(call precompile,$(UNOPTIMIZED))

endif
