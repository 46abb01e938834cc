// SPDX-License-Identifier: GPL-2.0
/*
 * args.c - arguments of ioctls: they are copied in and out, and permissions are checked.
 *
 * Owns the way between user space and the kernel.  A structure begins with its size, so
 * that it may grow (uapi/linux/raft.h).  Each byte is read once, and none is trusted.
 * Any process may enter, and may sleep.  Knows no ioctl.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/printk.h>
#include <linux/stddef.h>
#include <linux/string.h>
#include <linux/uaccess.h>
#include <linux/uidgid.h>
#include <linux/user_namespace.h>
#include <net/net_namespace.h>

#include "group/raft_group.h"
#include "net/raft_net.h"
#include "raft_dev.h"

/* The structure of version 5, which brought it: a smaller size was never valid. */
#define RAFT_KEY_V5	offsetofend(struct raft_ioc_key, key)

/**
 * raft_args_in() - copy a structure in
 * @dst: where to; its first field is its size as it was checked, whatever the
 *	user writes there meanwhile
 * @size: bytes of @dst
 * @min: bytes of the structure in the version that brought it: less was never valid
 * @arg: user pointer to a structure that begins with its size
 *
 * Return: 0; -EFAULT; -EINVAL: below @min; -E2BIG: has what this kernel does not
 * know.
 */
int raft_args_in(void *dst, size_t size, size_t min, void __user *arg)
{
	u32 usize;
	int err;

	if (get_user(usize, (u32 __user *)arg))
		return -EFAULT;
	if (usize < min)
		return -EINVAL;
	if (usize > PAGE_SIZE)
		return -E2BIG;
	err = copy_struct_from_user(dst, size, arg, usize);
	if (err)
		return err;
	*(u32 *)dst = usize;
	return 0;
}

/**
 * raft_args_out() - copy a structure out, as much of it as the user knows
 * @arg: user pointer
 * @src: the structure; its first field is the size that the user knows
 * @size: bytes of @src
 *
 * Return: 0, -EFAULT.
 */
int raft_args_out(void __user *arg, const void *src, size_t size)
{
	size_t usize = *(const u32 *)src;

	if (copy_to_user(arg, src, min(usize, size)))
		return -EFAULT;
	return 0;
}

/**
 * raft_args_tell() - raft_args_out() for what has happened already
 * @arg: user pointer
 * @src: the structure
 * @size: bytes of @src
 *
 * -EFAULT would say that nothing happened.  So a caller that has unmapped its structure
 * meanwhile is told nothing.
 */
void raft_args_tell(void __user *arg, const void *src, size_t size)
{
	if (raft_args_out(arg, src, size))
		pr_debug("nowhere to put an outcome\n");
}

/**
 * raft_args_refuse() - tell the operator what was wrong: -EINVAL says too little
 * @what: what was asked for
 * @why: what is wrong
 *
 * Return: -EINVAL.
 */
int raft_args_refuse(const char *what, const char *why)
{
	pr_info_ratelimited("%s refused: %s\n", what, why);
	return -EINVAL;
}

static int keys_copy(struct raft_ioc_key *key, u64 from, u32 n, u32 size)
{
	int err = 0;
	u32 i;

	for (i = 0; i < n && !err; i++, from += size)
		err = copy_struct_from_user(&key[i], sizeof(key[i]),
					    u64_to_user_ptr(from), size);
	return err;
}

/**
 * raft_args_keys() - copy the keys of a group in
 * @keys: they, for raft_keys_free(); NULL if there are none
 * @what: what was asked for
 * @from: user pointer to structs raft_ioc_key
 * @n: how many
 * @size: bytes of each
 *
 * Context: process, may sleep until the kernel has random numbers.
 * Return: 0; -EFAULT, -EINVAL, -E2BIG; and what raft_keys_new() says.
 */
int raft_args_keys(struct raft_keys **keys, const char *what, u64 from, u32 n,
		   u32 size)
{
	struct raft_ioc_key key[RAFT_KEYS_MAX];
	int err;

	*keys = NULL;
	if (!n)
		return 0;
	if (n > RAFT_KEYS_MAX)
		return raft_args_refuse(what, "n_keys: above 4");
	if (size < RAFT_KEY_V5)
		return raft_args_refuse(what, "key_size: too small");
	if (size > PAGE_SIZE)
		return -E2BIG;
	err = keys_copy(key, from, n, size);
	if (!err) {
		err = raft_keys_new(keys, key, n);
		if (err == -EINVAL)
			raft_args_refuse(what, "keys: all zero, twice, or an unknown flag");
	}
	memzero_explicit(key, sizeof(key));
	return err;
}

/**
 * raft_outcome_take() - copy arguments in, and clear what the last call left there
 * @oc: with all fields set
 * @min: see raft_args_in()
 *
 * Return: 0, or what raft_args_in() says.
 */
int raft_outcome_take(const struct raft_outcome *oc, size_t min)
{
	int err = raft_args_in(oc->ioc, oc->size, min, oc->arg);

	if (err)
		return err;
	memset(oc->outcome, 0, oc->ioc + oc->size - (void *)oc->outcome);
	raft_args_tell(oc->arg, oc->ioc, oc->size);
	return 0;
}

/**
 * raft_outcome_begin() - write what will be true if nothing can be written later
 * @oc: taken and checked; *@oc->outcome is RAFT_OUTCOME_UNKNOWN after this
 * @file: an open /dev/raft
 *
 * Return: the group that is to be asked; ERR_PTR(): -ENODEV, -EFAULT.
 */
struct raft_group *raft_outcome_begin(const struct raft_outcome *oc,
				      struct file *file)
{
	struct raft_group *g = raft_file_group(file);
	int err;

	if (IS_ERR(g))
		return g;
	*oc->outcome = RAFT_OUTCOME_UNKNOWN;
	err = raft_args_out(oc->arg, oc->ioc, oc->size);
	return err ? ERR_PTR(err) : g;
}

/**
 * raft_may_start() - may the caller start and stop groups here?
 * @net: network namespace
 *
 * The kernel does I/O on the log in its own name.  So the caller needs CAP_SYS_ADMIN in
 * the first user namespace, besides CAP_NET_ADMIN in that of @net.
 *
 * Return: true if so.
 */
bool raft_may_start(const struct net *net)
{
	return ns_capable(net->user_ns, CAP_NET_ADMIN) &&
	       capable(CAP_SYS_ADMIN);
}

/**
 * raft_may_admin() - may the caller change the members?
 * @file: an open /dev/raft
 *
 * An open file is a right to propose or read, and a process may pass it on.  To change the members
 * needs CAP_NET_ADMIN as well.  It is checked in the first user namespace, because the namespace
 * of the group may have ended.
 *
 * Return: 0, -EBADF: not opened for writing, -EPERM.
 */
int raft_may_admin(const struct file *file)
{
	if (!(file->f_mode & FMODE_WRITE))
		return -EBADF;
	return capable(CAP_NET_ADMIN) ? 0 : -EPERM;
}

/**
 * raft_may_apply() - may the caller speak for the state machine?
 * @g: the group, whose setting "state_gid" says so
 *
 * Return: 0, -EPERM.
 */
int raft_may_apply(const struct raft_group *g)
{
	u32 gid = READ_ONCE(g->settings.state_gid);

	/* Nobody is in the group of all ones. */
	if (!gid || in_group_p(make_kgid(&init_user_ns, gid)) ||
	    capable(CAP_NET_ADMIN))
		return 0;
	return -EPERM;
}
