// SPDX-License-Identifier: GPL-2.0
/*
 * fetch.c - evicted entries, read from disk for the core.
 *
 * A leader's core requests the entries that a lagging member needs (RAFT_UP_FETCH), one range at a
 * time.  A worker reads them, so the owner thread never waits for the disk.  If the read fails, the
 * core gets an empty result and asks again after a heartbeat.  Each group has its own workqueue,
 * because groups on a hung disk would tie up all workers of a shared workqueue.
 *
 * A follower's core requests the entries that it evicted unapplied, while it lacked its snapshot.
 *
 * Context: the owner thread, unless said otherwise.
 */
#include <linux/jiffies.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "fetch.h"
#include "owner.h"
#include "lib/payload.h"
#include "net/raft_net.h"
#include "wal/raft_wal.h"

#define READER_IDLE	(10 * HZ)

/* Add one entry to the result.  Returns 1 if the entry would exceed the byte limit. */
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

/* Return the peer's reader.  Each reader takes a megabyte, so free the idle readers. */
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
	if (f->reserved && raft_evict_reserve(&f->g->priv->evict, f->reserved, RAFT_MAX_BATCH))
		return -ENOMEM;
	/* raft_wal_read() limits the size of whole records, but @bytes counts only commands. */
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
		/* A commit may depend on this read, so it must not wait for swap or writeback. */
		unsigned int noio = memalloc_noio_save();

		err = fetch_read(f, wal);
		memalloc_noio_restore(noio);
		raft_wal_release(wal);
	}
	/* -ENODATA is not an error: the entries were compacted in the meantime. */
	if (!f->got && err < 0 && err != -ENODATA && err != -ECANCELED)
		pr_warn_ratelimited("%s: node %u: entry %llu cannot be read for a member that lacks it (error %d): trying again\n",
				    g->params.ioc.name, g->params.ioc.node_id, f->first, err);
	/* Pairs with smp_load_acquire() in raft_fetch_next(). */
	smp_store_release(&f->done, true);
	raft_wakeup_signal(&g->priv->wakeup);
}

/* Returns 0 or -ENOMEM.  Call raft_fetch_stop() in either case.  Any thread; may sleep. */
int raft_fetch_init(struct raft_fetch *f, struct raft_group *g)
{
	f->g = g;
	INIT_WORK(&f->work, fetch_work);
	/* Fetch, reload, probe and scrub run side by side, so that a hung read hides no alarm. */
	f->wq = alloc_workqueue("raft_fetch", WQ_UNBOUND | WQ_FREEZABLE, 4);
	return f->wq ? 0 : -ENOMEM;
}

static void put_entries(struct raft_fetch *f)
{
	while (f->got)
		raft_payload_put(f->entries[--f->got].payload);
}

/* Free the fetch state of a detached group.  Waits for a read in progress. */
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

/* Record the core's RAFT_UP_FETCH request for raft_fetch_start(). */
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

/* If a fetch has completed, fill in @ev with its entries and return true. */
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

/* Release the fetched entries after the step, in which the core took its own references. */
void raft_fetch_stepped(struct raft_group_priv *p)
{
	put_entries(&p->fetch);
	if (p->fetch.reserved)
		raft_evict_release(&p->evict, p->fetch.reserved, RAFT_MAX_BATCH);
}

/* Start a requested fetch.  Called at the end of a pass, when the last result is unused. */
void raft_fetch_start(struct raft_group_priv *p)
{
	struct raft_fetch *f = &p->fetch;

	if (!f->wanted)
		return;
	f->wanted = false;
	f->reserved = f->first > p->st.applied ? f->first : 0;
	queue_work(f->wq, &f->work);
}
