# SPDX-License-Identifier: GPL-2.0
$(call program,raftdump,plain,$(sort $(wildcard tools/raftdump/*.c)) $(STORE_SRC) $(TEXT_SRC) \
	tools/lib/backup_format.c,-lsodium)
