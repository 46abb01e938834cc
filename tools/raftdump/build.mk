# SPDX-License-Identifier: GPL-2.0
$(call program,raftdump,plain,$(sort $(wildcard tools/raftdump/*.c)) $(OFFLINE_SRC) \
	tools/lib/backup_chain.c tools/lib/backup_folder.c tools/lib/backup_format.c,-lsodium)
