# SPDX-License-Identifier: GPL-2.0
# raft-etcd on a group in memory, and the unit test of its store.

ETCD_WRAP := -Wl,--wrap=main,--wrap=raftko_open,--wrap=raftko_process
$(call program,raft-etcd-solo,asan,$(ETCD_STORE) $(ETCD_DAEMON) tests/etcd/test_group.c \
	tests/etcd/test_module.c $(RAFTKO_SRC),$(ETCD_WRAP) $(ETCD_LIBS))
$(call program,unit/etcd_test,asan,tests/etcd/etcd_test.c $(ETCD_STORE),-lsodium)
$(call objects,asan,$(wildcard tests/etcd/*.c)): FILE_FLAGS := -Itools/etcd -Itests/unit
unit-tests: $(B)/unit/etcd_test
