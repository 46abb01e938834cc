# SPDX-License-Identifier: GPL-2.0
# Unit tests of libraftko, and the examples, which are compiled as a user would.

$(call program,unit/raftko_test,asan,$(wildcard tests/library/*.c) $(RAFTKO_SRC),-pthread)
unit-tests libc-unit-tests: $(B)/unit/raftko_test

$(B)/example-%: examples/%.c uapi/linux/raft.h $(B)/libraftko.so
	$(CC) -Wall -Wextra -Werror -Iuapi -Itools/libraftko -O2 -o $@ $< \
		-L$(B) -Wl,--as-needed,-rpath,'$$ORIGIN' -lraftko
guest-programs: $(addprefix $(B)/example-,total total_ioctl tickets client propose)
