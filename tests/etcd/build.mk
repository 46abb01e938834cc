# SPDX-License-Identifier: GPL-2.0
# raft-etcd with a log in memory, and the unit test of its store.

$(call program,raft-etcd-solo,asan,$(ETCD_STORE) $(ETCD_DAEMON) tests/etcd/solo_log.c \
	tools/lib/text.c,$(ETCD_LIBS))
$(call program,unit/etcd_test,asan,tests/etcd/etcd_test.c $(ETCD_STORE))
$(call objects,asan,$(wildcard tests/etcd/*.c)): FILE_FLAGS := -Itools/etcd -Itests/unit
unit-tests: $(B)/unit/etcd_test
