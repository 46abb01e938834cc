# SPDX-License-Identifier: GPL-2.0
# The store is pure: the same entries make the same state.
ETCD_STORE := $(addprefix tools/etcd/,apply.c json.c key.c lease.c member.c memory.c message.c \
	proto.c range.c snapshot.c txn.c watch.c)
ETCD_DAEMON := $(addprefix tools/etcd/,alarm.c api.c calls.c chores.c client.c format.c grpc.c \
	http.c lock.c main.c password.c replica.c stream.c)
ETCD_LIBS := -pthread -lnghttp2 -lsodium

$(call program,raft-etcd,plain,$(ETCD_STORE) $(ETCD_DAEMON) $(RAFTKO_DEVICE_SRC) $(TEXT_SRC),\
	$(ETCD_LIBS))
