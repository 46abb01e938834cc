// SPDX-License-Identifier: GPL-2.0
/*
 * reload.c - replaces a command that is damaged in a leader's memory with the disk's copy.
 *
 * net/send.c finds the damage when it resends the entry.  The command is repaired in place, because
 * an entry that is not applied yet cannot be evicted.  If the attempt fails, the next resend starts
 * another one.
 */
#include <linux/sched/mm.h>

#include "lib/payload.h"
#include "owner.h"
#include "reload.h"
#include "wal/raft_wal.h"

static int reload_entry(void *payload, u64 index, const struct raft_entry *e, const u8 *data)
{
	raft_payload_repair(payload, data, e->len);
	return 0;
}

static void reload_read(struct raft_reload *r, struct raft_wal *wal)
{
	/* A commit may depend on this read, so it must not wait for swap or writeback. */
	unsigned int noio = memalloc_noio_save();
	struct raft_wal_reader *rd = raft_wal_reader_new();

	if (rd)
		raft_wal_read(wal, rd, r->index, 1, 0, reload_entry, r->payload);
	raft_wal_reader_free(rd);
	memalloc_noio_restore(noio);
}

static void reload_work(struct work_struct *work)
{
	struct raft_group_priv *p = container_of(work, struct raft_group_priv, reload.work);
	struct raft_wal *wal = raft_group_hold_wal(p->g);
	struct raft_reload *r = &p->reload;

	pr_err_ratelimited("%s: node %u: entry %llu is damaged in memory, so it is reloaded from the disk: test this machine's memory\n",
			   name_of(p), id_of(p), r->index);
	if (wal) {
		reload_read(r, wal);
		raft_wal_release(wal);
	}
	raft_payload_put(r->payload);
	/* Pairs with smp_load_acquire() in raft_reload_start(). */
	smp_store_release(&r->payload, NULL);
}

void raft_reload_init(struct raft_reload *r)
{
	INIT_WORK(&r->work, reload_work);
}

/* In the owner thread: take @p->link.damaged, and reload it unless a reload is in progress. */
void raft_reload_start(struct raft_group_priv *p)
{
	struct raft_reload *r = &p->reload;

	/* Pairs with smp_store_release() in reload_work(). */
	if (smp_load_acquire(&r->payload)) {
		raft_payload_put(p->link.damaged);
	} else {
		r->payload = p->link.damaged;
		r->index = p->link.damaged_index;
		queue_work(p->fetch.wq, &r->work);
	}
	p->link.damaged = NULL;
}

/* Call this for a detached group, before raft_fetch_stop().  Waits for a read in progress. */
void raft_reload_stop(struct raft_group_priv *p)
{
	cancel_work_sync(&p->reload.work);
	raft_payload_put(p->reload.payload);
	raft_payload_put(p->link.damaged);
	p->reload.payload = NULL;
	p->link.damaged = NULL;
}
