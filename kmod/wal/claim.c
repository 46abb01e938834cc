// SPDX-License-Identifier: GPL-2.0
/*
 * claim.c - ensures that no file has two writers in this module.
 *
 * Logs and snapshot files share one list of claims.  Checking the content would not be enough,
 * because an empty file could pass for either kind.
 *
 * Context: process, may sleep.
 */
#include <linux/fs.h>
#include <linux/list.h>
#include <linux/mutex.h>

#include "internal.h"

static DEFINE_MUTEX(claims_lock);	/* protects the list of claims */
static LIST_HEAD(claims);

/**
 * raft_claim_take() - become the only writer of a file in this module
 * @claim: a zeroed claim
 * @file: the file, to which the caller keeps a reference until raft_claim_drop()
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

/* Release @claim, if it was taken.  The holder must have stopped writing to the file. */
void raft_claim_drop(struct raft_claim *claim)
{
	if (!claim->host)
		return;
	mutex_lock(&claims_lock);
	list_del(&claim->node);
	mutex_unlock(&claims_lock);
	claim->host = NULL;
}

/* At module unload, every claim must have been released. */
void raft_claims_exit(void)
{
	WARN_ON_ONCE(!list_empty(&claims));
}
