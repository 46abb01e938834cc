// SPDX-License-Identifier: GPL-2.0
/*
 * claim.c - the files that groups write to: no file has two writers.
 *
 * Owns one list for logs and snapshot files.  An empty file could pass for either, so its content
 * does not protect it.
 *
 * Context: process, may sleep.
 */
#include <linux/fs.h>
#include <linux/list.h>
#include <linux/mutex.h>

#include "internal.h"

static DEFINE_MUTEX(claims_lock);	/* protects claims and its links */
static LIST_HEAD(claims);

/**
 * raft_claim_take() - become the only writer of a file in this module
 * @claim: zeroed
 * @file: the caller keeps a reference until raft_claim_drop()
 *
 * Return: 0; -EBUSY: the file is a log or a snapshot file already, a swap file, or immutable.
 */
int raft_claim_take(struct raft_claim *claim, const struct file *file)
{
	const struct inode *inode = file_inode(file), *host = raft_file_host(file);
	struct raft_claim *other;
	int err = 0;

	if (IS_SWAPFILE(inode) || IS_IMMUTABLE(inode))
		return -EBUSY;
	mutex_lock(&claims_lock);
	list_for_each_entry(other, &claims, node)
		if (other->host == host)
			err = -EBUSY;
	if (!err) {
		claim->host = host;
		list_add(&claim->node, &claims);
	}
	mutex_unlock(&claims_lock);
	return err;
}

/**
 * raft_claim_drop() - let others have a file again
 * @claim: taken or not; its holder writes no more
 */
void raft_claim_drop(struct raft_claim *claim)
{
	if (!claim->host)
		return;
	mutex_lock(&claims_lock);
	list_del(&claim->node);
	mutex_unlock(&claims_lock);
	claim->host = NULL;
}

/* The module is unloaded, so each file must have been given back. */
void raft_claims_exit(void)
{
	WARN_ON_ONCE(!list_empty(&claims));
}
