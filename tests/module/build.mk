# SPDX-License-Identifier: GPL-2.0
# The programs that the module's tests run in a guest.

# $(call guest_program,NAME,PATTERN in progs/,OTHER SOURCES,LIBRARIES)
guest_program = $(call program,$1,plain,$(wildcard tests/module/progs/$2) $3,$4) \
	$(eval guest-programs: $(B)/$1)
.PHONY: guest-programs
guest-programs: tools

$(call guest_program,module-probe,probe*.c,tools/lib/ioc.c,-pthread)
$(call guest_program,module-large,large.c,tools/lib/ioc.c)
$(call guest_program,module-backup,backup.c,$(BACKUP_SRC),-lsodium)
$(call guest_program,module-machine,machine.c)
$(call guest_program,module-seen,seen.c,$(RAFTKO_DEVICE_SRC),-pthread)
$(call guest_program,module-uring,uring.c,,-luring)
$(call guest_program,module-disk-writer,disk_writer.c,,-luring)
$(call guest_program,module-crowd,crowd.c,,-pthread)
$(call guest_program,module-readers,readers.c,,-pthread)
$(call guest_program,module-rivals,rivals.c,,-luring -pthread)
$(call guest_program,module-stress,stress*.c,,-luring -pthread)
$(call guest_program,module-decrypt,decrypt.c,,-lsodium -lcrypto)
$(call guest_program,module-sniff,sniff.c)
$(call guest_program,module-ticker,ticker.c)
$(call guest_program,runbook-web,none,tests/runbooks/web.c)
$(call guest_program,module-asker,asker.c)
$(call guest_program,module-stamp,stamp.c,tools/lib/env/crc32c.c)
$(call guest_program,module-stranger,stranger.c,$(PLAIN_CORE_SRC))
$(call guest_program,module-outsider,outsider.c,$(PLAIN_CORE_SRC) $(SEAL_SRC) $(CIPHER_SRC),-lsodium)
$(call guest_program,history,history*.c,$(RAFTKO_DEVICE_SRC) $(TEXT_SRC) $(LINCHECK_SRC),-pthread)
$(call guest_program,module-kill.so,kill.c,,-shared)
$(call guest_program,module-misread.so,misread.c,,-shared)
$(call guest_program,module-pause-children.so,pause_children.c,,-shared)
$(call objects,plain,$(patsubst %,tests/module/progs/%.c,kill misread pause_children)): FILE_FLAGS := -fPIC
# Static, so that it also runs in a guest that has only busybox.
$(call guest_program,badinput,badinput*.c,,-static)
