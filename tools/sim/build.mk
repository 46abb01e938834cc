# SPDX-License-Identifier: GPL-2.0
# The simulator, in four builds.  tests/released/build.mk adds those with a released core.
#   raft-sim          optimised, for random runs
#   raft-sim-asan     with ASan and UBSan, for scenarios
#   raft-sim-coverage with gcov counters, for make coverage
#   raft-sim-mutants  with the mutants of tests/mutants

SCENARIO_SRC := $(sort $(wildcard tools/sim/scenario/*.c))
SIM_SRC := tools/sim/main.c $(sort $(wildcard tools/sim/*/*.c)) \
	tools/lib/page.c $(CORE_SRC) $(SEAL_SRC) $(LINCHECK_SRC)

# The checker only observes: see state/state.h.
$(call objects,plain,$(wildcard tools/sim/check/*.c)): FILE_FLAGS := -DOBSERVED=const \
	-Werror=discarded-qualifiers -Werror=cast-qual

$(call program,raft-sim,plain,$(SIM_SRC))
$(call program,raft-sim-asan,asan,$(SIM_SRC))
$(call program,raft-sim-coverage,coverage,$(SIM_SRC))
$(call mutant_program,raft-sim-mutants,mutant,$(SIM_SRC) tools/sim/mutant.c)

.PHONY: sim sim-mutants
sim: $(B)/raft-sim
	@ln -sf ../../$(B)/raft-sim tools/sim/raft-sim
sim-mutants: $(B)/raft-sim-mutants
	tools/sim/mutants.sh
