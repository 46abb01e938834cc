# SPDX-License-Identifier: GPL-2.0
# The store is pure: the same entries make the same state.
ETCD_STORE := $(addprefix tools/etcd/,apply.c index.c json.c key.c lease.c member.c memory.c \
	message.c parts.c proto.c range.c snapshot.c tree.c trigger.c txn.c validate.c watch.c)
ETCD_DAEMON := $(addprefix tools/etcd/,alarm.c api.c calls.c chores.c format.c kv.c lessor.c \
	lock.c query.c replica.c stream.c waiter.c watcher.c)

# The network and the operator's interfaces.  Tests replace module.c.
ETCD_DAEMON += $(addprefix tools/etcd/,client.c download.c event.c grpc.c health.c helper.c http.c \
	listener.c main.c maintenance.c metrics.c options.c password.c tls.c) $(BACKUP_SRC)

# llhttp, or http_parser on a system without it.
ifndef HTTP_PARSER
HTTP_PARSER := $(shell $(CC) -E -include llhttp.h -xc /dev/null >/dev/null 2>&1 && echo llhttp || \
	echo http_parser)
endif
$(B)/obj/%/tools/etcd/http.o: FILE_FLAGS := $(if $(filter llhttp,$(HTTP_PARSER)),-DHAVE_LLHTTP)
ETCD_LIBS := -pthread -lnghttp2 -lsodium -lssl -lcrypto -l$(HTTP_PARSER)

$(call program,raft-etcd,plain,$(ETCD_STORE) $(ETCD_DAEMON) tools/etcd/module.c $(IOC_SRC) \
	$(RAFTKO_DEVICE_SRC),$(ETCD_LIBS))
