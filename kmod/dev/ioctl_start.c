// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_start.c - RAFT_IOC_START: copy in and validate the parameters of a group.
 *
 * The parameters include the members, the local address, the keys and the files.  lib/settings.c
 * validates the field values.  This file does the checks that depend on the environment: user
 * memory, the caller's files, and the addresses in the network namespace.
 *
 * Runs in process context and may sleep.  A refused call leaves nothing behind.
 */
#include <linux/err.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/net.h>
#include <linux/nsproxy.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/stddef.h>
#include <linux/string.h>
#include <linux/uaccess.h>
#include <net/net_namespace.h>

#include "compat.h"
#include "group/raft_group.h"
#include "lib/settings.h"
#include "net/raft_net.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

/* Minimum valid size: the size in API version 1. */
#define RAFT_MEMBER_V1	offsetofend(struct raft_ioc_member, addr)

static int start_refuse(const char *why)
{
	return raft_args_refuse("start", why);
}

static int start_copy_members(struct raft_group_params *p)
{
	const struct raft_ioc_start *ioc = &p->ioc;
	u64 from = ioc->members;
	int err;
	u32 i;

	if (!ioc->n_members)
		return 0;
	if (ioc->member_size < RAFT_MEMBER_V1)
		return start_refuse("member_size: too small");
	if (ioc->member_size > PAGE_SIZE)
		return -E2BIG;
	for (i = 0; i < ioc->n_members; i++, from += ioc->member_size) {
		err = copy_struct_from_user(&p->members[i],
					    sizeof(p->members[i]),
					    u64_to_user_ptr(from),
					    ioc->member_size);
		if (err)
			return err;
	}
	return 0;
}

/* Plaintext must be chosen: a forgotten key would open the group to the network. */
static int start_get_keys(struct raft_group_params *p)
{
	const struct raft_ioc_start *ioc = &p->ioc;

	if (ioc->n_keys)
		return raft_args_keys(&p->keys, "start", ioc->keys, ioc->n_keys, ioc->key_size);
	start_refuse("n_keys: 0. Pass the group's key, or a key with RAFT_KEY_NONE for plaintext");
	return -ENOKEY;
}

static int start_get_log(struct raft_group_params *p)
{
	const char *why;

	p->log = fget(p->ioc.log_fd);
	if (!p->log)
		return -EBADF;
	why = raft_wal_unfit(p->log);
	return why ? start_refuse(why) : 0;
}

static void start_put_files(struct raft_group_params *p)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(p->snapshot); i++)
		if (p->snapshot[i])
			fput(p->snapshot[i]);
	if (p->log)
		fput(p->log);
}

/* Get the snapshot files.  The caller must call start_put_files() even after an error. */
static int start_get_snapshots(struct raft_group_params *p)
{
	const char *why;
	int i;

	if (!(p->ioc.flags & RAFT_START_SNAPSHOTS))
		return 0;
	for (i = 0; i < ARRAY_SIZE(p->snapshot); i++) {
		p->snapshot[i] = fget(p->ioc.snapshot_fd[i]);
		if (!p->snapshot[i])
			return -EBADF;
		why = raft_slot_file_unfit(p->snapshot[i]);
		if (why)
			return start_refuse(why);
	}
	return 0;
}

/*
 * Check that the address of @m is local to @net, by binding a temporary socket to it.  The
 * endpoint's own sockets bind to the wildcard address, and would not notice.  Returns 0,
 * -EADDRNOTAVAIL, -EAFNOSUPPORT, or another socket error.
 */
static int try_address(struct net *net, const struct raft_ioc_member *m)
{
	struct sockaddr_in6 in6 = {
		.sin6_family = AF_INET6,
		.sin6_scope_id = m->scope_id,
	};
	struct sockaddr_in in = { .sin_family = AF_INET };
	struct socket *sock;
	int err;

	err = sock_create_kern(net, m->family, SOCK_DGRAM, IPPROTO_UDP, &sock);
	if (err)
		return err;
	if (m->family == AF_INET) {
		memcpy(&in.sin_addr, m->addr, sizeof(in.sin_addr));
		err = raft_kernel_bind(sock, &in, sizeof(in));
	} else {
		memcpy(&in6.sin6_addr, m->addr, sizeof(in6.sin6_addr));
		err = raft_kernel_bind(sock, &in6, sizeof(in6));
	}
	sock_release(sock);
	/* Here -ENODEV means "no such interface", but our API uses it for "no such group". */
	return err == -ENODEV ? -EADDRNOTAVAIL : err;
}

/*
 * Load the IPv6 module now, by creating a socket in the calling process.  Loading it later, when a
 * worker opens a socket for a new member, could deadlock: namespace cleanup waits for the worker,
 * the worker for the module, and the module for namespace cleanup.
 */
static void start_load_ipv6(struct net *net)
{
	const struct raft_ioc_member any = { .family = AF_INET6 };

	/* Ignore errors: without IPv6, only members with IPv6 addresses are unreachable. */
	try_address(net, &any);
}

/* Copy in and validate all parameters.  The caller must release files and keys, even on error. */
static int start_prepare(struct net *net, struct raft_group_params *p)
{
	const char *why;
	int err;

	why = raft_settings_check_start(&p->ioc);
	if (why)
		return start_refuse(why);
	err = start_copy_members(p);
	if (err)
		return err;
	why = raft_settings_check_members(p);
	if (why)
		return start_refuse(why);
	err = try_address(net, &p->listen);
	if (err)
		return err;
	err = start_get_keys(p);
	if (err)
		return err;
	err = start_get_log(p);
	return err ?: start_get_snapshots(p);
}

/* Sleeps until the log is recovered. */
long raft_ioctl_start(const struct raft_call *call)
{
	struct raft_group_params *p = kzalloc(sizeof(*p), GFP_KERNEL);
	struct net *net = current->nsproxy->net_ns;
	int err;

	if (!p)
		return -ENOMEM;
	memcpy(&p->ioc, call->ioc, sizeof(p->ioc));
	err = start_prepare(net, p);
	if (!err) {
		start_load_ipv6(net);
		err = raft_netns_start(net, p);
	}
	/* A started group holds its own references to the files. */
	start_put_files(p);
	raft_keys_free(p->keys);
	kfree(p);
	return err;
}
