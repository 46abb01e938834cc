// SPDX-License-Identifier: GPL-2.0
/*
 * wal_repair_test.c - a running log repairs itself from memory, and never makes anything worse.
 *
 * The test plays the owner, and keeps the entries in memory.  A repair must restore the very bytes
 * that the disk had, and write no other block.
 */
#include "mem_disk.h"
#include "format/disk.h"
#include "lib/payload.h"
#include "tap.h"
#include "wal/raft_wal.h"

#define DISK_BYTES	(2 << 20)
#define BLOCK		4096
#define RING		RAFT_DISK_DATA_POS
#define ENTRIES		8192

static struct mem_disk disk;
static struct raft_wal *wal;
static struct raft_wal_boot boot;
static struct raft_entry entries[ENTRIES];
static u64 seq, base, last, applied, evicted, term;
static u64 applies_at;		/* kernel_ms from which all entries count as applied */
static int failed;
static void (*after_recall)(void);
static u8 good[DISK_BYTES];	/* the disk before the damage */

const struct raft_entry *wal_test_entry(const struct raft *r, u64 index)
{
	return &entries[index];
}

static void done(void *ctx, u64 batch, u64 index, u64 of_term, int error)
{
	failed = error ?: failed;
}

static int recall(void *ctx, u64 index, struct raft_entry *e)
{
	if (index > applied && kernel_ms < applies_at)
		return -EAGAIN;
	if (index <= max(base, evicted))
		return -ENOENT;
	*e = entries[index];
	raft_payload_get(e->payload);
	if (after_recall)
		after_recall();
	return 0;
}

static int log_open(void)
{
	static const struct raft_wal_ops ops = { .done = done, .entry = recall };
	const struct raft_wal_params params = {
		.name = "t", .group_id = 1, .node_id = 1, .create = true,
	};

	seq = 0;
	failed = raft_wal_open(&wal, &disk.file, &params, &ops, NULL, &boot);
	return failed;
}

static void submit_later(struct raft_persist b)
{
	b.seq = ++seq;
	raft_wal_submit(wal, NULL, &b);
}

static void submit(struct raft_persist b)
{
	submit_later(b);
	while (kernel_run())
		;
}

/* Replace the entries from @first on with @n entries of @len bytes.  Returns their batch. */
static struct raft_persist make_entries(u64 first, u32 n, u32 len)
{
	struct raft_persist b = {
		.what = RAFT_PERSIST_ENTRIES | (first <= last ? RAFT_PERSIST_TRUNCATE : 0),
		.truncate_from = first, .first = first, .last = first + n - 1,
	};

	term += first <= last;
	for (last = first - 1; last < b.last;) {
		struct raft_payload *p = len ? raft_payload_alloc(len, GFP_KERNEL) : NULL;

		raft_payload_put(entries[++last].payload);
		if (p)
			memset(p->data, (int)((last + term) % 255 + 1), len);
		entries[last] = (struct raft_entry) {
			.term = term, .serial = last, .incarnation = 1, .origin = 1, .len = len,
			.type = RAFT_ENTRY_COMMAND, .payload = p,
		};
	}
	return b;
}

static void append(u32 n, u32 len)
{
	submit(make_entries(last + 1, n, len));
}

static void commit(u64 index)
{
	applied = index;
	submit((struct raft_persist) {
		.what = RAFT_PERSIST_HARD_STATE, .hs = { .term = term, .commit = index },
	});
}

static void compact(u64 index)
{
	base = index;
	submit((struct raft_persist) {
		.what = RAFT_PERSIST_BASE, .base = index, .base_term = entries[index].term,
	});
}

static void begin(u32 block)
{
	mem_disk_init(&disk, DISK_BYTES, block);
	disk.remaps = true;
	base = 0;
	last = 0;
	applied = 0;
	evicted = 0;
	term = 1;
	applies_at = U64_MAX;
	if (log_open())
		abort();
}

static void end(void)
{
	raft_wal_close(wal, NULL);
	mem_disk_free(&disk);
}

static void settle(void)
{
	commit(last);
	memcpy(good, disk.medium, DISK_BYTES);
}

/* A log of 300 committed entries in writes of three, each write in a block of its own. */
static void begin_plain(void)
{
	begin(BLOCK);
	while (last < 300)
		append(3, 1000);
	settle();
}

/* Where the command of entry @index begins in that log. */
static u64 command_of(u64 index)
{
	return RING + (index - 1) / 3 * BLOCK + (index - 1) % 3 * 1152 + 128;
}

/* A log that has wrapped, with truncations, a restart, and a base in the middle of a write. */
static void begin_varied(u32 block)
{
	static const u32 lengths[] = { 0, 40, 384, 3000, 9000, 70000 };

	begin(block);
	append(20, 60000);
	compact(20);
	append(9, 100);
	compact(24);
	for (u32 i = 0; i < 36; i++) {
		append(1 + i % 5, lengths[i % 6]);
		if (i % 11 == 3)
			submit(make_entries(last - 1, 3, 200));
		if (i == 20) {
			raft_wal_close(wal, NULL);
			log_open();
		}
	}
	settle();
}

static void scrub(int steps)
{
	while (steps--)
		while (raft_wal_scrub(wal))
			;
}

static struct raft_wal_damage found(void)
{
	struct raft_wal_damage d;

	raft_wal_damage(wal, &d);
	return d;
}

static void overwrite(u64 pos, int byte, u64 len)
{
	memset(disk.medium + pos, byte, len);
	memset(disk.cache + pos, byte, len);
}

static void flip(u64 pos)
{
	overwrite(pos, disk.medium[pos] ^ 0xff, 1);
}

static void unreadable(u64 pos, u64 len)
{
	disk.bad_from = pos;
	disk.bad_to = pos + len;
	disk.bad_until = U64_MAX;
	disk.bad_error = -EIO;
}

static void empty_file(void)
{
	overwrite(0, 0, DISK_BYTES);
	disk.inode.i_size = 0;
}

static int judge(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	const struct raft_payload *p = entries[index].payload;

	return e->term != entries[index].term || e->len != entries[index].len ||
	       (p && memcmp(data, p->data, e->len)) ? -EINVAL : 0;
}

/* Return the last entry that can be read after the base. */
static u64 readable(u64 after)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	int n;

	while ((n = raft_wal_read(wal, rd, after + 1, ENTRIES, U32_MAX, judge, NULL)) > 0)
		after += n;
	raft_wal_reader_free(rd);
	return after;
}

static bool restarts_whole(void)
{
	bool worked = !failed;

	raft_wal_close(wal, NULL);
	if (log_open())
		abort();
	return worked && !boot.hs.reach && boot.last_index == last && readable(boot.base) == last;
}

/* Returns the number of writes in three steps of the scrub. */
static u64 scrub_writes(void)
{
	u64 before = disk.writes;

	scrub(3);
	return disk.writes - before;
}

/* --- repairs ------------------------------------------------------------ */

static void test_each_block(u32 block, const char *name)
{
	u32 repairs = 0, wrong = 0;

	begin_varied(block);
	wrong += scrub_writes() || found().repaired;
	for (u64 pos = BLOCK, kind = 0; pos < DISK_BYTES; pos += kind % 2 ? BLOCK : 3 * BLOCK) {
		u64 writes;

		if (++kind % 3 == 0)
			flip(pos + kind * 67 % BLOCK);
		else if (kind % 3 == 1)
			overwrite(pos, 0, BLOCK);
		else
			unreadable(pos, BLOCK);
		writes = scrub_writes();
		repairs += !!writes;
		wrong += writes && (disk.last_pos < pos ||
				    disk.last_pos + disk.last_len > pos + BLOCK);
		/* A small write cannot end the read error of a block that it shares. */
		if (block < BLOCK || !writes)
			disk.bad_until = 0;
		scrub(1);
		wrong += found().damaged || readable(base) != last;
	}
	ok(!wrong && repairs > 100 && restarts_whole(), name);
	end();
}

static void test_alarm(void)
{
	begin_plain();
	flip(command_of(100));
	scrub(1);
	ok(!memcmp(good, disk.medium, DISK_BYTES), "a repair restores the same bytes");
	ok(found().damaged && found().repaired, "the alarm lasts beyond the repair");
	scrub(1);
	ok(!found().damaged && found().repaired && !found().snapshot_requests,
	   "a clean pass ends the alarm, but the repair stays visible");
	end();
}

static void test_whole_file(void)
{
	static u8 old[DISK_BYTES];

	begin_varied(512);
	empty_file();
	scrub(1);
	ok(restarts_whole(), "an emptied file is rewritten in one step");
	empty_file();
	append(2, 100);
	disk.inode.i_size = DISK_BYTES;
	commit(last - 1);
	scrub(1);
	ok(restarts_whole(), "... also if the node has written to it since");
	overwrite(0, 0, 65536);
	scrub(1);
	ok(restarts_whole(), "so is a file whose start was zeroed");
	memcpy(old, disk.medium, DISK_BYTES);
	append(50, 3000);
	commit(last);
	memcpy(disk.medium, old, DISK_BYTES);
	scrub(1);
	ok(restarts_whole(), "... and an old copy");
	end();
	begin(BLOCK);
	append(2, 100);
	append(3, 340000);
	append(1, 700000);
	settle();
	empty_file();
	scrub(1);
	ok(!memcmp(good + RING, disk.medium + RING, DISK_BYTES - RING), "large records are whole");
	end();
}

static void test_beside_unavailable_entries(void)
{
	begin_plain();
	evicted = 99;
	append(3, 1000);
	flip(command_of(100));
	flip(command_of(300));
	scrub(2);
	ok(!found().damaged && restarts_whole(),
	   "evicted and uncommitted entries near the damage do not prevent a repair");
	end();
}

static void test_evicted(bool is_unreadable, const char *name)
{
	begin_plain();
	evicted = 200;
	if (is_unreadable)
		unreadable(RING + 10 * BLOCK, BLOCK);
	else
		flip(command_of(30));
	flip(command_of(290));
	scrub(4);
	ok(found().damaged && found().snapshot_requests && !failed, name);
	ok(disk.medium[command_of(290)] == good[command_of(290)],
	   "... and later damage is repaired");
	compact(200);
	scrub(2);
	ok(!found().damaged && restarts_whole(), "... until a compaction ends it");
	end();
}

static void test_reader_reports(void)
{
	begin_plain();
	evicted = last;
	flip(command_of(100));
	ok(readable(0) == 99 && found().damaged && found().suspected, "a reader raises the alarm");
	end();
	begin_plain();
	unreadable(RING + 10 * BLOCK, BLOCK);
	ok(readable(0) == 30 && !found().damaged && found().suspected,
	   "a reader leaves a read error to the scrub");
	disk.bad_until = 0;
	ok(!scrub_writes() && !found().damaged && !found().suspected, "... which may find none");
	end();
}

static void test_disk_away(void)
{
	begin_plain();
	unreadable(0, DISK_BYTES);
	ok(!scrub_writes() && !found().damaged, "a disk that is away gets no write and no alarm");
	append(1, 100);
	scrub(1);
	ok(found().damaged, "a disk that takes writes, but stays unreadable, is an alarm");
	end();
}

/* --- a repair makes nothing worse --------------------------------------- */

static void test_proof(void)
{
	struct raft_payload *p;

	begin_plain();
	flip(command_of(100));
	p = entries[100].payload;
	p->data[500] ^= 1;
	ok(!scrub_writes() && found().damaged,
	   "a command that has changed in memory is not written");
	p->data[500] ^= 1;
	entries[100].serial++;
	ok(!scrub_writes() && found().damaged, "nor is an entry whose header has changed");
	overwrite(RING + 99 * BLOCK, 0, BLOCK);
	entries[300].serial++;
	ok(!scrub_writes(), "... even if it is the last entry");
	end();
}

static void partition_table(void)
{
	disk.inode.i_mode = S_IFBLK;
	overwrite(0, 0x55, 512);
}

static void raid_superblock(void)
{
	disk.inode.i_mode = S_IFBLK;
	overwrite(BLOCK, 0, BLOCK);
	overwrite(BLOCK, 0xfc, 256);
}

static void wiped_device(void)
{
	disk.inode.i_mode = S_IFBLK;
	overwrite(0, 0, DISK_BYTES);
}

static void short_text(void)
{
	empty_file();
	overwrite(0, 'x', 10);
	disk.inode.i_size = 10;
}

static void image_with_leading_zeros(void)
{
	overwrite(0, 0, DISK_BYTES);
	overwrite(65536, 'x', BLOCK);
}

static void emptied_and_open(void)
{
	empty_file();
	disk.inode.i_writecount.v = 2;
}

/* Another instance of this node starts on a copy of the disk.  Keep @len bytes at @pos of it. */
static void twin_writes(u64 pos, u64 len)
{
	const struct raft_wal_params params = { .name = "twin", .group_id = 1, .node_id = 1 };
	static const struct raft_wal_ops ops = { .done = done };
	struct raft_persist b = {
		.what = RAFT_PERSIST_TRUNCATE | RAFT_PERSIST_ENTRIES, .seq = 1,
		.truncate_from = 298, .first = 298, .last = 300,
	};
	struct raft_wal_boot twin_boot;
	struct raft_wal *twin;
	struct mem_disk copy;

	mem_disk_init(&copy, DISK_BYTES, BLOCK);
	memcpy(copy.medium, good, DISK_BYTES);
	if (raft_wal_open(&twin, &copy.file, &params, &ops, NULL, &twin_boot))
		abort();
	raft_wal_submit(twin, NULL, &b);
	while (kernel_run())
		;
	memcpy(disk.medium + pos, copy.medium + pos, len);
	/* The mock has one queue for all logs, and it must be empty when a log is closed. */
	kernel_ms += 10000;
	while (kernel_run())
		;
	raft_wal_close(twin, NULL);
	mem_disk_free(&copy);
}

static void twin_head(void)
{
	twin_writes(0, RING);
}

static void twin_records(void)
{
	memcpy(disk.medium, good, DISK_BYTES);
	twin_writes(RING, DISK_BYTES - RING);
}

static void test_foreign(void (*take_over)(void), const char *name)
{
	u64 size;

	begin_plain();
	flip(command_of(100));
	take_over();
	size = disk.inode.i_size;
	ok(!scrub_writes() && disk.inode.i_size == size && found().damaged &&
	   !found().snapshot_requests, name);
	end();
}

static void test_twin_is_remembered(void)
{
	begin_plain();
	flip(command_of(100));
	twin_head();
	scrub(1);
	for (int i = 0; i < 9; i++)
		commit(last);
	ok(!scrub_writes(), "... even after this node has overwritten that hard state");
	end();
}

static int recalls_left;

static void ring_turns(void)
{
	if (--recalls_left)
		return;
	compact(last);
	while (last < 300 + 3 * 507)
		append(3, 1000);
}

/* The ring turns while the entry is proved, or between its comparison and its write. */
static void test_space_reused(void)
{
	u32 wrong = 0;

	after_recall = ring_turns;
	for (int recalls = 1; recalls <= 2; recalls++) {
		begin_plain();
		flip(command_of(290));
		recalls_left = recalls;
		scrub(1);
		wrong += recalls_left || !restarts_whole();
		end();
	}
	after_recall = NULL;
	ok(!wrong, "a repair does not write to space that was reused meanwhile");
}

static void test_failed_write(void)
{
	begin_plain();
	flip(command_of(100));
	disk.drops_bytes = BLOCK;
	scrub(1);
	append(3, 1000);
	ok(found().damaged && !found().repaired && !failed,
	   "a failed repair does not fail the log");
	scrub(2);
	ok(!found().damaged && restarts_whole(), "... and the next pass repeats it");
	end();
}

static void lose_repair(void)
{
	overwrite(command_of(100), 0, 1);
}

static void test_lost_write(void)
{
	begin_plain();
	disk.before_read = lose_repair;
	ok(scrub_writes() == 6 && found().damaged, "a repair that does not hold causes no loop");
	disk.before_read = NULL;
	end();
}

static u64 busy_ns;

static void slow_write(void)
{
	struct raft_wal_stat st;

	kernel_ms += 5000;
	raft_wal_stat(wal, &st);
	busy_ns = st.busy_ns;
}

static void test_hang(void)
{
	begin_plain();
	flip(command_of(100));
	kernel_ms++;
	disk.during = slow_write;
	scrub(1);
	disk.during = NULL;
	ok(busy_ns == 5000000000ULL, "a repair that hangs is a write in progress");
	end();
}

static void damage_blocks(void)
{
	flip(command_of(101));
	overwrite(RING + 50 * BLOCK, 0, 3 * BLOCK);
	flip(command_of(299));
}

static void damage_slot_0(void)
{
	overwrite(BLOCK, 0, BLOCK);
}

static void damage_slot_1(void)
{
	overwrite(2 * BLOCK, 0, BLOCK);
}

/* Cut the power at each write.  With @spoil, the cut also destroys the blocks of that write. */
static void test_power_cuts(void (*damage)(void), u64 before, bool spoil, const char *name)
{
	u32 cuts = 0, lost = 0;

	for (int round = 0; round < 48; round++) {
		begin_plain();
		damage();
		disk.random += round;
		disk.crash_in = round % 4;
		scrub(1);
		cuts += disk.off;
		if (disk.off && spoil)
			overwrite(disk.last_pos, 0xee, disk.last_len);
		disk.off = true;
		raft_wal_close(wal, NULL);
		mem_disk_power_on(&disk);
		if (log_open()) {
			lost++;
			mem_disk_free(&disk);
			continue;
		}
		/* The node must also know that it lacks the rest. */
		lost += readable(0) < before || (boot.last_index < last && boot.hs.reach < last);
		end();
	}
	ok(cuts && !lost, name);
}

/* --- damage stops no log ------------------------------------------------ */

static void test_truncation(void)
{
	u32 wrong = 0;

	for (int kind = 0; kind < 4; kind++) {
		begin_plain();
		append(6, 1000);
		if (kind == 0)
			flip(command_of(296));
		else if (kind == 1)
			unreadable(RING + 99 * BLOCK, BLOCK);
		else if (kind == 2)
			overwrite(RING, 0, 100 * BLOCK);
		else
			flip(command_of(301));
		applies_at = kind == 3 ? kernel_ms + 500 : U64_MAX;
		submit(make_entries(303, 2, 500));
		commit(last);
		scrub(2);
		wrong += !restarts_whole();
		end();
	}
	ok(!wrong, "a truncation gets past damage, which is repaired afterwards");
	begin_plain();
	append(6, 1000);
	flip(command_of(296));
	submit_later(make_entries(305, 1, 500));
	submit_later(make_entries(302, 4, 700));
	applied = last;
	while (kernel_run())
		;
	ok(failed == -EILSEQ, "it does not trust entries that a later truncation has replaced");
	end();
}

static void test_snapshot_replaces_log(void)
{
	begin_plain();
	append(6, 1000);
	flip(command_of(302));
	base = 304;
	applied = base;
	last = base;
	submit((struct raft_persist) {
		.what = RAFT_PERSIST_TRUNCATE | RAFT_PERSIST_BASE, .truncate_from = base + 1,
		.base = base, .base_term = ++term,
	});
	append(3, 1000);
	ok(restarts_whole() && boot.base == base, "the leader's snapshot replaces a damaged log");
	end();
}

static void test_compaction(void)
{
	struct raft_wal_stat st;

	begin_plain();
	flip(command_of(110));
	raft_wal_prepare_base(wal, 131);
	compact(131);
	ok(restarts_whole() && boot.base == 131, "a compaction gets past damage, and so ends it");
	end();
	begin_plain();
	flip(command_of(110));
	compact(131);
	raft_wal_stat(wal, &st);
	ok(!failed && st.base == 131 && found().damaged, "without memory, it stops at the damage");
	compact(250);
	ok(restarts_whole() && boot.base == 250, "... and the next compaction drops the rest");
	end();
}

int main(void)
{
	raft_wal_init();
	test_each_block(BLOCK, "damage to any block is repaired by a write to that block alone");
	test_each_block(512, "... also on a disk with small sectors");
	test_alarm();
	test_whole_file();
	test_beside_unavailable_entries();
	test_evicted(false, "damage to an evicted entry is an alarm, and asks for a snapshot");
	test_evicted(true, "so is a read error");
	test_reader_reports();
	test_disk_away();
	test_proof();
	test_foreign(partition_table, "nothing is written to a device with a partition table");
	test_foreign(raid_superblock, "... to a member of a RAID");
	test_foreign(wiped_device, "... to a wiped device");
	test_foreign(short_text, "... to a short file with other content");
	test_foreign(image_with_leading_zeros, "... to an image that begins with zeros");
	test_foreign(emptied_and_open, "... to an emptied file that a program has open");
	test_foreign(twin_head, "... to a log with the hard state of another instance");
	test_twin_is_remembered();
	test_foreign(twin_records, "... or with its records");
	test_space_reused();
	test_failed_write();
	test_lost_write();
	test_hang();
	test_power_cuts(damage_blocks, 100, false,
			"a power cut in a repair loses no readable entry");
	test_power_cuts(damage_blocks, 99, true, "a spoiled write costs no entry of another block");
	test_power_cuts(damage_slot_0, 300, true, "... nor the hard state in slot 1");
	test_power_cuts(damage_slot_1, 300, true, "... or in slot 0");
	test_truncation();
	test_snapshot_replaces_log();
	test_compaction();
	for (u32 i = 0; i < ENTRIES; i++)
		raft_payload_put(entries[i].payload);
	raft_wal_exit();
	return tap_done();
}
