# SPDX-License-Identifier: GPL-2.0
# Unit tests on the host, under ASan and UBSan: tests/unit/NAME_test.c each.
# A test names the sources it needs beyond the core in UNIT_SRC_NAME.

UNIT_TESTS := $(patsubst tests/unit/%.c,$(B)/unit/%,$(wildcard tests/unit/*_test.c))
UNIT_SRC_conf_test := $(wildcard tools/lib/conf*.c tools/lib/util.c)
UNIT_SRC_settings_test := $(UNIT_SRC_conf_test)
# Those in which a payload is its bytes.
$(foreach t,core disk disk_sweep frag frag_golden seal slot wire,$(eval UNIT_SRC_$(t)_test := tools/lib/payload_plain.c))
# The log as it is in the kernel, with stand-ins for that.  Its includes lead to one of them.
UNIT_WAL := $(filter-out %/fault.c,$(wildcard kmod/wal/*.c)) kmod/lib/payload.c
UNIT_WAL_HDR := $(addprefix $(B)/unit/kernel/,$(filter-out linux/types.h,$(sort $(shell \
	sed -nE 's/^\#include <((linux|net)\/.*)>.*/\1/p' $(UNIT_WAL) \
	kmod/wal/internal.h kmod/lib/payload.h kmod/lib/thread.h kmod/compat.h))))
UNIT_WAL_TESTS := wal wal_crash wal_read
$(foreach t,$(UNIT_WAL_TESTS),$(eval UNIT_SRC_$(t)_test := $(UNIT_WAL) $(wildcard tests/unit/kernel/*.c)))
$(UNIT_WAL_HDR):
	@mkdir -p $(@D)
	@echo '#include "kernel.h"' >$@
$(foreach d,unit unit-mutants,$(UNIT_WAL_TESTS:%=$(B)/$(d)/%_test)): \
	CPPFLAGS := -I$(B)/unit/kernel -Itests/unit/kernel $(CPPFLAGS) -Draft_entry_at=wal_test_entry \
		-Wno-unused-parameter -Wno-sign-compare
$(foreach d,unit unit-mutants,$(UNIT_WAL_TESTS:%=$(B)/$(d)/%_test)): \
	$(UNIT_WAL_HDR) $(wildcard tests/unit/kernel/*.h kmod/*.h kmod/*/*.h)
UNIT_SRC_sim_total_test := tools/sim/fuzz_total.c tools/lib/payload_plain.c
UNIT_SRC_sim_history_test = $(filter-out %/main.o,$(SIM_ASAN_OBJ))

# Once more with the deliberate mistakes, for mutants.sh.
UNIT_MUTANTS := $(patsubst %,$(B)/unit-mutants/%_test,core disk disk_sweep frag seal slot wire $(UNIT_WAL_TESTS))

.PHONY: unit-tests unit-mutants
unit-tests: $(UNIT_TESTS)
unit-mutants: $(UNIT_MUTANTS)

# Both with the simulator's objects of the core, and its flags.
.SECONDEXPANSION:
UNIT_CORE := $(filter build/sim-asan/kmod/% %/crc32c.o,$(SIM_ASAN_OBJ))
$(UNIT_TESTS): SIM_FLAGS := $(SIM_ASAN_FLAGS)
$(B)/unit/%_test: tests/unit/%_test.c $$(UNIT_SRC_$$*_test) $(UNIT_CORE) \
		$$(wildcard tests/unit/*.h kmod/tests/*.h)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -Itests/unit -Ikmod/tests $(SAN) -o $@ \
		$(filter %.c %.o,$^) -lpthread $(CORE_LIBS)
UNIT_MUTANTS_CORE := $(filter build/sim-mutants/build/% %/crc32c.o,$(SIM_MUTANTS_OBJ))
$(UNIT_MUTANTS): SIM_FLAGS := -O1 -g
$(B)/unit-mutants/%_test: tests/unit/%_test.c tests/unit/mutant.c \
		$$(subst kmod/,$(B)/mutants/kmod/,$$(UNIT_SRC_$$*_test)) \
		$(UNIT_MUTANTS_CORE) $$(wildcard tests/unit/*.h kmod/tests/*.h)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS:-Ikmod=-I$(B)/mutants/kmod) -Itests/unit -Ikmod/tests -O1 -o $@ \
		$(filter %.c %.o,$^) -lpthread $(CORE_LIBS)
