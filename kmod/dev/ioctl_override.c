// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_override.c - RAFT_IOC_OVERRIDE: validate address overrides and the file that stores them.
 */
#include <linux/capability.h>
#include <linux/file.h>
#include <linux/string.h>

#include "group/raft_group.h"
#include "lib/address.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"

static const char *why_invalid(const struct raft_group *g, const struct raft_ioc_override *ioc)
{
	const struct raft_ioc_member *m;
	const char *why;

	if (ioc->flags)
		return "flags: not 0";
	if (ioc->n_members > RAFT_NODES_MAX)
		return "n_members: above 16";
	for (m = ioc->members; m < ioc->members + ioc->n_members; m++) {
		why = m->flags ? "members.flags: not 0" : raft_address_check(m);
		if (why)
			return why;
		if (m->id == g->params.ioc.node_id && m->port != g->params.listen.port)
			return "port: this node needs a restart to change its own";
	}
	if (memchr_inv(m, 0, (RAFT_NODES_MAX - ioc->n_members) * sizeof(*m)))
		return "members: an unused one is not 0";
	return NULL;
}

/* As with the log, the kernel writes the file with its own credentials. */
int raft_ioctl_override_check(const void *ioc)
{
	return capable(CAP_SYS_ADMIN) ? 0 : -EPERM;
}

long raft_ioctl_override(const struct raft_call *call)
{
	struct raft_ioc_override *ioc = call->ioc;
	const char *why = why_invalid(call->g, ioc);
	struct file *store;
	int err;

	if (why)
		return raft_args_refuse("override", why);
	store = fget(ioc->fd);
	if (!store)
		return -EBADF;
	if (raft_slot_file_unfit(store))
		err = raft_args_refuse("override", "fd: not opened like a snapshot file");
	else
		err = raft_override_file_update(call->g, store, ioc);
	fput(store);
	return err;
}
