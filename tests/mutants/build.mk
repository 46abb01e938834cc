# SPDX-License-Identifier: GPL-2.0
# A copy of kmod/ with the mutants, and the flavour that compiles against it.

MUTANT_FLAGS := -O1 -DRAFT_MUTANTS -Itools/lib/env -I$(B)/mutants/kmod -I$(B)/mutants
$(call flavour,mutant,$(CC) $(HOSTFLAGS) $(MUTANT_FLAGS))

# Like "program", with the mutated copy in place of each source from kmod/.
mutated = $(patsubst kmod/%,$(B)/mutants/kmod/%,$1)
mutant_program = $(call program,$1,$2,$(call mutated,$3),$4) \
	$(eval $(call objects,$2,$(call mutated,$3)): | $(B)/mutants/mutants.h)

# mutants.py writes only the files that differ, so only those are compiled again.
KMOD_FILES := $(wildcard kmod/*.[ch] kmod/*/*.[ch])
$(call mutated,$(KMOD_FILES)): $(B)/mutants/mutants.h ;
$(B)/mutants/mutants.h: $(wildcard tests/mutants/*.txt) tests/mutants/mutants.py $(KMOD_FILES)
	tests/mutants/mutants.py put $(@D)
	tests/mutants/mutants.py table >$@
