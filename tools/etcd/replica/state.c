// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * state.c - the daemon's shared state, and its copy of the group's status and members.
 */
#include <err.h>

#include "replica.h"

struct daemon etcd = { .quota = INT64_MAX };

/* Ends the daemon if a call of the library has failed.  The service manager restarts it. */
int replica_check(int result)
{
	if (result < 0)
		errx(1, "%s", raftko_why(etcd.replica));
	return result;
}

void replica_refresh_status(void)
{
	etcd.log.size = sizeof(etcd.log);
	replica_check(raftko_status(etcd.replica, &etcd.log));
}

/* Each daemon holds the whole store, so the smallest --memory of the current members counts. */
static void quota_update(void)
{
	etcd.quota = etcd.self.memory;
	etcd.smallest_member = etcd.self.id;
	for (int i = 0; i < etcd.n_members; i++) {
		const struct member *m = member_find(&etcd.store, etcd.members[i].id);

		if (!m || m->id == etcd.self.id || etcd.members[i].flags & RAFTKO_WITNESS)
			continue;
		if (m->memory < etcd.quota ||
		    (m->memory == etcd.quota && m->id < etcd.smallest_member)) {
			etcd.quota = m->memory;
			etcd.smallest_member = m->id;
		}
	}
}

void replica_refresh_members(void)
{
	int n = raftko_members(etcd.replica, etcd.members, RAFTKO_MEMBERS_MAX);

	etcd.n_members = replica_check(n);
	quota_update();
}

/* The deadlines of all renewals that this node has received so far may be too late. */
void leases_doubt(void)
{
	replica_refresh_status();
	etcd.doubtful_index = etcd.log.last;
}
