// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_override.c - RAFT_IOC_OVERRIDE: validate address overrides and the file that stores them.
 */
#include <linux/capability.h>
#include <linux/err.h>
#include <linux/file.h>
#include <linux/string.h>

#include "group/raft_group.h"
#include "lib/address.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"

#define RAFT_OVERRIDE_V7	offsetofend(struct raft_ioc_override, members)

static const char *override_check(const struct raft_group *g, const struct raft_ioc_override *ioc)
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

long raft_ioctl_override(struct file *file, void __user *arg)
{
	struct raft_ioc_override ioc;
	struct raft_group *g;
	struct file *store;
	const char *why;
	int err;

	err = raft_may_admin(file) ?: raft_args_in(&ioc, sizeof(ioc), RAFT_OVERRIDE_V7, arg);
	if (err)
		return err;
	/* As with the log, the kernel writes this file with its own credentials. */
	if (!capable(CAP_SYS_ADMIN))
		return -EPERM;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	why = override_check(g, &ioc);
	if (why)
		return raft_args_refuse("override", why);
	store = fget(ioc.fd);
	if (!store)
		return -EBADF;
	if (raft_slot_file_unfit(store))
		err = raft_args_refuse("override", "fd: not opened like a snapshot file");
	else
		err = raft_override_file_update(g, store, &ioc);
	fput(store);
	return err;
}
