# SPDX-License-Identifier: GPL-2.0
# For tests of the tools on the host, without the module.
$(B)/standin.so: tests/tools/standin.c uapi/linux/raft.h
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) -Werror -O2 -fPIC -shared -o $@ $< -ldl

tools: $(B)/raftmklog
$(call program,raftmklog,plain,tests/tools/raftmklog.c $(STORE_SRC) $(TEXT_SRC))
$(call program,file-nic,plain,tests/tools/file_nic.c)
