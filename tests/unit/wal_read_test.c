// SPDX-License-Identifier: GPL-2.0
/*
 * wal_read_test.c - injects read errors and corruption into a log that is in use.
 *
 * Each fault is tried at each position.  A read may fail, and the log may stop.  But no reader may
 * get a wrong entry, and no entry may be missing at the next start.  The scrub must report the
 * damage, and nothing else.  These logs have no entries in memory: wal_repair_test.c tests repairs.
 */
#include "mem_disk.h"
#include "lib/payload.h"
#include "tap.h"
#include "wal/raft_wal.h"

#define DISK_BYTES	(1 << 20)
#define BLOCK		4096
#define RING		16384	/* where the records begin */
#define ENTRIES		256

static struct mem_disk disk;
static struct raft_wal *wal;
static struct raft_wal_boot boot;
static u64 terms[ENTRIES];	/* expected term of each entry */
static u64 seq, last;
static int failed;
static u32 len;			/* length of each command */
static u32 wrong, refused;	/* counts of wrong entries and of failed reads */

static void done(void *ctx, u64 batch, u64 index, u64 term, int error)
{
	if (error)
		failed = error;
}

static void log_open(void)
{
	static const struct raft_wal_ops ops = { .done = done };
	const struct raft_wal_params params = {
		.name = "t", .group_id = 1, .node_id = 1, .create = true,
	};

	seq = 0;
	failed = raft_wal_open(&wal, &disk.file, &params, &ops, NULL, &boot);
	if (failed)
		abort();
}

static void log_restart(void)
{
	raft_wal_close(wal, NULL);
	log_open();
}

/* Mock of the core's entry lookup.  The test passes the payload in @r. */
const struct raft_entry *wal_test_entry(const struct raft *r, u64 index)
{
	static struct raft_entry e;

	e = (struct raft_entry) {
		.term = terms[index], .serial = index, .incarnation = 1, .origin = 1,
		.type = RAFT_ENTRY_COMMAND, .len = len, .payload = (void *)r,
	};
	return &e;
}

static void submit(struct raft_payload *p, struct raft_persist *b)
{
	b->seq = ++seq;
	raft_wal_submit(wal, (void *)p, b);
	while (kernel_run())
		;
}

/* Replace the log from @first on with @n entries, in one write.  Each payload byte is the term. */
static void log_write(u64 first, u64 n, u64 term)
{
	struct raft_payload *p = raft_payload_alloc(len, GFP_KERNEL);
	struct raft_persist b = {
		.what = RAFT_PERSIST_ENTRIES | (first <= last ? RAFT_PERSIST_TRUNCATE : 0),
		.truncate_from = first, .first = first, .last = first + n - 1,
	};

	memset(p->data, (int)term, len);
	for (last = first - 1; last < b.last; last++)
		terms[last + 1] = term;
	submit(p, &b);
	raft_payload_put(p);
}

static void log_cut(u64 index)
{
	struct raft_persist b = {
		.what = RAFT_PERSIST_BASE, .base = index, .base_term = terms[index],
	};

	submit(NULL, &b);
}

static int judge(void *ctx, u64 index, const struct raft_entry *e, const u8 *data)
{
	wrong += e->term != terms[index] || data[0] != e->term || data[len - 1] != e->term;
	return 0;
}

/* Read from @first to the end of the log, or until a read fails. */
static void log_read(u64 first)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	int n = 1;

	for (; first <= last && n > 0; first += n)
		n = raft_wal_read(wal, rd, first, ENTRIES, 65536, judge, NULL);
	refused += n <= 0;
	raft_wal_reader_free(rd);
}

static void begin_on(u64 disk_bytes, u32 bytes)
{
	mem_disk_init(&disk, disk_bytes, BLOCK);
	log_open();
	len = bytes;
	last = 0;
}

static void begin(u32 bytes)
{
	begin_on(DISK_BYTES, bytes);
}

static void end(void)
{
	raft_wal_close(wal, NULL);
	mem_disk_free(&disk);
}

static void unreadable(u64 from, u64 to)
{
	disk.bad_from = from;
	disk.bad_to = to;
	disk.bad_until = U64_MAX;
	disk.bad_error = -EIO;
}

/* --- a record that is read twice ---------------------------------------- */

static int reads_left;
static void (*mishap)(void);

static void count_read(void)
{
	if (!--reads_left)
		mishap();
}

static void disk_fails(void)
{
	unreadable(0, DISK_BYTES);
}

/* The ring wraps around and overwrites the entries that are being read. */
static void ring_turns(void)
{
	log_cut(100);
	while (last < 200)
		log_write(last + 1, 1, 2);
}

static void test_read_again(void (*what)(void), const char *name)
{
	int n;

	wrong = 0;
	refused = 0;
	mishap = what;
	for (n = 1; n <= 8; n++) {
		begin(5000);
		while (last < 120)
			log_write(last + 1, 1, 1);
		/* After a compaction, a reader also checks the start of the ring. */
		log_cut(30);
		reads_left = n;
		disk.before_read = count_read;
		log_read(31);
		disk.before_read = NULL;
		end();
	}
	ok(!wrong && refused, name);
}

static void memory_returns(void)
{
	disk.bad_until = reads_left-- > 0 ? U64_MAX : 0;
}

static void test_no_memory(void)
{
	begin(5000);
	log_write(1, 9, 1);
	unreadable(0, DISK_BYTES);
	disk.bad_error = -ENOMEM;
	reads_left = 3;
	disk.before_read = memory_returns;
	log_cut(4);
	ok(!failed && reads_left < 0, "a cut waits for the memory to read the log");
	end();
}

/* --- truncated records -------------------------------------------------- */

/*
 * Leave the truncated entries 3 and 4 of term 1 on the disk, right after entry 2.  Their
 * replacements start in the next block.  A second truncation then erases the first from the hard
 * state.
 */
static void overrule(bool restart, bool cut)
{
	begin(64);
	log_write(1, 4, 1);
	if (cut)
		log_cut(2);
	log_write(3, 1, 2);
	while (last < 9)
		log_write(last + 1, 1, 2);
	log_write(9, 1, 3);
	if (restart)
		log_restart();
}

/* Toggle fault @n: an unreadable block, or a flipped bit in a header or a command. */
static void toggle_fault(int n)
{
	u64 block = RING + n / 3 * BLOCK;

	if (n % 3)
		disk.medium[block + (n % 3 == 1 ? 40 : 140)] ^= 1;
	else if (disk.bad_until)
		disk.bad_until = 0;
	else
		unreadable(block, block + BLOCK);
}

static void read_each(void)
{
	u64 i;

	for (i = 1; i <= last; i++)
		log_read(i);
}

static void cut_after(void)
{
	log_cut(3);
}

static void truncate_after(void)
{
	log_write(5, 1, 4);
	if (failed) {
		terms[5] = 2;
		last = 9;
	}
}

/* Returns how many logs had lost entries at the next start. */
static u32 try_faults(void (*use)(void), bool restart, bool cut)
{
	u32 lost = 0;
	int n;

	for (n = 0; n < 3 * 3; n++) {
		overrule(restart, cut);
		toggle_fault(n);
		use();
		toggle_fault(n);
		log_restart();
		refused = 0;
		log_read(boot.base + 1);
		lost += refused || boot.last_index != last;
		end();
	}
	return lost;
}

static void test_overruled(void (*use)(void), const char *name)
{
	u32 lost = 0;
	int i;

	wrong = 0;
	for (i = 0; i < 4; i++)
		lost += try_faults(use, i & 1, i & 2);
	ok(!wrong && !lost, name);
}

static void read_beside_cut(void)
{
	disk.during = NULL;
	unreadable(RING + BLOCK, RING + 2 * BLOCK);
	log_read(4);
}

/* The block with the replacement entry becomes unreadable while the new base is being written. */
static void test_during_cut(void)
{
	wrong = 0;
	overrule(false, false);
	disk.during = read_beside_cut;
	log_cut(3);
	ok(!disk.during && !wrong, "a reader gets no overruled entry during a cut");
	end();
}

/* Each truncation needs a position mark.  Use far more than a log of this size starts with. */
static void test_many_epochs(void)
{
	u64 term;

	wrong = 0;
	refused = 0;
	begin(64);
	for (term = 1; term <= 100; term++) {
		log_write(term, 2, term);
		if (term == 5)
			log_cut(3);
	}
	log_read(4);
	log_restart();
	log_read(4);
	ok(!wrong && !refused && !failed, "a log with a hundred truncations is read whole");
	unreadable(RING + 90 * BLOCK, RING + 91 * BLOCK);
	log_read(4);
	ok(!wrong && refused, "... and a late one of them hides what it overruled");
	end();
}

/* --- a block that was unreadable at boot -------------------------------- */

/*
 * Recovery cannot read the replacement entries, so it keeps the truncated ones.  If the block
 * becomes readable again, a read must fail rather than give the core different entries.
 */
static void test_readable_again(bool cut)
{
	overrule(true, cut);
	unreadable(RING + BLOCK, RING + 2 * BLOCK);
	log_restart();
	disk.bad_until = 0;
	last = boot.last_index;
	refused = 0;
	log_read(boot.base + 1);
	ok(last == 4 && boot.hs.reach && refused,
	   cut ? "... also if they begin the log" :
		 "a read finds other records than recovery did");
	end();
}

/*
 * Recovery reads from a mirror that has missed a truncation, and later reads come from the other
 * mirror.  The entries there have valid checksums, but the entry after them does not continue them.
 */
static void test_other_mirror(void)
{
	static u8 stale[DISK_BYTES], current[DISK_BYTES];

	begin(64);
	while (last < 3)
		log_write(last + 1, 1, 1);
	memcpy(stale, disk.medium, DISK_BYTES);
	log_write(3, 1, 2);
	raft_wal_close(wal, NULL);
	memcpy(current, disk.medium, DISK_BYTES);
	memcpy(disk.medium, stale, DISK_BYTES);
	log_open();
	log_write(4, 1, 3);
	memcpy(disk.medium + RING + 2 * BLOCK, current + RING + 2 * BLOCK, BLOCK);
	refused = 0;
	log_read(1);
	ok(boot.last_index == 3 && refused, "... also if the log has grown since");
	end();
}

static void test_still_unreadable(void)
{
	begin(64);
	while (last < 60)
		log_write(last + 1, 1, 1);
	unreadable(RING + 9 * BLOCK, RING + 10 * BLOCK);
	log_restart();
	ok(boot.last_index == 9 && boot.hs.reach == 60, "a log knows how far it went");
	log_restart();
	ok(boot.last_index == 9 && boot.hs.reach == 60, "... also after another start");
	end();
}

/* --- read-ahead ---------------------------------------------------------- */

static void test_read_once(u32 bytes, const char *name)
{
	begin(bytes);
	wrong = 0;
	refused = 0;
	while (last < 900000 / bytes)
		log_write(last + 1, 1, 1);
	log_cut(1);
	disk.bytes_read = 0;
	log_read(2);
	/* Checking the start of the ring costs two extra read-ahead windows, once. */
	ok(!wrong && !refused && disk.bytes_read <= DISK_BYTES + (256 << 10), name);
	end();
}

static bool reads(struct raft_wal_reader *rd, u64 index)
{
	return raft_wal_read(wal, rd, index, 1, 0, judge, NULL) == 1 && !wrong;
}

static void test_stale_read_ahead(void)
{
	struct raft_wal_reader *rd = raft_wal_reader_new();
	bool good;

	begin(64);
	wrong = 0;
	while (last < 5)
		log_write(last + 1, 1, 1);
	unreadable(RING + 2 * BLOCK, RING + 3 * BLOCK);
	good = reads(rd, 1);
	unreadable(0, 0);
	ok(good && reads(rd, 2) && reads(rd, 3), "a read error in the read-ahead is not kept");
	log_write(4, 2, 2);
	ok(reads(rd, 4), "nor is a truncated entry");
	log_write(6, 1, 2);
	ok(reads(rd, 5) && reads(rd, 6), "nor the empty space after the last entry");
	raft_wal_reader_free(rd);
	end();
}

/* --- the scrub ---------------------------------------------------------- */

#define MIB	(1 << 20)

static u64 read_before, largest_read;

static void note_read(void)
{
	largest_read = max(largest_read, disk.bytes_read - read_before);
	read_before = disk.bytes_read;
}

static void log_commit(u64 index)
{
	struct raft_persist b = {
		.what = RAFT_PERSIST_HARD_STATE, .hs = { .term = terms[last], .commit = index },
	};

	submit(NULL, &b);
}

/* Begin a log of @mib MiB with @n committed entries. */
static void begin_committed(u64 mib, u32 bytes, u64 n)
{
	begin_on(mib * MIB, bytes);
	while (last < n)
		log_write(last + 1, 1, 1);
	log_commit(last);
}

/* Make up to @n steps.  Returns the number of the first step that ends with the alarm, or 0. */
static int scrub(int n)
{
	for (int step = 1; step <= n; step++) {
		while (raft_wal_scrub(wal))
			;
		if (raft_wal_is_damaged(wal))
			return step;
	}
	return 0;
}

static void flip(u64 pos)
{
	disk.medium[pos] ^= 0xff;
}

static void test_scrub_pace(void)
{
	u64 writes, first_step;

	begin_committed(16, 250000, 48);
	writes = disk.writes;
	read_before = disk.bytes_read;
	first_step = disk.bytes_read;
	disk.before_read = note_read;
	ok(!scrub(1), "the scrub accepts an intact log");
	first_step = disk.bytes_read - first_step;
	ok(first_step >= 4 * MIB && first_step < 5 * MIB, "a step reads about 4 MiB");
	flip(10 * MIB + MIB / 2);
	ok(scrub(4) == 2, "the step that reaches the damage reports it");
	note_read();
	ok(largest_read == RAFT_SCRUB_READ, "no read exceeds 128 KiB, even for a large command");
	ok(disk.writes == writes && !failed, "the scrub neither writes nor fails the log");
	ok(raft_scrub_step_bytes(8ULL << 30) * 288 >= 8ULL << 30, "a pass takes at most a day");
	disk.before_read = NULL;
	scrub(1);
	ok(raft_wal_is_damaged(wal), "a step that stops short of the damage keeps the alarm");
	log_cut(48);
	scrub(1);
	ok(!raft_wal_is_damaged(wal), "a whole pass after its compaction ends the alarm");
	end();
}

static void test_scrub_head(void)
{
	static u8 old[RING];

	begin_committed(1, 100, 3);
	memcpy(old, disk.medium, RING);
	log_commit(last);
	flip(BLOCK + 24);
	ok(!scrub(1), "one bad copy of a hard state is no damage");
	flip(BLOCK + BLOCK / 2 + 24);
	ok(scrub(1), "two bad copies are");
	log_commit(last);
	log_commit(last);
	ok(!scrub(1), "new hard states repair that");
	disk.inode.i_size--;
	ok(scrub(1), "the scrub notices a shorter file");
	disk.inode.i_size++;
	flip(40);
	flip(BLOCK / 2 + 40);
	ok(scrub(1), "... a bad superblock");
	memcpy(disk.medium, old, RING);
	ok(scrub(1), "... and an old hard state");
	end();
}

/* The first read of the hard state sees both copies of a slot torn, and the next one does not. */
static void tear_state(void)
{
	flip(BLOCK + 24);
	flip(BLOCK + BLOCK / 2 + 24);
	if (!--reads_left)
		disk.before_read = NULL;
}

static void test_scrub_torn_read(void)
{
	begin_committed(1, 100, 3);
	reads_left = 2;
	disk.before_read = tear_state;
	ok(!scrub(1), "a read that overlaps a write of the hard state raises no alarm");
	end();
}

/* The log has wrapped, and an earlier leader's entries lie behind a truncation. */
static void begin_wrapped(void)
{
	begin_committed(3, 30000, 80);
	log_cut(60);
	while (last < 115)
		log_write(last + 1, 1, 1);
	for (log_write(106, 1, 2); last < 125;)
		log_write(last + 1, 1, 2);
	log_commit(last);
}

static void test_scrub_read_errors(void)
{
	u32 alarms = 0;

	begin_wrapped();
	wrong = 0;
	for (u64 pos = RING; pos < disk.size; pos += 3 * BLOCK) {
		unreadable(0, 0);
		scrub(1);
		scrub(1);
		unreadable(pos, pos + BLOCK);
		disk.bad_error = pos / BLOCK % 2 ? -EILSEQ : -EIO;
		alarms += !!scrub(1);
		refused = 0;
		log_read(61);
		wrong += raft_wal_is_damaged(wal) != !!refused;
	}
	ok(alarms && !wrong, "a read error raises the alarm if, and only if, it hides an entry");
	end();
	begin_wrapped();
	unreadable(0, disk.size);
	ok(!scrub(40), "a disk that is away raises none");
	end();
}

static void test_scrub_hidden_damage(void)
{
	begin_committed(4, 30000, 50);
	flip(MIB + BLOCK);
	scrub(1);
	unreadable(MIB, MIB + 2 * BLOCK);
	for (int step = 0; step < 8; step++)
		scrub(1);
	ok(raft_wal_is_damaged(wal), "a pass with a read error does not end the alarm");
	end();
}

static void scrub_once(void)
{
	wrong += !!scrub(1);
}

static void wrap_again(void)
{
	log_cut(120);
	while (last < 200)
		log_write(last + 1, 1, 2);
}

static void test_scrub_beside_writes(void)
{
	wrong = 0;
	begin_committed(1, 5000, 10);
	log_write(11, 20, 1);
	disk.during = scrub_once;
	log_write(15, 20, 2);
	log_cut(5);
	disk.during = NULL;
	ok(!wrong, "a truncation or a compaction in flight raises no alarm");
	end();
	mishap = wrap_again;
	for (int n = 1; n <= 20; n++) {
		begin_wrapped();
		reads_left = n;
		disk.before_read = count_read;
		scrub_once();
		end();
	}
	ok(!wrong, "nor do new entries that overwrite those being read");
	begin_wrapped();
	ok(raft_wal_scrub(wal) && raft_wal_scrub(wal), "a log can be closed within a step");
	end();
}

int main(void)
{
	raft_wal_init();
	test_read_again(disk_fails, "the disk fails between two reads of a record");
	test_read_again(ring_turns, "a record is overwritten between two reads");
	test_no_memory();
	test_overruled(read_each, "a reader gets no overruled entry");
	test_during_cut();
	test_overruled(cut_after, "a cut takes no overruled entry for the base");
	test_overruled(truncate_after, "a truncation brings no overruled entry back");
	test_many_epochs();
	test_readable_again(false);
	test_readable_again(true);
	test_other_mirror();
	test_still_unreadable();
	test_read_once(3900, "a compacted log is read once");
	test_read_once(66000, "... also if its records straddle the read-ahead");
	test_stale_read_ahead();
	test_scrub_pace();
	test_scrub_head();
	test_scrub_torn_read();
	test_scrub_read_errors();
	test_scrub_hidden_damage();
	test_scrub_beside_writes();
	raft_wal_exit();
	return tap_done();
}
