// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * state.c - the daemon's shared state, and its copy of the group's status.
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

/*
 * Notes that this node may apply the lease renewals now in its log later than the leader did. Its
 * deadlines for those leases may then be too late, which seconds_left() corrects.
 */
void leases_doubt(void)
{
	replica_refresh_status();
	etcd.doubtful_index = etcd.log.last;
}
