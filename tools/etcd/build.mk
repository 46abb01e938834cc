# SPDX-License-Identifier: GPL-2.0
# raft-etcd: etcd's API for a group of raft.ko.  HTTP/2 is libnghttp2's.
# The store is what is pure: the same entries make the same state.

ETCD_STORE := $(addprefix tools/etcd/,apply.c json.c key.c lease.c member.c memory.c message.c \
	proto.c range.c snapshot.c txn.c watch.c)
ETCD_DAEMON := $(addprefix tools/etcd/,api.c calls.c chores.c client.c grpc.c http.c lock.c \
	main.c password.c stream.c)
ETCD_LIBS := -lnghttp2 -lsodium
ETCD_HDR := $(wildcard tools/etcd/*.h tools/lib/*.h) uapi/linux/raft.h

TOOLS += $(B)/raft-etcd

.SECONDEXPANSION:
$(B)/raft-etcd: $(ETCD_STORE) $(ETCD_DAEMON) tools/etcd/log.c $(ETCD_HDR) $$(RAFTLIB_OBJS)
	@mkdir -p $(@D)
	$(CC) $(HOSTFLAGS) $(HOSTFLAGS_EXTRA) $(CPPFLAGS) -O2 $(LDFLAGS) -pthread -o $@ $(filter %.c %.o,$^) \
		$(ETCD_LIBS)

# Not a part of "make install": not every group has keys.
.PHONY: etcd-install
etcd-install: $(B)/raft-etcd
	install -D -m 755 $(B)/raft-etcd $(DESTDIR)$(SBINDIR)/raft-etcd
	install -D -m 644 tools/etcd/raft-etcd.8 $(DESTDIR)$(MANDIR)/man8/raft-etcd.8
	install -d $(DESTDIR)$(PREFIX)/lib/systemd/system
	sed "s|@SBINDIR@|$(SBINDIR)|g" tools/etcd/raft-etcd@.service \
		>$(DESTDIR)$(PREFIX)/lib/systemd/system/raft-etcd@.service
