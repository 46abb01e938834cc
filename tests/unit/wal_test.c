// SPDX-License-Identifier: GPL-2.0
/*
 * wal_test.c - tests the real WAL code on mock disks and file systems with various quirks.
 */
#include "mem_disk.h"
#include "format/disk.h"
#include "lib/payload.h"
#include "tap.h"
#include "wal/raft_wal.h"

#define DISK_BYTES	(1 << 20)
#define COMMAND		5000	/* command size; no two commands share a block */

static struct mem_disk disk;
static struct raft_wal *wal;
static struct raft_wal_boot boot;
static u64 seq, done_seq;	/* last batch submitted, and last reported durable */
static int failed;		/* error that the WAL reported */

static void done(void *ctx, u64 last, u64 index, u64 term, int error)
{
	if (error)
		failed = error;
	else
		done_seq = last;
}

static int log_open(void)
{
	static const struct raft_wal_ops ops = { .done = done };
	const struct raft_wal_params params = {
		.name = "t", .group_id = 1, .node_id = 1, .create = true,
	};

	seq = 0;
	done_seq = 0;
	failed = 0;
	return raft_wal_open(&wal, &disk.file, &params, &ops, NULL, &boot);
}

/* Mock of the core's entry lookup.  The test passes the payload in @r. */
const struct raft_entry *wal_test_entry(const struct raft *r, u64 index)
{
	static struct raft_entry e;

	e = (struct raft_entry) {
		.term = 1, .serial = index, .incarnation = 1, .origin = 1,
		.type = RAFT_ENTRY_COMMAND, .payload = (void *)r,
		.len = ((const struct raft_payload *)r)->len,
	};
	return &e;
}

/* Append the entries with one write each, and stop if the log fails. */
static void log_write(u64 first, u64 last)
{
	struct raft_payload *p = raft_payload_alloc(COMMAND, GFP_KERNEL);

	memset(p->data, 7, COMMAND);
	for (; first <= last && !failed; first++) {
		struct raft_persist b = {
			.seq = ++seq, .what = RAFT_PERSIST_ENTRIES,
			.first = first, .last = first,
		};

		raft_wal_submit(wal, (void *)p, &b);
		while (kernel_run())
			;
	}
	raft_payload_put(p);
}

static void begin(u32 page)
{
	kernel_page_size = page;
	mem_disk_init(&disk, DISK_BYTES, 4096);
	raft_wal_init();
}

static void end(void)
{
	raft_wal_exit();
	mem_disk_free(&disk);
	kernel_page_size = 4096;
}

static void test_pages(void)
{
	struct raft_payload *p;

	begin(65536);
	p = raft_payload_alloc(128 * 1024, GFP_KERNEL);
	ok(p->data == p->mem, "a long message is in one piece where pages have 64 KiB");
	raft_payload_put(p);
	ok(!log_open(), "a log where pages have 64 KiB");
	log_write(1, 20);
	ok(done_seq == 20, "it takes entries");
	raft_wal_close(wal, NULL);
	ok(!log_open() && boot.last_index == 20, "and has them again");
	raft_wal_close(wal, NULL);
	end();
}

/* Entries that were reported as durable must survive a power failure. */
static void check_durable(const char *what)
{
	ok(!log_open(), what);
	log_write(1, 5);
	disk.crash_in = 0;
	log_write(6, 6);
	ok(done_seq == 5 && failed == -EIO, "the power fails in the sixth write");
	raft_wal_close(wal, NULL);
	mem_disk_power_on(&disk);
	ok(!log_open() && boot.last_index >= 5 && !boot.hs.reach,
	   "what was reported durable is there");
	raft_wal_close(wal, NULL);
}

static void test_sync(void)
{
	begin(4096);
	check_durable("a log on a disk");
	end();
	begin(4096);
	disk.sb.s_bdev = NULL;
	disk.ignores_dsync = true;
	check_durable("a log on a file system of another machine, which heeds a sync only");
	end();
	begin(4096);
	mem_disk_overlay(&disk);
	check_durable("a log on overlayfs");
	end();
}

/* After a failed sync, the unwritten pages stay in the page cache and are marked clean. */
static void check_cache(const char *what)
{
	u64 last;

	disk.file.f_mode &= ~FMODE_CAN_ODIRECT;
	ok(!log_open(), what);
	log_write(1, 5);
	disk.syncs_fail = 1;
	log_write(6, 6);
	ok(done_seq == 5 && failed == (disk.syncs_writes ? -ENOMEM : -EIO), "a sync fails");
	raft_wal_close(wal, NULL);
	ok(!log_open(), "the log is opened again");
	last = boot.last_index;
	raft_wal_close(wal, NULL);
	mem_disk_power_on(&disk);
	ok(!log_open() && boot.last_index == last && !boot.hs.reach,
	   "what it found then is found after a loss of power");
	raft_wal_close(wal, NULL);
}

static void test_cache(void)
{
	begin(4096);
	check_cache("a log with a page cache");
	end();
	begin(4096);
	disk.sb.s_bdev = NULL;
	check_cache("a log on a file system without a device of its own");
	end();
	begin(4096);
	mem_disk_overlay(&disk);
	check_cache("a log on overlayfs, whose pages are those of another file");
	end();
	begin(4096);
	disk.syncs_writes = true;
	check_cache("a log on a file system that syncs each write itself");
	end();
}

/* A short write, as FUSE returns when one of a write's requests fails. */
static void test_short(bool direct)
{
	begin(4096);
	if (!direct)
		disk.sb.s_bdev = NULL;
	ok(!log_open(), direct ? "a short write, direct" : "a short write to the page cache");
	log_write(1, 2);
	disk.drops_bytes = 4096;
	log_write(3, 3);
	ok(done_seq == 2 && failed == -EIO, "it is not reported as durable");
	raft_wal_close(wal, NULL);
	end();
}

/* Erase one slot of the hard state, and boot.  Returns the new incarnation. */
static u64 boot_without(u64 slot)
{
	memset(disk.medium + raft_disk_state_pos(slot), 0, RAFT_DISK_SLOT);
	mem_disk_power_on(&disk);
	if (log_open())
		abort();
	disk.crash_in = 0;
	raft_wal_close(wal, NULL);
	return boot.incarnation;
}

/* If two boots shared an incarnation, a leader would drop new proposals as duplicates. */
static void test_weak_slot(u64 slot)
{
	u64 first;

	begin(4096);
	ok(!log_open(), "a slot of the hard state is lost at two boots");
	log_write(1, 2);
	raft_wal_close(wal, NULL);
	first = boot_without(slot);
	ok(boot_without(slot) > first, "they have different numbers");
	end();
}

/* Make reads from byte @from on fail with @error for @ms. */
static void unreadable(u64 from, u64 ms, int error)
{
	disk.bad_from = from;
	disk.bad_to = DISK_BYTES;
	disk.bad_until = kernel_ms + ms;
	disk.bad_error = error;
}

static void test_unread(void)
{
	u8 *before = malloc(DISK_BYTES);
	const u64 third = 16384 + 2 * 8192;	/* offset of the third record */

	begin(4096);
	ok(!log_open(), "a log whose disk cannot be read at times");
	log_write(1, 6);
	raft_wal_close(wal, NULL);
	unreadable(third, 3000, -EIO);
	ok(!log_open() && boot.last_index == 6 && !boot.hs.reach,
	   "a block that cannot be read for three seconds is not lost");
	raft_wal_close(wal, NULL);
	unreadable(0, 3000, -EIO);
	ok(!log_open() && boot.last_index == 6, "nor is a superblock");
	raft_wal_close(wal, NULL);

	memcpy(before, disk.medium, DISK_BYTES);
	unreadable(third, 60000, -ENOLINK);
	ok(log_open() == -EIO, "a device that is away for long is told");
	unreadable(third, 60000, -EIO);
	disk.away = true;
	ok(log_open() == -EIO, "also if all that it says is an error");
	disk.away = false;
	ok(!memcmp(before, disk.medium, DISK_BYTES), "and nothing was written");
	free(before);

	unreadable(third, 60000, -ENODATA);
	ok(!log_open() && boot.last_index == 2 && boot.hs.reach == RAFT_REACH_LOST,
	   "a block that is bad for a minute is lost");
	raft_wal_close(wal, NULL);
	end();
}

/* A bad block makes a cached read fail for its whole page, which also holds the superblock. */
static void test_unread_in_page(void)
{
	const u64 third = 16384 + 2 * 8192;	/* offset of the third record */

	begin(65536);
	ok(!log_open(), "a log with a bad block where pages have 64 KiB");
	log_write(1, 6);
	raft_wal_close(wal, NULL);
	unreadable(third, 60000, -EIO);
	disk.bad_to = third + 4096;
	ok(!log_open() && boot.last_index == 2 && boot.hs.reach == 6, "only that block is lost");
	raft_wal_close(wal, NULL);
	end();
}

/* Compaction frees room in a full log, which is closed before the WAL thread has run. */
static void test_full(void)
{
	struct raft_persist cut = {
		.what = RAFT_PERSIST_BASE, .base = 50, .base_term = 1,
	};
	struct raft_wal_stat st;
	u64 last = 0;

	begin(4096);
	ok(!log_open(), "a log that gets full");
	do {
		log_write(last + 1, last + 1);
		raft_wal_stat(wal, &st);
		last++;
	} while (!st.full);
	log_write(last + 1, last + 9);
	ok(done_seq == last - 1, "entries wait");
	cut.seq = ++seq;
	raft_wal_submit(wal, NULL, &cut);
	raft_wal_close(wal, NULL);
	ok(!log_open() && boot.base == 50 && boot.last_index == last + 9,
	   "what there is room for is written before it is closed");
	raft_wal_close(wal, NULL);
	end();
}

static struct raft_wal_stat meanwhile;

static void slowly(void)
{
	kernel_ms += 300;
	raft_wal_stat(wal, &meanwhile);
	kernel_ms += 100;
}

static void test_slow(void)
{
	struct raft_wal_stat st;

	begin(4096);
	ok(!log_open(), "a log on a disk that is slow once");
	disk.during = slowly;
	log_write(1, 1);
	ok(meanwhile.busy_ns == 300000000, "how long a write takes is told before it ends");
	raft_wal_stat(wal, &st);
	ok(st.last_ns == 400000000 && !st.busy_ns, "and when it has ended");
	disk.during = NULL;
	log_write(2, 2);
	raft_wal_stat(wal, &st);
	ok(!st.last_ns && st.max_ns == 400000000, "the slowest one is remembered");
	raft_wal_close(wal, NULL);
	end();
}

/* Writes @n small entries at once.  Returns how long the worker has waited for more, in us. */
static u64 lingers_for(u64 *last, u32 n)
{
	struct raft_payload *p = raft_payload_alloc(1, GFP_KERNEL);
	struct raft_persist b = {
		.seq = ++seq, .what = RAFT_PERSIST_ENTRIES, .first = *last + 1, .last = *last + n,
	};

	*last += n;
	p->data[0] = 7;
	kernel_slept_us = 0;
	raft_wal_submit(wal, (void *)p, &b);
	while (kernel_run())
		;
	raft_payload_put(p);
	return kernel_slept_us;
}

static void one_ms(void)
{
	kernel_ms++;
}

static void test_linger(void)
{
	u64 last = 0;

	begin(4096);
	ok(!log_open(), "a log with many writers");
	ok(!lingers_for(&last, 129) && !lingers_for(&last, 64), "a fast disk never waits for more");
	disk.during = one_ms;
	ok(!lingers_for(&last, 64) && !lingers_for(&last, 64), "nor do the batches of one writer");
	ok(!lingers_for(&last, 128) && !lingers_for(&last, 128), "nor do two full messages");
	ok(!lingers_for(&last, 129) && lingers_for(&last, 129) == 1000 / 16, "a crowd does");
	ok(!lingers_for(&last, 1), "a lone entry after the crowd does not");
	disk.during = slowly;
	ok(!lingers_for(&last, 129) && lingers_for(&last, 129) == 125, "the wait has a limit");
	raft_wal_close(wal, NULL);
	end();
}

int main(void)
{
	test_pages();
	test_sync();
	test_cache();
	test_short(true);
	test_short(false);
	test_weak_slot(0);
	test_weak_slot(1);
	test_unread();
	test_unread_in_page();
	test_full();
	test_slow();
	test_linger();
	return tap_done();
}
