# SPDX-License-Identifier: GPL-2.0
# disk.c with the disk format of the released version, which tools/sim/released.sh fetches,
# and with today's.
RELEASED_DISK := $(addprefix $(B)/released/disk-,released today)

$(B)/released/disk-released: FROM := $(B)/released/tree/
$(B)/released/disk-released: FORMAT := core
$(B)/released/disk-today: FORMAT := format
$(RELEASED_DISK): tests/released/disk.c $(B)/released/core.o $(CORE_HDR) \
		$(DISK_SRC) $(wildcard kmod/tests/disk_*.h)
	$(CC) $(HOSTFLAGS) -Wno-unused-function -DRELEASED=$(if $(FROM),1,0) \
		$(addprefix -I$(FROM),tools/lib/env tools/lib kmod/$(FORMAT) kmod) -o $@ $< \
		$(FROM)kmod/$(FORMAT)/disk*.c $(FROM)tools/lib/$(if $(FROM),,env/)crc32c.c

# Programs of the released version: its raftctl, and history.c as if written for it.
RELEASED_TREE := $(B)/released/tree

.PHONY: released-tools released-tests
released-tools: $(addprefix $(RELEASED_TREE)/build/,raftctl history)
$(RELEASED_TREE)/build/raftctl: $(B)/released/core.o
	$(MAKE) -s -C $(RELEASED_TREE) VERSION=released build/raftctl
$(RELEASED_TREE)/build/history: $(wildcard tests/module/progs/history*.[ch]) $(LINCHECK_SRC) $(LINCHECK_HDR) \
		$(B)/released/core.o
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(addprefix -I$(RELEASED_TREE)/,tools/lib uapi) -O2 -pthread -o $@ \
		$(filter %.c,$^) $(addprefix $(RELEASED_TREE)/tools/lib/,ioc.c util.c)

# What its tests of the module need.
released-tests: $(B)/released/core.o
	$(MAKE) -s -C $(RELEASED_TREE) VERSION=released $(addprefix build/,raftctl raftdump raftmklog raft-bench \
		badinput $(addprefix module-,probe large sniff stamp))

# The simulator with the released core next to today's.  Each core is linked by itself first, so
# that calls between its files are not wrapped.
$(B)/released/core.o: tools/sim/released.sh
	tools/sim/released.sh core
$(B)/released/today.o: $(call objects,plain,$(filter kmod/%,$(SIM_SRC)))
	@mkdir -p $(@D)
	ld -r -o $@ $^
$(B)/released/shim.o: tools/sim/released.c $(B)/released/core.o $(B)/released/today.o
	tools/sim/released.sh same
	$(COMPILER_plain) -Wno-missing-prototypes $(CPPFLAGS) -I$(B)/released/core -c -o $@ $<
$(call program,raft-sim-released,plain,$(filter-out kmod/%,$(SIM_SRC)) \
	$(addprefix $(B)/released/,shim.o today.o core.o),`tools/sim/released.sh wrap` -lsodium)
