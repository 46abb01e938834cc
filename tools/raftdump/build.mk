# SPDX-License-Identifier: GPL-2.0
$(call program,raftdump,plain,$(sort $(wildcard tools/raftdump/*.c)) $(OFFLINE_SRC) \
	$(addprefix tools/lib/,backup_chain.c backup_choice.c backup_folder.c backup_format.c),-lsodium)
