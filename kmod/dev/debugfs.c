// SPDX-License-Identifier: GPL-2.0
/*
 * debugfs.c - /sys/kernel/debug/raft/: debugging information, which is not a stable ABI.
 *
 * Each group has a directory named <inode of the network namespace>-<name>:
 *
 *   progress  the node's identity, and state that sysfs and RAFT_IOC_STATUS omit;
 *             one "key value" pair per line
 *   snapshots the headers of the snapshot files, and snapshot statistics
 *   log       the applied entries, one per line: index term type origin
 *             incarnation serial length flags; commands are omitted as confidential
 *
 * and in a build with RAFT_FAULTS:
 *
 *   fault     write a line to inject a fault, read to list the active faults (fault.c)
 *   core      the core's view of the log, including uncommitted entries (fault.c)
 *
 * This code runs in processes, never in the owner thread.  It shows published state and applied
 * entries, which are immutable.  As usual with debugfs, errors in creating the files are ignored,
 * because the group works without them.
 */
#include <linux/debugfs.h>
#include <linux/module.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "format/disk.h"
#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"
#include "wal/raft_wal.h"

static struct dentry *raft_debugfs_root;

/* Show the node's id and role, which sysfs shows only inside the node's network namespace. */
static void show_node(struct seq_file *m, const struct raft_group *g,
		      const struct raft_status *st)
{
	seq_printf(m, "node %u\n", g->params.ioc.node_id);
	seq_printf(m, "stopping %d\n", READ_ONCE(g->stopping));
	seq_printf(m, "role %s\n", raft_role_name(st->role));
	seq_printf(m, "term %llu\n", st->term);
	seq_printf(m, "member %d\n", st->member);
	seq_printf(m, "member_flags 0x%x\n", st->flags);
}

static int raft_progress_show(struct seq_file *m, void *unused)
{
	struct raft_group *g = m->private;
	struct raft_published *pub = raft_sysfs_published(g);
	struct raft_wal_stat wal = {};

	if (!pub)
		return -ENOMEM;
	raft_group_wal_stat(g, &wal);
	show_node(m, g, &pub->st);
	seq_printf(m, "references %u\n", kref_read(&g->ref));
	seq_printf(m, "last_term %llu\n", pub->st.last_term);
	seq_printf(m, "uncommitted_bytes %llu\n", pub->st.uncommitted_bytes);
	seq_printf(m, "applied_serial %llu\n", pub->applied_serial);
	seq_printf(m, "log_base %llu\n", wal.base);
	seq_printf(m, "log_full %d\n", wal.full);
	seq_printf(m, "disk_error %d\n", wal.error);
	seq_printf(m, "results %u\n", READ_ONCE(g->requests->results.n));
	seq_printf(m, "results_bytes %u\n", READ_ONCE(g->requests->results.bytes));
	seq_printf(m, "results_applied %llu\n", READ_ONCE(g->requests->results.applied));
	kfree(pub);
	return 0;
}
DEFINE_SHOW_ATTRIBUTE(raft_progress);

static void raft_show_slot(struct seq_file *m, const struct raft_slot_file *slot,
			   int i)
{
	static const char * const states[] = {
		[RAFT_SLOT_EMPTY] = "empty",
		[RAFT_SLOT_PARTIAL] = "partial",
		[RAFT_SLOT_COMPLETE] = "complete",
	};
	const struct raft_snapshot_head *head = &slot->head;

	seq_printf(m, "file %d %s index %llu term %llu id %016llx total %llu stored %llu image %u generation %llu opens %u\n",
		   i, states[head->state], head->of.index, head->of.term,
		   head->of.id, head->of.total, head->stored, head->image,
		   head->generation, slot->opens);
}

static int raft_slots_show(struct seq_file *m, void *unused)
{
	struct raft_group *g = m->private;
	struct raft_snapshots *s = g->snapshots;
	int i;

	if (!s)
		return 0;
	/* Namespace cleanup waits for this reader, so do not block behind disk I/O. */
	if (down_read_trylock(&s->sem)) {
		for (i = 0; i < RAFT_SLOTS; i++)
			raft_show_slot(m, &s->slot[i], i);
		up_read(&s->sem);
	} else {
		seq_puts(m, "files busy\n");
	}
	spin_lock(&s->lock);
	seq_printf(m, "parts %u\n", s->n_chunks);
	seq_printf(m, "sends %u\n", s->n_sends);
	seq_printf(m, "taking %d\n", s->taking);
	seq_printf(m, "coming %llu\n", s->progress_of.index);
	seq_printf(m, "coming_bytes %llu\n", s->progress);
	seq_printf(m, "wanted %d\n", READ_ONCE(s->wanted));
	seq_printf(m, "taken %llu\n", s->taken);
	seq_printf(m, "received %llu\n", s->received);
	spin_unlock(&s->lock);
	return 0;
}
DEFINE_SHOW_ATTRIBUTE(raft_slots);

/* The seq_file position is the log index minus one. */
static void *raft_log_seq_start(struct seq_file *m, loff_t *pos)
{
	struct raft_group *g = m->private;

	return *pos < raft_group_applied(g) ? pos : NULL;
}

static void *raft_log_seq_next(struct seq_file *m, void *v, loff_t *pos)
{
	++*pos;
	return raft_log_seq_start(m, pos);
}

static void raft_log_seq_stop(struct seq_file *m, void *v)
{
}

static int raft_log_seq_show(struct seq_file *m, void *v)
{
	u64 index = *(loff_t *)v + 1;
	struct raft_group *g = m->private;
	struct raft_entry e;
	int err;

	err = raft_group_entry(g, index, &e);
	if (err) {
		seq_printf(m, "%llu %s\n", index,
			   err == -ENODATA ? "on disk" : "gone");
		return 0;
	}
	if (e.payload)
		raft_payload_put(e.payload);
	seq_printf(m, "%llu %llu %s %u %llu %llu %u %s\n", index, e.term,
		   raft_disk_type_name(e.type), e.origin,
		   e.incarnation, e.serial, e.len,
		   e.flags & RAFT_ENTRY_DROPPED ? "dropped" : "applied");
	return 0;
}

static const struct seq_operations raft_log_sops = {
	.start = raft_log_seq_start,
	.next = raft_log_seq_next,
	.stop = raft_log_seq_stop,
	.show = raft_log_seq_show,
};

DEFINE_SEQ_ATTRIBUTE(raft_log);

/**
 * raft_debugfs_add() - create the debugfs directory of a group
 * @g: a started group
 *
 * Context: process, may sleep.
 */
void raft_debugfs_add(struct raft_group *g)
{
	char name[RAFT_NAME_LEN + 12];	/* 10 digits, '-' */
	struct dentry *dir;

	snprintf(name, sizeof(name), "%u-%s", g->net->ns.inum,
		 g->params.ioc.name);
	dir = debugfs_create_dir(name, raft_debugfs_root);
	g->debugfs = dir;
	debugfs_create_file("progress", 0400, dir, g, &raft_progress_fops);
	debugfs_create_file("snapshots", 0400, dir, g, &raft_slots_fops);
	debugfs_create_file("log", 0400, dir, g, &raft_log_fops);
	raft_fault_debugfs_add(g, dir);
}

/**
 * raft_debugfs_del() - remove the directory of a group
 * @g: the group, which need not have a directory
 *
 * Waits for reads and writes in progress on the directory's files.
 *
 * Context: process, may sleep; not the owner thread.
 */
void raft_debugfs_del(struct raft_group *g)
{
	debugfs_remove_recursive(g->debugfs);
	g->debugfs = NULL;
}

/**
 * raft_debugfs_init() - create /sys/kernel/debug/raft
 *
 * Context: module init.
 */
void raft_debugfs_init(void)
{
	raft_debugfs_root = debugfs_create_dir("raft", NULL);
}

/**
 * raft_debugfs_exit() - remove /sys/kernel/debug/raft
 *
 * Context: module exit, after the directories of all groups were removed.
 */
void raft_debugfs_exit(void)
{
	debugfs_remove_recursive(raft_debugfs_root);
}
