# SPDX-License-Identifier: GPL-2.0
$(B)/module-probe: $(wildcard tests/module/probe*.[ch]) tools/lib/ioc.c tools/lib/ioc.h uapi/linux/raft.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -pthread -o $@ $(filter %.c,$^)

$(B)/module-large: tests/module/large.c tools/lib/ioc.c tools/lib/ioc.h uapi/linux/raft.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ tests/module/large.c tools/lib/ioc.c

$(B)/module-sniff: tests/module/sniff.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ $<

$(B)/module-stamp: tests/module/stamp.c tools/lib/crc32c.c $(CORE_HDR)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ $(filter %.c,$^)

$(B)/module-stranger: tests/module/stranger.c tools/lib/crc32c.c tools/lib/payload_plain.c $(CORE_SRC) $(CORE_HDR)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ $(filter %.c,$^) $(CORE_LIBS)

# Static: it also runs where only busybox is.
$(B)/badinput: $(wildcard tests/module/badinput*.[ch]) uapi/linux/raft.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -static -o $@ $(filter %.c,$^)

$(B)/history: tests/module/history.c tests/module/history_replica.c tests/module/history.h \
		tools/lib/ioc.c tools/lib/ioc_text.c tools/lib/ioc.h \
		$(LINCHECK_SRC) $(LINCHECK_HDR) tools/lib/util.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -pthread -o $@ $(filter %.c,$^)

# As a user compiles it: with nothing but the header.
$(B)/example-total: examples/total.c uapi/linux/raft.h
	@mkdir -p $(@D)
	$(CC) -Wall -Wextra -Werror -Iuapi -O2 -o $@ $<

$(B)/module-outsider: tests/module/outsider.c tools/lib/crc32c.c tools/lib/payload_plain.c $(CORE_SRC) $(CORE_HDR)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ $(filter %.c,$^) $(CORE_LIBS)

$(B)/module-ticker: tests/module/ticker.c
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror $(CPPFLAGS) -O2 -o $@ $<
