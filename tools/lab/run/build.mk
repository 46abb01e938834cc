# SPDX-License-Identifier: GPL-2.0
# The scenario runner of `tools/lab/lab run`.  It runs in the guest.
tools: $(B)/raft-lab-run
$(call program,raft-lab-run,plain,$(wildcard tools/lab/run/*.c) $(SCENARIO_SRC) tools/lib/ioc.c \
	kmod/format/msg_type.c,-pthread)
