// SPDX-License-Identifier: GPL-2.0
/*
 * log_path.c - detects that the log file is no longer at its path.
 *
 * A node keeps writing to a log that was moved or mounted over, but its next start opens the file
 * at the old path.  A lookup of that path could hang, and would depend on the caller's mount
 * namespace.  So walk upwards from the open file instead, which touches only pinned dentries.
 *
 * Context: a process.  Never waits for a disk.
 */
#include <linux/dcache.h>
#include <linux/fs.h>
#include <linux/jhash.h>
#include <linux/mount.h>
#include <linux/namei.h>

#include "compat.h"
#include "log_path.h"
#include "owner.h"
#include "wal/raft_wal.h"

/* Add the name of *@at to @hash, and move the reference to its parent. */
static u32 hash_and_ascend(struct dentry **at, u32 hash)
{
	struct dentry *child = *at;

	spin_lock(&child->d_lock);
	hash = jhash(child->d_name.name, child->d_name.len, hash);
	spin_unlock(&child->d_lock);
	*at = dget_parent(child);
	dput(child);
	return hash;
}

static u32 hash_names(const struct file *log)
{
	struct dentry *at = dget(log->f_path.dentry);
	/* A remote file system also unhashes a name that it has merely failed to revalidate. */
	u32 hash = d_unlinked(at) && !(at->d_flags & DCACHE_OP_REVALIDATE);

	while (!IS_ROOT(at))
		hash = hash_and_ascend(&at, hash);
	dput(at);
	return hash;
}

/* A directory that is bind-mounted onto itself still shows the same files. */
static bool is_mounted_over(const struct path *at)
{
	struct path top = *at;
	bool covered;

	if (!d_mountpoint(at->dentry))
		return false;
	path_get(&top);
	while (follow_down_one(&top))
		;
	covered = top.dentry != at->dentry;
	path_put(&top);
	return covered;
}

static u32 hash_mounts(const struct file *log)
{
	struct path at = log->f_path;
	u32 hash = 0;

	path_get(&at);
	for (;;) {
		hash += is_mounted_over(&at);
		while (at.dentry == at.mnt->mnt_root && follow_up(&at))
			;
		if (at.dentry == at.mnt->mnt_root || IS_ROOT(at.dentry))
			break;
		hash = hash_and_ascend(&at.dentry, hash);
	}
	path_put(&at);
	return hash;
}

/* Record where @log is.  The process that starts the node calls this. */
void raft_log_path_init(struct raft_log_path *at, const struct file *log)
{
	at->names = hash_names(log);
	at->mounts = hash_mounts(log);
	at->on_host = raft_in_initial_mnt_ns() && !raft_mnt_is_detached(log->f_path.mnt);
}

static bool path_differs(const struct raft_log_path *at, const struct file *log)
{
	bool remounted;

	/* udev and LVM rename and recreate device nodes, which does not move the data. */
	if (!S_ISREG(file_inode(log)->i_mode))
		return false;
	remounted = hash_mounts(log) != at->mounts;
	/* A private namespace, as of "ip netns exec", detaches all its mounts when it ends. */
	if (raft_mnt_is_detached(log->f_path.mnt))
		remounted = at->on_host;
	return remounted || hash_names(log) != at->names;
}

/* Was the log of @g renamed, replaced, unmounted or mounted over since the node started? */
bool raft_log_path_changed(struct raft_group *g)
{
	struct raft_wal *wal = raft_group_hold_wal(g);
	bool changed;

	if (!wal)
		return false;
	changed = path_differs(&g->priv->log_path, raft_wal_file(wal));
	raft_wal_release(wal);
	return changed;
}
