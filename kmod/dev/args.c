// SPDX-License-Identifier: GPL-2.0
/*
 * args.c - copying ioctl arguments from and to user space, and checking permissions.
 *
 * Each structure begins with its size, so that later versions can extend it (uapi/linux/raft.h).
 * User memory is untrusted, so a value is never fetched again for use after it was checked.  These
 * helpers are not specific to any ioctl.  They run in process context and may sleep.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/fs.h>
#include <linux/major.h>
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

/* Minimum valid size: the size in API version 5, which introduced the structure. */
#define RAFT_KEY_V5	offsetofend(struct raft_ioc_key, key)

/**
 * raft_args_in() - copy an extensible structure from user space
 * @dst: destination.  Its first field is set to the validated size, even if user space changes the
 *	size during the copy
 * @size: size of @dst
 * @min: minimum valid size, which is the size of the structure's first version
 * @arg: user pointer to a structure that begins with its size
 *
 * Return: 0; -EFAULT; -EINVAL if the size is below @min; -E2BIG if the structure exceeds a page or
 *	has nonzero fields that this module does not know.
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
 * raft_args_out() - copy a structure to user space, truncated to the caller's size
 * @arg: user pointer
 * @src: the structure; its first field is the size that user space passed in
 * @size: size of @src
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
 * raft_args_tell() - copy out the results of a finished operation, ignoring faults
 * @arg: user pointer
 * @src: the structure
 * @size: size of @src
 *
 * Returning -EFAULT would imply that the operation had no effect.  If the caller has unmapped its
 * structure in the meantime, the results are therefore dropped silently.
 */
void raft_args_tell(void __user *arg, const void *src, size_t size)
{
	if (raft_args_out(arg, src, size))
		pr_debug("nowhere to put an outcome\n");
}

/**
 * raft_args_refuse() - log why an argument is invalid, because -EINVAL alone does not say
 * @what: name of the operation
 * @why: description of the invalid argument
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
 * raft_args_keys() - copy a group's keys from user space
 * @keys: receives the keys, or NULL if @n is 0.  Free them with raft_keys_free()
 * @what: name of the operation, for error messages
 * @from: user pointer to an array of struct raft_ioc_key
 * @n: number of keys
 * @size: size of each array element
 *
 * Context: process.  May sleep until the kernel's random number generator is seeded.
 * Return: 0, -EFAULT, -EINVAL, -E2BIG, or an error from raft_keys_new().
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
 * raft_outcome_begin() - write "outcome unknown" to user space, in case the final copy fails
 * @call: an ioctl that reports a RAFT_OUTCOME_* value
 * @outcome: that field of its argument; is set to RAFT_OUTCOME_UNKNOWN
 * @size: size of its argument
 *
 * Return: 0, -EFAULT.
 */
int raft_outcome_begin(const struct raft_call *call, u32 *outcome, size_t size)
{
	*outcome = RAFT_OUTCOME_UNKNOWN;
	return raft_args_out(call->arg, call->ioc, size);
}

/*
 * Was @file opened as /dev/raft-NAME/log?  Such a file allows no administration even with
 * capabilities, because a container that has CAP_NET_ADMIN for its own network passes capable().
 */
bool raft_is_group_device(const struct file *file)
{
	return imajor(file_inode(file)) != MISC_MAJOR;
}

/**
 * raft_may_start() - check whether the caller may start and stop groups in a namespace
 * @file: an open device
 * @net: network namespace
 *
 * The kernel does I/O on the log with its own credentials.  The caller therefore needs
 * CAP_SYS_ADMIN in the initial user namespace, as well as CAP_NET_ADMIN in the user namespace that
 * owns @net.
 *
 * Return: true if the caller has both capabilities, and @file is not a group's device.
 */
bool raft_may_start(const struct file *file, const struct net *net)
{
	return !raft_is_group_device(file) && ns_capable(net->user_ns, CAP_NET_ADMIN) &&
	       capable(CAP_SYS_ADMIN);
}

/**
 * raft_may_admin() - check whether the caller may reconfigure the group
 * @file: an open /dev/raft
 *
 * An open file grants the right to propose or read, and can be passed to other processes.
 * Reconfiguring also requires CAP_NET_ADMIN.  The capability is checked in the initial user
 * namespace, because the group's namespace may no longer exist.
 *
 * Return: 0; -EBADF if @file is not open for writing; -EPERM.
 */
int raft_may_admin(const struct file *file)
{
	if (!(file->f_mode & FMODE_WRITE))
		return -EBADF;
	return !raft_is_group_device(file) && capable(CAP_NET_ADMIN) ? 0 : -EPERM;
}

/**
 * raft_may_apply() - check whether the caller may act as the group's state machine
 * @g: the group; its state_gid setting names the permitted gid
 *
 * Return: 0, -EPERM.
 */
int raft_may_apply(const struct raft_group *g)
{
	u32 gid = READ_ONCE(g->settings.state_gid);

	/* No process has gid -1, so that setting admits only CAP_NET_ADMIN. */
	if (!gid || in_group_p(make_kgid(&init_user_ns, gid)) ||
	    capable(CAP_NET_ADMIN))
		return 0;
	return -EPERM;
}
