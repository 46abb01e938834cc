# SPDX-License-Identifier: GPL-2.0
# raftctl and the library that it shares with others: the parser of raft.conf(5) and
# the device as C functions.  RAFTLIB_OBJS may be linked by any tool.

CONF_SRC := $(addprefix tools/lib/,conf.c conf_file.c conf_set.c util.c)
RAFTLIB_SRC := $(addprefix tools/lib/,conf.c conf_file.c conf_set.c ioc.c ioc_text.c json.c \
	logfile.c page.c util.c)
RAFTLIB_OBJS := $(RAFTLIB_SRC:%.c=$(B)/obj/%.o)
KEY_SRC := tools/lib/key.c tools/lib/key_file.c kmod/format/key.c
RAFTCTL_SRC := $(sort $(wildcard tools/raftctl/*.c)) $(KEY_SRC)
RAFTCTL_OBJS := $(RAFTCTL_SRC:%.c=$(B)/obj/%.o)

# The format of logs and of configurations is the core's.
SURVIVOR_SRC := tools/lib/survivor.c tools/lib/survivor_snapshot.c tools/lib/crc32c.c \
	$(DISK_SRC) kmod/format/members.c kmod/format/snapshot_head.c
SURVIVOR_OBJS := $(SURVIVOR_SRC:%.c=$(B)/obj/%.o)

TOOLS += $(B)/raftctl
$(B)/obj/tools/lib/page.o: tools/lib/page.html
FUZZERS += $(B)/fuzz/conf_fuzz

$(RAFTLIB_OBJS) $(RAFTCTL_OBJS) $(SURVIVOR_OBJS): $(B)/obj/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) $(HOSTFLAGS_EXTRA) $(CPPFLAGS) -O2 -MMD -MP -c -o $@ $<

$(B)/raftctl: $(RAFTCTL_OBJS) $(RAFTLIB_OBJS) $(SURVIVOR_OBJS)
	$(CC) $(HOSTFLAGS) $(LDFLAGS) -o $@ $^ -lpthread $(CORE_LIBS)

# Without the core, unlike the other unit tests.
$(addprefix $(B)/unit/,conf_test settings_test): $(CONF_SRC)
$(B)/unit/util_test: tools/lib/json.c tools/lib/util.c
$(B)/unit/logfile_test: tools/lib/logfile.c
$(B)/unit/key_test: $(KEY_SRC)
$(B)/unit/key_test: LDLIBS := $(CORE_LIBS)
$(addprefix $(B)/unit/,conf_test settings_test util_test logfile_test key_test): \
		$(B)/unit/%: tests/unit/%.c $(wildcard tools/lib/*.h) uapi/linux/raft.h \
		kmod/lib/settings_table.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) $(SAN) -o $@ $(filter %.c,$^) $(LDLIBS)

# On logs that raftmklog makes, and with raftctl as it is.
$(B)/unit/survivor_test: tests/unit/survivor_test.c $(SURVIVOR_SRC) tools/lib/logfile.c \
		tools/lib/util.c $(wildcard tools/lib/*.h) $(CORE_HDR) \
		$(B)/raftmklog $(B)/raftctl $(B)/raftdump
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) $(SAN) -o $@ \
		$(filter %.c,$^)

$(B)/fuzz/conf_fuzz: tools/fuzz/conf_fuzz.c $(CONF_SRC) \
		$(wildcard tools/lib/*.h) uapi/linux/raft.h kmod/lib/settings_table.h
	@mkdir -p $(@D)
	clang $(HOSTFLAGS) -Werror $(CPPFLAGS) -O1 -fsanitize=fuzzer,address,undefined \
		-fno-sanitize-recover=all -o $@ $(filter %.c,$^)

-include $(RAFTLIB_OBJS:.o=.d) $(RAFTCTL_OBJS:.o=.d) $(SURVIVOR_OBJS:.o=.d)
