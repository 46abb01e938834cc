# SPDX-License-Identifier: GPL-2.0
# libFuzzer targets for the decoders and parsers: build/fuzz/NAME_fuzz.

$(call flavour,fuzz,clang $(HOSTFLAGS) $(SANITIZE) -fsanitize=fuzzer -Itools/etcd)
fuzzer = $(call program,fuzz/$1_fuzz,fuzz,tests/fuzz/$1_fuzz.c $2,$3) $(eval fuzzers: $(B)/fuzz/$1_fuzz)
.PHONY: fuzzers

$(call fuzzer,conf,$(CONF_SRC))
$(call fuzzer,disk,$(DISK_SRC))
$(call fuzzer,slot,$(PLAIN_CORE_SRC))
$(call fuzzer,wire,$(filter-out kmod/core/%,$(PLAIN_CORE_SRC)))
$(call fuzzer,etcd,$(ETCD_STORE),$(ETCD_STORE_LIBS))
$(call fuzzer,backup,$(ETCD_STORE) tools/etcd/history/contents.c tools/lib/backup_format.c $(TEXT_SRC) \
	$(RAFTKO_DEVICE_SRC),$(ETCD_STORE_LIBS) -pthread)
# The daemon without its event loop.
$(call fuzzer,grpc,$(ETCD_STORE) $(ETCD_SERVICES) tests/etcd/test_module.c $(RAFTKO_SRC),$(ETCD_LIBS))
