// SPDX-License-Identifier: GPL-2.0
/*
 * fetch.c - evicted entries, read from disk for the core.
 *
 * A leader's core asks for entries that a lagging member needs (RAFT_UP_FETCH), one range at a
 * time.  A worker reads them, so the owner thread never waits for the disk.  If they cannot be
 * read, the core gets none, and asks again after a heartbeat.  Each group has its own workqueue:
 * the groups of a disk that hangs would take all workers of a shared one.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/jiffies.h>
#include <linux/slab.h>

#include "fetch.h"
#include "owner.h"
#include "lib/payload.h"
#include "net/raft_net.h"
#include "wal/raft_wal.h"

#define READER_IDLE	(10 * HZ)

/* Add one entry to the answer.  Returns 1 if it is full. */
static int fetch_entry(void *ctx, u64 index, const struct raft_entry *e,
		       const u8 *data)
{
	struct raft_entry *to;
	struct raft_fetch *f = ctx;

	if (f->got && e->len > f->bytes - min(f->bytes, f->got_bytes))
		return 1;
	to = &f->entries[f->got];
	*to = *e;
	if (raft_payload_load(to, data, GFP_KERNEL))
		return -ENOMEM;
	f->got++;
	f->got_bytes += e->len;
	return 0;
}

static void free_reader(struct raft_fetch *f, u32 stream)
{
	raft_wal_reader_free(f->readers[stream]);
	f->readers[stream] = NULL;
}

/* A reader takes a megabyte, so those of peers that have stopped fetching are freed. */
static struct raft_wal_reader *get_reader(struct raft_fetch *f)
{
	u32 i;

	f->used_at[f->stream] = jiffies;
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		if (time_is_before_jiffies(f->used_at[i] + READER_IDLE))
			free_reader(f, i);
	if (!f->readers[f->stream])
		f->readers[f->stream] = raft_wal_reader_new();
	return f->readers[f->stream];
}

static int fetch_read(struct raft_fetch *f, struct raft_wal *wal)
{
	struct raft_wal_reader *rd = get_reader(f);

	if (!f->entries)
		f->entries = kcalloc(RAFT_MAX_BATCH, sizeof(*f->entries),
				     GFP_KERNEL);
	if (!f->entries || !rd)
		return -ENOMEM;
	/* The limit of the reader counts whole records, @bytes counts commands. */
	return raft_wal_read(wal, rd, f->first, f->n,
			     raft_entry_disk_bytes(f->bytes) +
			     f->n * raft_entry_disk_bytes(0), fetch_entry, f);
}

static void fetch_work(struct work_struct *work)
{
	struct raft_fetch *f = container_of(work, struct raft_fetch, work);
	struct raft_group *g = f->g;
	struct raft_wal *wal = raft_group_hold_wal(g);
	int err = -ECANCELED;

	f->got = 0;
	f->got_bytes = 0;
	if (wal) {
		err = fetch_read(f, wal);
		raft_wal_release(wal);
	}
	/* With -ENODATA the entries were compacted in the meantime, which is no error. */
	if (!f->got && err < 0 && err != -ENODATA && err != -ECANCELED)
		pr_warn_ratelimited("%s: node %u: entry %llu cannot be read for a member that lacks it (error %d): trying again\n",
				    g->params.ioc.name, g->params.ioc.node_id, f->first, err);
	/* Pairs with smp_load_acquire() in raft_fetch_next(). */
	smp_store_release(&f->done, true);
	raft_wakeup_signal(&g->priv->wakeup);
}

/* Any thread; sleeps.  Returns 0 or -ENOMEM, and raft_fetch_stop() follows both. */
int raft_fetch_init(struct raft_fetch *f, struct raft_group *g)
{
	f->g = g;
	INIT_WORK(&f->work, fetch_work);
	f->wq = alloc_ordered_workqueue("raft_fetch", WQ_FREEZABLE);
	return f->wq ? 0 : -ENOMEM;
}

static void put_entries(struct raft_fetch *f)
{
	while (f->got)
		raft_payload_put(f->entries[--f->got].payload);
}

/* After the owner has given up the group.  Sleeps until the disk has answered. */
void raft_fetch_stop(struct raft_fetch *f)
{
	u32 i;

	cancel_work_sync(&f->work);
	if (f->wq)
		destroy_workqueue(f->wq);
	f->wq = NULL;
	put_entries(f);
	for (i = 0; i < RAFT_MAX_PEERS; i++)
		free_reader(f, i);
	kfree(f->entries);
	f->entries = NULL;
}

/* Note the request in @up, which has RAFT_UP_FETCH. */
void raft_fetch_update(struct raft_group_priv *p, const struct raft_update *up)
{
	struct raft_fetch *f = &p->fetch;

	f->id = up->fetch.id;
	f->first = up->fetch.first;
	f->n = up->fetch.n;
	f->bytes = up->fetch.bytes;
	f->stream = up->fetch.stream;
	f->wanted = true;
}

/* Make an event of the entries that were read.  Returns false if there are none. */
bool raft_fetch_next(struct raft_group_priv *p, struct raft_event *ev)
{
	struct raft_fetch *f = &p->fetch;

	/* Pairs with smp_store_release() in fetch_work(). */
	if (!smp_load_acquire(&f->done))
		return false;
	f->done = false;
	*ev = (struct raft_event) {
		.type = RAFT_EV_FETCHED,
		.fetched = { .id = f->id, .n = f->got, .entries = f->entries },
	};
	return true;
}

/* After the step for raft_fetch_next(): the core has its own references. */
void raft_fetch_stepped(struct raft_group_priv *p)
{
	put_entries(&p->fetch);
}

/* At the end of a pass, when the core no longer needs the last answer. */
void raft_fetch_start(struct raft_group_priv *p)
{
	struct raft_fetch *f = &p->fetch;

	if (!f->wanted)
		return;
	f->wanted = false;
	queue_work(f->wq, &f->work);
}
