// SPDX-License-Identifier: GPL-2.0
/*
 * wal_crash_test.c - drives the real WAL code with a model of the core, and cuts the power at
 * random writes.
 *
 *	wal_crash_test [FIRST [LAST]]
 *
 * Each seed simulates one node and its disk.  Leaders append and truncate entries, entries commit,
 * and snapshots compact or replace the log.  Any of this may happen while a write is in flight.
 * After each crash, the log must have every entry that it reported as durable, and must not mark an
 * uncommitted entry as committed.  With every third seed, the log is mostly full.
 *
 * A failure prints its seed and step, and is reproducible.
 */
#include <stdarg.h>

#include "mem_disk.h"
#include "lib/payload.h"
#include "tap.h"
#include "wal/internal.h"

#define SEEDS		60
#define STEPS		1500
#define MOST		40000	/* maximum entries per seed */
#define SPARE		200	/* more entries than one step can add */
#define BATCHES		4096	/* maximum batches with pending reports */
#define COMMANDS	256	/* distinct commands; number 0 is a no-op */

/* A log entry.  Its command is commands[serial % COMMANDS]. */
struct entry {
	u64 term;
	u64 serial;
};

/* The hard state that a batch persists. */
struct batch {
	u64 term;
	u64 vote;
};

struct report {
	u64 seq;
	u64 index;
	u64 term;
};

/**
 * struct node - model of the core's in-memory state
 * @log: the entries after @base, up to @last
 * @base: index of the last compacted entry
 * @base_term: term of that entry
 * @last: index of the last entry
 * @durable: last index that the WAL reported as durable
 * @commit: commit index
 * @term: current term
 * @vote: vote in @term
 * @seq: number of the last submitted batch
 * @done: number of the last batch reported as durable
 * @batches: hard state of each batch, by number
 * @told_base: the base in the last submitted batch
 * @cut_from: lowest index truncated by a batch that is still pending
 * @cut_seq: number of the last batch with a truncation
 */
struct node {
	struct entry log[MOST];
	u64 base;
	u64 base_term;
	u64 last;
	u64 durable;
	u64 commit;
	u64 term;
	u64 vote;
	u64 seq;
	u64 done;
	struct batch batches[BATCHES];
	u64 told_base;
	u64 cut_from;
	u64 cut_seq;
};

static struct mem_disk disk;
static struct raft_wal *wal;
static struct raft_wal_reader *reader;
static struct raft_payload *commands[COMMANDS];

static struct node node;
static struct entry committed[MOST];	/* the group's committed log */
static u64 n_committed;
static struct entry found[MOST];	/* entries read from disk at boot */
static struct {
	u64 index;
	u64 term;
} snapshot;				/* always durable; stored outside the log */
static u64 newest_term;			/* highest term in the group */
static u64 serials;
static struct report reports[BATCHES];
static u64 n_reports, n_handled;

static bool full;
static u64 seed, step;
static u64 crashes, boot_crashes, closes, torn, truncations, installs, laps, waits, reads, cuts;

static u64 below(u64 n)
{
	static u64 state, of = U64_MAX;

	if (of != seed) {
		of = seed;
		state = seed * 0x9e3779b97f4a7c15ULL + 0x1234567;
	}
	state ^= state << 13;
	state ^= state >> 7;
	state ^= state << 17;
	return n ? state % n : 0;
}

static void expect(bool good, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void expect(bool good, const char *fmt, ...)
{
	va_list args;

	if (good)
		return;
	printf("not ok %d - seed %lu, step %lu: ", ++n_tests, seed, step);
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
	printf("\n");
	exit(1);
}

/* --- entries ---------------------------------------------------------------- */

static bool same(struct entry a, struct entry b)
{
	return a.term == b.term && a.serial == b.serial;
}

static struct entry entry_new(u64 term, bool noop)
{
	return (struct entry) {
		.term = term,
		.serial = ++serials * COMMANDS + (noop ? 0 : 1 + below(COMMANDS - 1)),
	};
}

static struct raft_payload *command(struct entry e)
{
	return commands[e.serial % COMMANDS];
}

static u32 length(struct entry e)
{
	return command(e) ? command(e)->len : 0;
}

static u64 term_at(u64 index)
{
	return index == node.base ? node.base_term : node.log[index].term;
}

/* Mock of the core's entry lookup, which the WAL calls. */
const struct raft_entry *wal_test_entry(const struct raft *r, u64 index)
{
	static struct raft_entry e;
	struct entry of = node.log[index];

	(void)r;
	e = (struct raft_entry) {
		.term = of.term, .serial = of.serial, .incarnation = 1, .origin = 1,
		.type = command(of) ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_NOOP,
		.len = length(of), .payload = command(of),
	};
	return &e;
}

/* Most commands are short, but some fill a large part of the ring. */
static void commands_make(u32 longest)
{
	u32 i, n, len;

	for (i = 1; i < COMMANDS; i++) {
		len = 1 + (u32)below(i % 8 ? 200 : i % 48 ? 5000 : longest);
		commands[i] = raft_payload_alloc(len, GFP_KERNEL);
		for (n = 0; n < len; n++)
			commands[i]->data[n] = (u8)(i + n * 7);
	}
}

static void commands_free(void)
{
	u32 i;

	for (i = 1; i < COMMANDS; i++) {
		expect(commands[i]->ref.v == 1, "the log keeps a command");
		raft_payload_put(commands[i]);
	}
}

/* --- the node: what the core does ---------------------------------------------- */

static void done(void *ctx, u64 seq, u64 index, u64 term, int error)
{
	(void)ctx;
	if (disk.off)
		return;
	expect(!error, "the log fails: %d", error);
	reports[n_reports++ % BATCHES] = (struct report) { seq, index, term };
}

/* Process the WAL's completion reports, like handle_persisted() in step.c. */
static void node_hears(void)
{
	struct report r;

	while (n_handled != n_reports) {
		r = reports[n_handled++ % BATCHES];
		expect(r.seq > node.done && r.seq <= node.seq,
		       "batch %lu is reported after %lu", r.seq, node.done);
		node.done = r.seq;
		if (r.index > node.durable && r.index <= node.last &&
		    term_at(r.index) == r.term &&
		    (r.seq >= node.cut_seq || r.index < node.cut_from))
			node.durable = r.index;
	}
}

/* Submit a batch to the WAL, like make_batch() in step.c. */
static void node_submits(u64 cut, u64 first)
{
	struct batch *before = &node.batches[node.seq % BATCHES];
	struct raft_persist b = {
		.seq = ++node.seq,
		.hs = {
			.term = node.term, .vote = (u32)node.vote,
			.commit = min(node.commit, node.durable),
		},
		.truncate_from = cut,
		.base = node.base, .base_term = node.base_term,
		.first = first, .last = node.last,
	};

	if (node.term != before->term || node.vote != before->vote)
		b.what |= RAFT_PERSIST_HARD_STATE;
	if (cut)
		b.what |= RAFT_PERSIST_TRUNCATE;
	if (first && first <= node.last)
		b.what |= RAFT_PERSIST_ENTRIES;
	if (node.base != node.told_base)
		b.what |= RAFT_PERSIST_BASE;
	if (cut && (node.cut_seq <= node.done || cut < node.cut_from))
		node.cut_from = cut;
	if (cut)
		node.cut_seq = b.seq;
	node.told_base = node.base;
	node.batches[b.seq % BATCHES] = (struct batch) { node.term, node.vote };
	raft_wal_submit(wal, NULL, &b);
}

static void node_sees_term(u64 term)
{
	if (term <= node.term)
		return;
	node.term = term;
	node.vote = below(4);
	newest_term = max(newest_term, term);
}

/* Index of the node's first entry that conflicts with the committed log, or 0. */
static u64 overruled(void)
{
	u64 i;

	for (i = max(node.commit, node.base) + 1; i <= min(node.last, n_committed); i++)
		if (!same(node.log[i], committed[i]))
			return i;
	return 0;
}

static struct entry next_entry(void)
{
	if (node.last < n_committed)
		return committed[node.last + 1];
	return entry_new(node.term, full ? below(3) : !below(12));
}

/* Append entries, either as the leader or as a follower. */
static void node_appends(void)
{
	u64 known = max(node.commit, n_committed), room = raft_wal_room(wal);
	u64 cut = overruled(), n = 1 + below(below(3) ? 4 : 60), first, bytes;
	struct entry e;

	/* Sometimes a new leader truncates uncommitted entries. */
	if (!cut && node.last > known && !below(6))
		cut = known + 1 + below(node.last - known);
	if (cut) {
		node.last = cut - 1;
		node.durable = min(node.durable, node.last);
		truncations++;
	}
	first = node.last + 1;
	if (node.last >= n_committed && (cut || !node.term || !below(10)))
		node_sees_term(newest_term + 1);
	while (n--) {
		e = next_entry();
		bytes = raft_wal_cost(wal, length(e));
		/* A new leader's no-op is appended even if there is no room. */
		if (command(e) && bytes > room) {
			if (!full || node.last < n_committed)
				break;
			e = entry_new(node.term, true);
		}
		room -= min(room, bytes);
		node_sees_term(e.term);
		node.log[++node.last] = e;
	}
	if (cut || first <= node.last)
		node_submits(cut, first);
}

static void node_commits(void)
{
	u64 bad = overruled(), to = bad ? bad - 1 : node.last;

	if (to <= node.commit)
		return;
	node.commit += 1 + below(to - node.commit);
	while (n_committed < node.commit) {
		n_committed++;
		committed[n_committed] = node.log[n_committed];
	}
}

/* The other nodes commit entries without this node. */
static void others_commit(void)
{
	u64 n = 1 + below(full ? 4 : 40);

	newest_term++;
	while (n--)
		committed[++n_committed] = entry_new(newest_term, full ? below(8) : !below(9));
}

static void node_cuts(void)
{
	u64 to;

	if (node.commit > snapshot.index && below(3)) {
		to = node.commit - (below(2) ? below(node.commit - snapshot.index) : 0);
		snapshot.index = to;
		snapshot.term = committed[to].term;
	}
	if (snapshot.index <= node.base)
		return;
	to = below(2) ? snapshot.index : node.base + 1 + below(snapshot.index - node.base);
	node.base_term = term_at(to);
	node.base = to;
	cuts++;
	node_submits(0, 0);
}

/* The node lags: a leader sends it a snapshot, which replaces the log. */
static void node_installs(void)
{
	u64 to = n_committed - below(min_t(u64, n_committed, 10));

	if (to <= node.commit || (to <= node.last && same(node.log[to], committed[to])))
		return;
	snapshot.index = to;
	snapshot.term = committed[to].term;
	node.base = to;
	node.base_term = snapshot.term;
	node.last = to;
	node.durable = to;
	node.commit = to;
	node_sees_term(snapshot.term);
	installs++;
	node_submits(to + 1, 0);
}

static int read_one(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	struct entry want = node.log[index];

	(void)ctx;
	reads++;
	/* Skip entries that may have been truncated or compacted during the read. */
	if (index > min(node.commit, node.durable) || index <= node.base)
		return 0;
	expect(same(want, (struct entry) { e->term, e->serial }) && e->len == length(want) &&
	       (!e->len || !memcmp(data, command(want)->data, e->len)),
	       "another entry is read at %lu", index);
	return 0;
}

static void somebody_reads(void)
{
	u64 to = min(node.commit, node.durable), from;
	int n;

	if (to <= node.base || disk.off)
		return;
	from = node.base + 1 + below(to - node.base);
	raft_wal_hold(wal);
	n = raft_wal_read(wal, reader, from, 1 + (u32)below(30), (u32)below(100000), read_one,
			  NULL);
	raft_wal_release(wal);
	expect(n >= 0 || n == -ENODATA || disk.off, "entry %lu cannot be read: %d", from, n);
	expect(n != -ENODATA || from <= wal->base_index || from <= snapshot.index,
	       "entry %lu is gone", from);
}

static bool is_full(void)
{
	struct raft_wal_stat st;

	raft_wal_stat(wal, &st);
	return st.full;
}

/*
 * True once in @usual calls.  Seeds that fill the log use @if_full, or @if_waits once it is full.
 */
static bool seldom(u64 usual, u64 if_full, u64 if_waits)
{
	return !below(!full ? usual : is_full() ? if_waits : if_full);
}

static void owner(void)
{
	switch (below(16)) {
	case 0 ... 6:
		node_appends();
		break;
	case 7 ... 9:
		node_commits();
		break;
	case 10:
		if (seldom(3, 300, 4))
			others_commit();
		break;
	case 11 ... 12:
		if (seldom(raft_wal_room(wal) < disk.size / 3 ? 1 : 6, 150, 20))
			node_cuts();
		break;
	case 13:
		if (seldom(4, 100, 30))
			node_installs();
		break;
	default:
		node_hears();
	}
	if (node.seq - node.done > BATCHES / 2)
		node_hears();
}

/* Called while a disk write is in flight, to run concurrent operations. */
static void meanwhile(void)
{
	u64 n = below(4);

	while (n--) {
		if (below(5))
			owner();
		else
			somebody_reads();
	}
}

/* --- boots ------------------------------------------------------------------------ */

static int found_one(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	(void)ctx;
	found[index] = (struct entry) { e->term, e->serial };
	expect(e->len == length(found[index]) &&
	       (!e->len || !memcmp(data, command(found[index])->data, e->len)),
	       "entry %lu has other bytes", index);
	return 0;
}

/* Open the log, and retry if the power fails during the boot. */
static void log_open(struct raft_wal_boot *boot)
{
	static const struct raft_wal_ops ops = { .done = done };
	const struct raft_wal_params params = {
		.name = "t", .group_id = 1, .node_id = 1, .create = true,
	};
	int err, n;

	disk.during = NULL;
	do {
		if (disk.off) {
			mem_disk_power_on(&disk);
			if (!below(4))
				disk.crash_in = (int)below(4);
		}
		err = raft_wal_open(&wal, &disk.file, &params, &ops, NULL, boot);
		boot_crashes += disk.off;
		if (disk.off && !err)
			raft_wal_close(wal, NULL);
	} while (disk.off);
	expect(!err, "the log cannot be opened: %d", err);
	expect(!boot->hs.reach, "the log is damaged");
	disk.crash_in = -1;
	if (boot->last_index > boot->base) {
		u64 at;

		raft_wal_hold(wal);
		for (at = boot->base, n = 1; at < boot->last_index && n > 0; at += n)
			n = raft_wal_read(wal, reader, at + 1, MOST, U32_MAX, found_one, NULL);
		raft_wal_release(wal);
		expect(n > 0 && at == boot->last_index, "entries are read up to %lu only", at);
	}
	disk.during = meanwhile;
	torn += boot->torn;
}

/* Did a snapshot replace the log, with the crash coming before the log was reset? */
static bool is_replaced(const struct raft_wal_boot *boot)
{
	u64 at = snapshot.index;

	if (at == boot->base)
		return at && boot->base_term != snapshot.term;
	return at && (at > boot->last_index || found[at].term != snapshot.term);
}

/* Check that the recovered log keeps all promises made before the boot. */
static void check_promises(const struct raft_wal_boot *boot)
{
	const struct batch *promised = &node.batches[node.done % BATCHES];
	u64 i = max(boot->base, snapshot.index) + 1;

	expect(boot->base <= snapshot.index, "the log begins behind %lu, the snapshot ends at %lu",
	       boot->base, snapshot.index);
	expect(!node.done || boot->hs.term > promised->term ||
	       (boot->hs.term == promised->term &&
		(boot->hs.vote == promised->vote || !promised->vote)),
	       "term %lu and vote %u are found, %lu and %lu were durable", boot->hs.term,
	       boot->hs.vote, promised->term, promised->vote);
	if (is_replaced(boot)) {
		expect(node.durable <= snapshot.index, "a snapshot of %lu replaces durable %lu",
		       snapshot.index, node.durable);
		return;
	}
	for (; i <= max(node.durable, boot->hs.commit); i++) {
		expect(i > node.durable || (i <= boot->last_index && same(found[i], node.log[i])),
		       "entry %lu was durable and is lost", i);
		expect(i > boot->hs.commit || (i <= n_committed && same(found[i], committed[i])),
		       "entry %lu is called committed and is not", i);
	}
}

/* Restart the model from the disk, like boot.c and raft_snapshot_start(). */
static void node_boots(void)
{
	struct raft_wal_boot boot;

	log_open(&boot);
	check_promises(&boot);
	n_handled = n_reports;
	node.told_base = boot.base;
	node.base = boot.base;
	node.base_term = boot.base_term;
	node.last = boot.last_index;
	memcpy(&node.log[boot.base + 1], &found[boot.base + 1],
	       (boot.last_index - boot.base) * sizeof(found[0]));
	node.term = boot.hs.term;
	node.vote = boot.hs.vote;
	node.seq = 0;
	node.done = 0;
	node.cut_seq = 0;
	node.batches[0] = (struct batch) { node.term, node.vote };
	if (is_replaced(&boot)) {
		node.base = snapshot.index;
		node.base_term = snapshot.term;
		node.last = node.base;
	}
	node.durable = node.last;
	node.commit = max(snapshot.index, min(boot.hs.commit, node.last));
	node_sees_term(term_at(node.last));
	if (node.base != boot.base)
		node_submits(0, 0);
}

static void power_fails(void)
{
	crashes++;
	raft_wal_close(wal, NULL);
	node_boots();
}

static void node_stops(void)
{
	struct raft_hard_state hs = { .commit = node.commit };
	u64 last = node.last;
	bool waits;

	disk.during = NULL;
	disk.crash_in = -1;
	while (!raft_wal_is_idle(wal))
		kernel_run();
	waits = is_full();
	node_hears();
	raft_wal_close(wal, &hs);
	closes++;
	node_boots();
	expect(waits || node.last == last, "closed with %lu entries, found %lu", last, node.last);
}

/* --- seeds ------------------------------------------------------------------------ */

static void live(void)
{
	static const u32 sizes[] = { 1 << 20, 1 << 20, 2 << 20, 5 << 20, (1 << 20) + 12288 };
	u32 size;

	full = !(seed % 3);
	size = full ? 1 << 20 : sizes[below(ARRAY_SIZE(sizes))];

	kernel_page_size = below(4) ? 4096 : 65536;
	mem_disk_init(&disk, size, below(2) ? 4096 : 512);
	disk.random += seed;
	if (!below(3))
		disk.file.f_mode &= ~FMODE_CAN_ODIRECT;
	commands_make(below(3) ? 30000 : size > 3 << 20 ? 1 << 20 : 300000);
	memset(&node, 0, sizeof(node));
	memset(&snapshot, 0, sizeof(snapshot));
	n_committed = 0;
	newest_term = 0;
	raft_wal_init();
	reader = raft_wal_reader_new();
	node_boots();
	for (step = 0; step < STEPS && max(node.last, n_committed) < MOST - SPARE; step++) {
		if (disk.crash_in < 0 && !below(full ? 600 : 60))
			disk.crash_in = (int)below(12);
		kernel_ms += below(40);
		if (below(3))
			owner();
		else
			kernel_run();
		if (!below(8))
			somebody_reads();
		waits += is_full();
		if (disk.off)
			power_fails();
		else if (seldom(400, 400, 100))
			node_stops();
	}
	disk.during = NULL;
	laps += wal->tail.lap;
	raft_wal_close(wal, NULL);
	raft_wal_reader_free(reader);
	raft_wal_exit();
	commands_free();
	mem_disk_free(&disk);
}

static void covered(u64 n, const char *what)
{
	char line[100];

	snprintf(line, sizeof(line), "%s: %lu", what, n);
	ok(n, line);
}

int main(int argc, char **argv)
{
	u64 from = 1, to = SEEDS;

	if (argc > 1) {
		from = strtoull(argv[1], NULL, 0);
		to = argc > 2 ? strtoull(argv[2], NULL, 0) : from;
		kernel_talks = from == to;
	}
	for (seed = from; seed <= to; seed++)
		live();
	covered(crashes, "losses of power, after each of which the log keeps its promises");
	covered(boot_crashes, "more while it was opened");
	covered(torn, "writes that were torn");
	covered(closes, "ends in order");
	covered(truncations, "truncations");
	covered(cuts, "cuts behind a snapshot");
	covered(installs, "logs replaced by a snapshot");
	covered(laps, "times round the ring");
	covered(reads, "entries read meanwhile");
	covered(waits, "steps for which an entry waited for room");
	return tap_done();
}
