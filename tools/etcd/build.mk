# SPDX-License-Identifier: GPL-2.0-or-later
etcd_floors = $(sort $(wildcard $(1:%=tools/etcd/%/*.c)))
# The store is pure: the same entries make the same state.
ETCD_STORE := $(call etcd_floors,store codec base)
ETCD_STORE_LIBS := -lsodium -lcrypto
# Tests replace module.c.
ETCD_SERVICES := $(filter-out %/module.c,$(call etcd_floors,api replica net)) $(BACKUP_SRC)
ETCD_DAEMON := $(sort $(wildcard tools/etcd/*.c)) $(call etcd_floors,history import remote) \
	$(ETCD_SERVICES) $(addprefix tools/lib/,backup_folder.c notify.c progress.c)

# llhttp, or http_parser on a system without it.
ifndef HTTP_PARSER
HTTP_PARSER := $(shell $(CC) -E -include llhttp.h -xc /dev/null >/dev/null 2>&1 && echo llhttp || \
	echo http_parser)
endif
$(B)/obj/%/tools/etcd/net/http.o: FILE_FLAGS := $(if $(filter llhttp,$(HTTP_PARSER)),-DHAVE_LLHTTP)
ETCD_LIBS := -pthread -lnghttp2 -lssl $(ETCD_STORE_LIBS) -l$(HTTP_PARSER)

$(call program,raft-etcd,plain,$(ETCD_STORE) $(ETCD_DAEMON) tools/etcd/replica/module.c $(IOC_SRC) \
	$(RAFTKO_DEVICE_SRC),$(ETCD_LIBS))
