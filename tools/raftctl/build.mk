# SPDX-License-Identifier: GPL-2.0
$(call program,raftctl,plain,$(sort $(wildcard tools/raftctl/*.c tools/raftctl/*/*.c)) $(CONF_SRC) $(IOC_SRC) \
	$(BACKUP_SRC) $(OFFLINE_SRC) $(addprefix kmod/core/,client_session.c dedup.c image.c) \
	$(addprefix kmod/format/,frag.c key.c msg_type.c seal.c wire.c) $(CIPHER_SRC) \
	$(addprefix tools/lib/,backup_chain.c backup_choice.c backup_folder.c backup_sessions.c notify.c \
	page.c progress.c),-pthread -lsodium)
