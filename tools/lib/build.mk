# SPDX-License-Identifier: GPL-2.0
# How every program is compiled and linked, and the sources that several programs share.

# A flavour is a compiler command.  All programs of a flavour share its objects.
#   $(call flavour,NAME,COMMAND)
#   $(call program,FILE in build/,FLAVOUR,SOURCES or objects,LIBRARIES)
flavour = $(eval $(flavour_rules))
program = $(eval $(program_rules))
objects = $(patsubst %.c,$(B)/obj/$1/%.o,$2)

define flavour_rules
COMPILER_$1 := $2
$(B)/obj/$1/%.o: %.c
	@mkdir -p $$(@D)
	$$(COMPILER_$1) $$(HOSTFLAGS_EXTRA) $$(INCLUDES) $$(CPPFLAGS) $$(CFLAGS) $$(FILE_FLAGS) \
		-MMD -MP -c -o $$@ $$<
$(call objects,$1,tools/lib/page.c): tools/lib/page.html
$(call objects,$1,$(VERSIONED_SRC)): $(B)/version
$(call objects,$1,$(VERSIONED_SRC)): FILE_FLAGS := -DRAFT_VERSION='"$(VERSION)"'
endef

define program_rules
$(B)/$1: $(call objects,$2,$3 $(if $(filter -lsodium,$4),tools/lib/sodium_init.c))
	@mkdir -p $$(@D)
	$$(COMPILER_$2) $$(CFLAGS) $$(LDFLAGS) -o $$@ $$(filter %.o,$$^) $4
endef

-include $(shell find $(B)/obj -name '*.d' 2>/dev/null)

# Only these files are compiled again after each commit.
VERSIONED_SRC := tools/raftctl/group/version.c tools/raftdump/raftdump.c tools/etcd/main.c
ifneq ($(VERSION),$(file <$(B)/version))
$(B)/version: FORCE
endif
$(B)/version:
	@mkdir -p $(@D)
	@echo '$(VERSION)' >$@

$(call flavour,plain,$(CC) $(HOSTFLAGS) -O2)

TEXT_SRC := tools/lib/text.c tools/lib/text_file.c tools/lib/json.c
CONF_SRC := $(addprefix tools/lib/,conf.c conf_edit.c conf_file.c conf_set.c) $(TEXT_SRC)
IOC_SRC := tools/lib/ioc.c tools/lib/ioc_text.c $(TEXT_SRC)
# Needs -lsodium.
BACKUP_SRC := $(addprefix tools/lib/,backup.c backup_format.c ioc.c spool.c) $(TEXT_SRC)

# The pure parts of the module also run in user space.
DISK_SRC := $(sort $(wildcard kmod/format/disk*.c)) tools/lib/env/crc32c.c
STORE_SRC := $(DISK_SRC) kmod/format/members.c kmod/format/snapshot_head.c
OFFLINE_SRC := tools/lib/offline.c $(STORE_SRC) $(TEXT_SRC)
# SEAL_SRC needs a cipher, and CIPHER_SRC needs -lsodium.
SEAL_SRC := $(addprefix kmod/format/,key.c replay_window.c seal.c)
CIPHER_SRC := tools/lib/env/cipher.c
CORE_SRC := $(filter-out $(SEAL_SRC),$(sort $(wildcard kmod/core/*.c kmod/transport/*.c kmod/format/*.c))) \
	tools/lib/env/crc32c.c
# The core with payloads that are plain bytes.
PLAIN_CORE_SRC := $(CORE_SRC) tools/lib/env/payload_plain.c
