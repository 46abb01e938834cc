# SPDX-License-Identifier: GPL-2.0
# The simulator, included by the top Makefile.  Builds of the same files:
#   build/raft-sim          -O2, for the fuzzer
#   build/raft-sim-asan     ASan and UBSan, for scenarios and a part of the seeds
#   build/raft-sim-mutants  with the deliberate mistakes of tests/mutants
#   build/raft-sim-released with the core of the released version, too
# tools/lib comes first: its raft_env.h is the user-space one.  LINCHECK_SRC, the
# judge of what clients saw, is of tools/lincheck/build.mk.

SIM_CC ?= $(CC)
SIM_INC := -Itools/lib -Ikmod -Itools/sim
SIM_WARN := -std=gnu11 -Wall -Wextra -Werror

SIM_SRC := $(sort $(filter-out %/released.c %/mutant.c,$(wildcard tools/sim/*.c)) \
	$(wildcard tools/lib/scenario*.c)) tools/lib/crc32c.c tools/lib/page.c \
	$(CORE_SRC) $(LINCHECK_SRC)

SIM_HDR := $(wildcard tools/sim/*.h tools/lib/*.h tools/lincheck/*.h) $(CORE_HDR)
build/sim/tools/lib/page.o build/sim-asan/tools/lib/page.o build/sim-mutants/tools/lib/page.o: \
	tools/lib/page.html

build/raft-sim build/raft-sim-released: SIM_FLAGS := -O2 -g
SIM_ASAN_FLAGS := -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined \
	-fno-sanitize-recover=undefined
build/raft-sim-asan: SIM_FLAGS := $(SIM_ASAN_FLAGS)
build/raft-sim-mutants: SIM_FLAGS := -O1 -g -DRAFT_MUTANTS

SIM_OBJ := $(SIM_SRC:%.c=build/sim/%.o)
SIM_ASAN_OBJ := $(SIM_SRC:%.c=build/sim-asan/%.o)

# kmod/ with the deliberate mistakes.  Only what differs is written, and compiled anew.
MUTANTS := $(patsubst %,build/mutants/%,$(wildcard kmod/*.[ch] kmod/*/*.[ch]))
build/mutants/put: $(wildcard tests/mutants/* kmod/*.[ch] kmod/*/*.[ch])
	tests/mutants/mutants.py put build/mutants
	@touch $@
$(MUTANTS): build/mutants/put ;
SIM_MUTANTS_OBJ := $(patsubst %.c,build/sim-mutants/%.o,$(SIM_SRC:kmod/%=build/mutants/kmod/%) \
	tools/sim/mutant.c)
build/mutants/mutants.h: $(wildcard tests/mutants/*)
	@mkdir -p $(@D)
	tests/mutants/mutants.py table >$@
build/sim-mutants/tools/sim/mutant.o: build/mutants/mutants.h

build/raft-sim: $(SIM_OBJ)
build/raft-sim-asan: $(SIM_ASAN_OBJ)
build/raft-sim-mutants: $(SIM_MUTANTS_OBJ)
build/raft-sim build/raft-sim-asan build/raft-sim-mutants:
	$(SIM_CC) $(SIM_FLAGS) -o $@ $^ $(CORE_LIBS)

$(SIM_OBJ): build/sim/%.o: %.c $(SIM_HDR)
	@mkdir -p $(@D)
	$(SIM_CC) $(SIM_WARN) $(SIM_FLAGS) $(SIM_INC) -c -o $@ $<
$(SIM_ASAN_OBJ): build/sim-asan/%.o: %.c $(SIM_HDR)
	@mkdir -p $(@D)
	$(SIM_CC) $(SIM_WARN) $(SIM_FLAGS) $(SIM_INC) -c -o $@ $<
$(SIM_MUTANTS_OBJ): build/sim-mutants/%.o: %.c $(filter-out kmod/%,$(SIM_HDR)) $(filter %.h,$(MUTANTS))
	@mkdir -p $(@D)
	$(SIM_CC) $(SIM_WARN) $(SIM_FLAGS) $(SIM_INC:-Ikmod=-Ibuild/mutants/kmod) -Ibuild/mutants -c -o $@ $<

# With the core of the released version next to today's: released.c.  Calls from one file
# of a core to another stay in it, for it is linked by itself first.
build/released/core.o: tools/sim/released.sh
	tools/sim/released.sh core
build/released/today.o: $(filter build/sim/kmod/%,$(SIM_OBJ))
	@mkdir -p $(@D)
	ld -r -o $@ $^
build/released/shim.o: tools/sim/released.c build/released/core.o $(SIM_HDR)
	tools/sim/released.sh same
	$(SIM_CC) $(SIM_WARN) -O2 -g $(SIM_INC) -Ibuild/released/core -c -o $@ $<
build/raft-sim-released: $(filter-out build/sim/kmod/%,$(SIM_OBJ)) \
		$(addprefix build/released/,shim.o today.o core.o)
	$(SIM_CC) -g $$(tools/sim/released.sh wrap) -o $@ $^ $(CORE_LIBS)

.PHONY: sim-mutants
sim-mutants: build/raft-sim-mutants
	tools/sim/mutants.sh
