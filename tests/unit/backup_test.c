// SPDX-License-Identifier: GPL-2.0
/*
 * backup_test.c - the backup format, and the log that a restore writes.
 *
 * tests/golden/backup.hex is a backup of format 1.  Users have such files, so it must never change.
 */
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "../../tools/raftctl/setup/restore.h"
#include "core/image.h"
#include "tap.h"
#include "text.h"

#define SIZE	1056	/* of the golden file */

static const struct backup_info golden_info = {
	.name = "demo", .flags = BACKUP_STATE_MACHINE, .group_id = 0x1122334455667788,
	.history = 1798000000000, .node_id = 3, .date_ms = 1798560000000, .term = 5, .last = 12,
	.snapshot_index = 6, .snapshot_term = 2, .snapshot_bytes = 5, .commands = 2,
	.command_bytes = 11, .log_size = 64 << 20, .retain_entries = 100, .retain_bytes = 4096,
};

static u8 golden[SIZE], file[SIZE + 1];
static struct raft_logfile log_file = { .size = RAFT_LOG_MIN };
static int snapshot;

static void load_golden(void)
{
	FILE *in = fopen("tests/golden/backup.hex", "r");
	int n = 0;

	while (in && n < SIZE && fscanf(in, " %2hhx", &golden[n]) == 1)
		n++;
	ok(n == SIZE, "the golden file is there");
	fclose(in);
	memcpy(file, golden, SIZE);
}

/* Read @size bytes of the file, and then undo all changes to it. */
static int consume(size_t size, int (*body)(struct backup_reader *))
{
	struct backup_reader r = { .in = fmemopen(file, size, "r") };
	int err = backup_read_header(&r) ?: body(&r);

	fclose(r.in);
	memcpy(file, golden, SIZE);
	return err;
}

static int check(size_t size)
{
	return consume(size, backup_read_body);
}

/* Change a byte as a faulty writer would, with valid checksums. */
static int check_with(size_t pos, u8 value)
{
	file[pos] = value;
	crypto_hash_sha256(file + BACKUP_BLOCK - BACKUP_HASH, file, BACKUP_BLOCK - BACKUP_HASH);
	crypto_hash_sha256(file + SIZE - BACKUP_HASH, file, SIZE - BACKUP_HASH);
	return check(SIZE);
}

static void test_format(void)
{
	int flips = 0, cuts = 0;

	backup_header_encode(&golden_info, file);
	ok(!memcmp(file, golden, SIZE) && backup_size(&golden_info) == SIZE, "the header's bytes");
	ok(!check(SIZE), "the golden file is whole");
	for (int i = 0; i < SIZE; i++) {
		file[i] ^= 1 << i % 8;
		flips += check(SIZE) == (i < 8 ? -EMEDIUMTYPE : -EILSEQ);
		cuts += check(i) == (i < 7 ? -EMEDIUMTYPE : -EILSEQ);
	}
	ok(flips == SIZE, "a change of any byte is detected");
	ok(cuts == SIZE, "a truncation at any byte is detected");
	ok(check(SIZE + 1) == -EILSEQ, "appended data is detected");
	ok(check_with(8, 2) == -EPROTO, "a newer version is refused");
	ok(!check_with(15, 0x80) && !check_with(200, 1), "unknown flags and fields are ignored");
	ok(check_with(16, '\033') == -EILSEQ, "a name with a control character");
	ok(check_with(88, 10) == -EILSEQ, "a command after the last index");
	ok(check_with(95, 1) == -EILSEQ, "a last index that is out of range");
	ok(check_with(104, 0) == -EILSEQ, "a snapshot without a term");
	ok(check_with(128, 12) == -EILSEQ, "a wrong total length");
	ok(check_with(512, 6) == -EILSEQ, "a command within the snapshot");
	ok(check_with(520, 5) == -EILSEQ, "terms that decrease");
	ok(check_with(535, 1) == -EILSEQ, "a command that is too long");
}

static struct backup_reader *reader;
static uint64_t old_history;

static int read_body(struct restore_source *source, void *restore)
{
	(void)source;
	reader->command = restore_command;
	reader->snapshot = restore_state;
	reader->arg = restore;
	return backup_read_body(reader);
}

static int restore(struct backup_reader *r)
{
	struct restore_source from = { .info = r->info, .drops_commands = true, .read = read_body };
	const struct raft_ioc_member self = { .id = 1, .family = AF_INET, .port = 7000 };
	struct log_writer w;
	int err;

	reader = r;
	from.info.history = old_history;
	log_file.fd = memfd_create("log", 0);
	snapshot = memfd_create("snapshot", 0);
	if (ftruncate(log_file.fd, log_file.size))
		return -errno;
	err = log_writer_begin(&w, &log_file, 99, &self) ?: restore_log(&from, &w, snapshot);
	log_writer_free(&w);
	return err;
}

static int read_log(void *ctx, u64 pos, void *buf, u32 len)
{
	(void)ctx;
	return raft_pread(log_file.fd, pos, buf, len);
}

static int list_command(void *text, const struct raft_disk_record *rec, const u8 *data)
{
	if (rec->type == RAFT_ENTRY_COMMAND)
		sprintf(strchr(text, 0), "%d %d %u %u %.*s;", (int)rec->index, (int)rec->term,
			rec->origin, rec->len, rec->len, data);
	return 0;
}

static void test_restore(void)
{
	static u8 buf[RAFT_DISK_BUF];
	const u8 *content = buf + RAFT_SNAPSHOT_HEAD_BYTES;
	char text[200] = "";
	struct raft_disk_scan scan = { read_log, list_command, text, buf, log_file.size };
	struct raft_snapshot_head head;

	file[SIZE - 1] ^= 1;
	ok(consume(SIZE, restore) == -EILSEQ && raft_disk_recover(&scan),
	   "a damaged backup gives no valid log");
	ok(!consume(SIZE, restore) && !raft_disk_recover(&scan), "the golden file is restored");
	ok(!strcmp(text, "8 2 3 9 set x = 1;11 4 1 2 ;"), "commands keep index, term and origin");
	ok(scan.state.commit == 12 && scan.tail.index == 13, "no index of the backup is reused");
	ok(scan.state.flags & RAFT_DISK_STATEFUL, "the state machine is protected from retention");
	ok(!raft_snapshot_head_decode(&head, buf, pread(snapshot, buf, sizeof(buf), 0)) &&
	   !raft_snapshot_check(content, head.of.total, &head.of), "the snapshot is valid");
	ok(head.of.index == 6 && head.of.term == 2 && !memcmp(content + head.image, "state", 5),
	   "the snapshot keeps index, term and content");
	ok(raft_image_dropped(content), "a snapshot from retention keeps its mark");
	old_history = RAFT_HISTORY_RESTORED | 4000000000000;
	ok(!consume(SIZE, restore) && !raft_disk_recover(&scan) && scan.state.history > old_history,
	   "the date of the history grows even if the clock is behind");
}

int main(void)
{
	load_golden();
	test_format();
	test_restore();
	return tap_done();
}
