# SPDX-License-Identifier: GPL-2.0
# raft-etcd with a log in memory, and the tests of its store.  ETCD_* are of tools/etcd.

$(B)/raft-etcd-solo: $(ETCD_STORE) $(ETCD_DAEMON) tests/etcd/solo_log.c tools/lib/util.c $(ETCD_HDR)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -Itools/etcd $(SAN) -o $@ $(filter %.c,$^) $(ETCD_LIBS)

unit-tests: $(B)/unit/etcd_test
$(B)/unit/etcd_test: tests/etcd/etcd_test.c $(ETCD_STORE) $(ETCD_HDR) tests/unit/tap.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -Itests/unit -Itools/etcd $(SAN) -o $@ $(filter %.c,$^)

FUZZERS += $(B)/fuzz/etcd_fuzz
$(B)/fuzz/etcd_fuzz: tools/fuzz/etcd_fuzz.c $(ETCD_STORE) $(ETCD_HDR)
	@mkdir -p $(@D)
	clang $(HOSTFLAGS) -Werror $(CPPFLAGS) -Itools/etcd -O1 -fsanitize=fuzzer,address,undefined \
		-fno-sanitize-recover=all -o $@ $(filter %.c,$^)

# The daemon without its sockets and its loop.
FUZZERS += $(B)/fuzz/grpc_fuzz
$(B)/fuzz/grpc_fuzz: tools/fuzz/grpc_fuzz.c $(ETCD_STORE) $(filter-out %/client.c %/main.c,$(ETCD_DAEMON)) \
		tests/etcd/solo_log.c $(ETCD_HDR)
	@mkdir -p $(@D)
	clang $(HOSTFLAGS) -Werror $(CPPFLAGS) -Itools/etcd -O1 -fsanitize=fuzzer,address,undefined \
		-fno-sanitize-recover=all -o $@ $(filter %.c,$^) $(ETCD_LIBS)
