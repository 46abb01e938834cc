# SPDX-License-Identifier: GPL-2.0
# raftdump, raftmklog (for tests), and the fuzzer of recovery. The format is
# kmod/format/disk.c, that of configurations kmod/format/members.c, unchanged.

RAFTDUMP_COMMON := $(DISK_SRC) kmod/format/members.c tools/lib/crc32c.c tools/lib/util.c tools/lib/json.c
RAFTDUMP_HDR := $(CORE_HDR) $(wildcard tools/lib/*.h)

TOOLS += $(B)/raftdump $(B)/raftmklog
FUZZERS += $(B)/fuzz/disk_fuzz

$(B)/raftdump: tools/raftdump/snapshot.c tools/raftdump/raftdump.h kmod/format/snapshot_head.c kmod/format/snapshot_head.h
$(B)/raftdump $(B)/raftmklog: $(B)/%: tools/raftdump/%.c $(RAFTDUMP_COMMON) $(RAFTDUMP_HDR)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) $(HOSTFLAGS_EXTRA) $(CPPFLAGS) -O2 $(LDFLAGS) -o $@ $(filter %.c,$^)

$(B)/fuzz/disk_fuzz: tools/fuzz/disk_fuzz.c $(DISK_SRC) tools/lib/crc32c.c \
		kmod/tests/disk_cases.h kmod/tests/disk_ring_cases.h $(RAFTDUMP_HDR)
	@mkdir -p $(@D)
	clang $(HOSTFLAGS) -Werror -Wno-c2x-extensions $(CPPFLAGS) -O1 \
		-fsanitize=fuzzer,address,undefined \
		-fno-sanitize-recover=all -o $@ $(filter %.c,$^)
