// SPDX-License-Identifier: GPL-2.0
/*
 * recover_test.c - tests raftctl recover, which creates a new group from one survivor's log: what
 * it copies, which logs it refuses, and that it never changes the old log.
 *
 * raftmklog creates the logs, and the test runs the real raftctl binary.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../tools/lib/text.h"
#include "format/members.h"
#include "offline.h"
#include "raftko.h"
#include "tap.h"

#define OLD_GROUP	0xabc
#define NEW_GROUP	0xdef
#define MEMBERS		"1=10.0.0.1:7000,2=10.0.0.2:7000,3=10.0.0.3:7000"

static char bin[512], dir[] = "/tmp/recover_test.XXXXXX";
static char from[64], to[64], conf[64];

/* Run a shell command, and return its exit code. */
__attribute__((format(printf, 1, 2)))
static int run(const char *fmt, ...)
{
	char command[2048];
	va_list ap;
	int status;

	va_start(ap, fmt);
	vsnprintf(command, sizeof(command), fmt, ap);
	va_end(ap);
	status = system(command);
	return status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void make(const char *options)
{
	unlink(from);
	unlink(to);
	if (run("%s/raftmklog --group %d --node 2 --members %s %s %s", bin,
		OLD_GROUP, MEMBERS, options, from)) {
		printf("Bail out! raftmklog\n");
		exit(1);
	}
}

/* Summary of a log: a hash of its commands, its last record and its configuration. */
struct sum {
	int fd;
	u64 until;
	u64 hash;
	struct raft_disk_record last;
	struct raft_membership conf;
};

static int sum_read(void *ctx, u64 pos, void *buf, u32 len)
{
	return pread(((struct sum *)ctx)->fd, buf, len, (off_t)pos) ==
	       (ssize_t)len ? 0 : -EIO;
}

static u64 mix(u64 hash, const void *p, size_t len)
{
	const u8 *b = p;

	while (len--)
		hash = (hash ^ *b++) * 0x100000001b3ull;
	return hash;
}

static int sum_entry(void *ctx, const struct raft_disk_record *rec,
		     const u8 *data)
{
	struct sum *s = ctx;

	s->last = *rec;
	if (rec->type == RAFT_ENTRY_CONFIG &&
	    raft_membership_decode(&s->conf, data, rec->len))
		return -EILSEQ;
	if (rec->index > s->until || rec->type != RAFT_ENTRY_COMMAND)
		return 0;
	s->hash = mix(s->hash, &rec->index, sizeof(rec->index));
	s->hash = mix(s->hash, &rec->term, sizeof(rec->term));
	s->hash = mix(s->hash, &rec->origin, sizeof(rec->origin));
	s->hash = mix(s->hash, data, rec->len);
	return 0;
}

static int sum(const char *path, u64 until, struct sum *s,
	       struct raft_disk_scan *scan)
{
	static u8 buf[RAFT_DISK_BUF];
	int err;

	memset(s, 0, sizeof(*s));
	memset(scan, 0, sizeof(*scan));
	s->until = until;
	s->fd = open(path, O_RDONLY);
	scan->read = sum_read;
	scan->entry = sum_entry;
	scan->ctx = s;
	scan->buf = buf;
	scan->size = (u64)lseek(s->fd, 0, SEEK_END);
	err = raft_disk_recover(scan);
	close(s->fd);
	return err;
}

#define RECOVER(options) \
	run("setsid %s/raftctl recover %s %s >%s/new.conf 2>%s/err <&-", bin, \
	    conf, options, dir, dir)
#define YES	"--yes-i-lost-the-majority "

static bool says(const char *pattern)
{
	return !run("grep -q -- '%s' %s/err || ! cat %s/err", pattern, dir, dir);
}

static bool is_refused(const char *pattern)
{
	return RECOVER(YES) == 1 && says(pattern) && access(to, F_OK);
}

static void copy_test(const char *options, u64 last, u64 term, const char *name)
{
	struct raft_disk_scan a, b;
	struct sum old, new;

	make(options);
	ok(!RECOVER(YES "--id 0xdef"), name);
	ok(!sum(from, last, &old, &a) && !sum(to, last, &new, &b) &&
	   old.hash == new.hash && b.records == last + 1,
	   "all entries are there, and one more");
	ok(b.super.group_id == NEW_GROUP && b.super.node_id == 2 &&
	   b.super.log_id != a.super.log_id, "of another group and log");
	ok(new.last.type == RAFT_ENTRY_CONFIG && new.last.term >= term + RAFTKO_RESTORE_TERMS &&
	   b.state.term == new.last.term && !b.state.vote &&
	   b.state.history & RAFT_HISTORY_RESTORED, "term and history are those of a restore");
	ok(new.conf.n == 1 && new.conf.m[0].id == 2 && !new.conf.m[0].flags &&
	   new.conf.m[0].addr[0] == 4 && new.conf.m[0].addr[8] == 10,
	   "this node is the only voter");
	ok(!run("%s/raftdump --check %s >/dev/null", bin, to), "raftdump");
}

/* Corrupt the byte at offset @at of record @index. */
static void damage_at(u64 index, u32 at)
{
	struct raft_disk_scan scan;
	struct sum s;
	int fd;

	/* These logs have one record per block, starting at the first block. */
	sum(from, 0, &s, &scan);
	fd = open(from, O_RDWR);
	if (pwrite(fd, "x", 1, (off_t)(scan.super.data_start + at +
				       (index - 1) * scan.super.block)) != 1)
		exit(1);
	close(fd);
}

/* Corrupt the command of record @index. */
static void damage(u64 index)
{
	damage_at(index, 128);
}

/* Simulate a crash: rewrite both hard states so that the last record is not marked durable. */
static void crash(u64 last)
{
	struct raft_disk_scan scan;
	u8 slot[RAFT_DISK_SLOT];
	struct sum s;
	int fd;

	sum(from, 0, &s, &scan);
	scan.state.flags = 0;
	scan.state.durable = last - 1;
	scan.state.durable_crc = s.last.chain;
	scan.state.epoch = s.last.epoch;
	fd = open(from, O_RDWR);
	for (scan.state.generation = 4; scan.state.generation < 6;
	     scan.state.generation++) {
		raft_disk_state_encode(&scan.state, scan.super.log_id, slot);
		if (pwrite(fd, slot, sizeof(slot),
			   (off_t)raft_disk_state_pos(scan.state.generation)) !=
		    sizeof(slot))
			exit(1);
	}
	close(fd);
}

static void state_write(const struct raft_disk_scan *scan,
			const struct raft_disk_state *st)
{
	int fd = open(from, O_RDWR);
	u8 slot[RAFT_DISK_SLOT];

	raft_disk_state_encode(st, scan->super.log_id, slot);
	if (pwrite(fd, slot, sizeof(slot),
		   (off_t)raft_disk_state_pos(st->generation)) != sizeof(slot))
		exit(1);
	close(fd);
}

/* The node has started once since its log was damaged, as it would after any reboot. */
static void boot_test(void)
{
	struct raft_disk_state st;
	struct raft_disk_scan scan;
	struct sum sums;

	make("--size 1M --log 1x5");
	damage_at(4, 0);
	damage_at(5, 0);
	ok(sum(from, 0, &sums, &scan) == -EILSEQ && scan.mends,
	   "the end of a log is damaged: the kernel starts with the rest");
	raft_disk_boot(&scan, 0, &st);
	state_write(&scan, &st);
	ok(is_refused("index 4,.*--lost-nothing"), "... and it is no survivor afterwards either");
	ok(!run("%s/raftdump --check %s | grep -q 'not whole'", bin, from),
	   "... raftdump tells");
	/* Simulate raftctl up --lost-nothing. */
	st.generation++;
	st.reach = 0;
	state_write(&scan, &st);
	ok(!RECOVER(YES) && says("last entry is 3,"),
	   "... unless somebody vouches for it");
}

/* The last record is corrupted while raftctl waits for confirmation. */
static void second_read_test(void)
{
	char command[1024];
	FILE *terminal;

	make("--size 1M --log 1x5");
	crash(5);
	snprintf(command, sizeof(command), "script -qec '%s/raftctl recover %s' /dev/null >%s/err",
		 bin, conf, dir);
	terminal = popen(command, "w");
	run("timeout 60 sh -c 'until grep -q Type.the.name %s/err; do sleep 0.05; done'", dir);
	damage(5);
	fputs("g\n", terminal);
	ok(pclose(terminal) && says("second time") && access(to, F_OK),
	   "an entry that was shown is not left out");
	ok(!RECOVER(YES) && says("was torn") && says("index 5 is the new configuration"),
	   "a torn tail is not copied");
}

static void refuse_test(void)
{
	make("--size 1M --log 1x5 --group 1");
	ok(is_refused("another group"), "log of another group");
	make("--size 1M --log 1x5");
	damage(3);
	ok(is_refused("damaged at index 3,"), "damaged in the middle");
	make("--size 1M");
	ok(is_refused("has no entries"), "no entry");
	ok(!run(": >%s; truncate -s 2M %s", from, from) && is_refused("not a raft log"),
	   "not a log");
	unlink(from);
	ok(is_refused("No such file"), "not there");
	make("--size 1M --log 1,1c --members 3=10.0.0.3:1,1=10.0.0.1:1");
	ok(is_refused("index 2,.*cannot be decoded"), "a malformed configuration");
	ok(run("%s/raftdump --check %s >/dev/null 2>&1", bin, from) == 2,
	   "raftdump finds it too");
	make("--size 2M --log 1x3900");
	ok(!RECOVER(YES "--log-size 1M"), "packed closer");
	make("--size 4M --log 1x7000");
	ok(RECOVER(YES "--log-size 1M") == 1 && says("--log-size") && access(to, F_OK),
	   "too small");
}

/* Create a witness's snapshot next to the old log.  It has an image but no state machine data. */
static void snapshot_make(void)
{
	u8 buf[RAFT_SNAPSHOT_HEAD_BYTES + 680] = { 0 };
	struct raft_disk_scan scan;
	struct raft_snapshot_head slot = {
		.state = RAFT_SLOT_COMPLETE,
		.group_id = OLD_GROUP,
		.node_id = 2,
		.generation = 1,
		.of = { .index = 5, .term = 1, .total = 680 },
		.stored = 680,
		.image = 680,
	};
	char path[80];
	struct sum s;
	int fd;

	sum(from, 0, &s, &scan);
	slot.log_id = scan.super.log_id;
	raft_snapshot_head_encode(&slot, buf);
	snprintf(path, sizeof(path), "%s.snap.0", from);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	if (write(fd, buf, sizeof(buf)) != sizeof(buf))
		exit(1);
	close(fd);
}

static void conf_make(void)
{
	FILE *f;

	snprintf(conf, sizeof(conf), "%s/g.conf", dir);
	f = fopen(conf, "w");
	fprintf(f, "[Group]\nId = %d\nNode = 2\nLog = %s\nHeartbeat = 50ms\nKeys = %s/g.key\n"
		"[Peer]\nId = 1\nAddress = 10.0.0.1:7000\n"
		"[Peer]\nId = 2\nAddress = 10.0.0.2:7000\n", OLD_GROUP, from, dir);
	fclose(f);
}

static void command_test(void)
{
	make("--size 1M --log 1x5,2c,3x4 --commit 7");
	run("cp %s %s.before", from, from);
	ok(RECOVER("") == 1 && !run("grep -q 'no terminal' %s/err", dir) &&
	   !run("grep -q 'Entries above index 7 ' %s/err", dir) &&
	   access(to, F_OK), "recover: nothing without consent");
	ok(RECOVER("--yes") == 2 && access(to, F_OK),
	   "recover: an abbreviation is no consent");
	ok(RECOVER("--yes-i-lost-the-majority --id 0xabc") == 2 &&
	   access(to, F_OK), "recover: the identity must be another");
	ok(RECOVER("--yes-i-lost-the-majority --node 1") == 1 &&
	   access(to, F_OK), "recover: log of another node");
	ok(run("flock %s %s/raftctl recover %s --yes-i-lost-the-majority 2>%s/err",
	       from, bin, conf, dir) == 1 &&
	   !run("grep -q 'down first' %s/err", dir) && access(to, F_OK),
	   "recover: log in use");
	ok(!RECOVER("--yes-i-lost-the-majority") &&
	   !run("%s/raftdump --check %s >/dev/null", bin, to), "recover");
	ok(!run("%s/raftctl checkconf %s/new.conf >/dev/null", bin, dir) &&
	   !run("grep -qx 'Log = %s' %s/new.conf", to, dir) &&
	   !run("grep -qx 'Heartbeat = 50ms' %s/new.conf", dir) &&
	   !run("grep -qx 'Listen = 10.0.0.2:7000' %s/new.conf", dir) &&
	   run("grep -q Peer %s/new.conf", dir) == 1,
	   "recover: the new configuration");
	ok(RECOVER("--yes-i-lost-the-majority") == 1 &&
	   !run("grep -q 'holds something already' %s/err", dir),
	   "recover: nothing is written over");
	ok(!run("cmp -s %s %s.before", from, from),
	   "recover: the old log is as it was");
	unlink(to);
	ok(run("setsid %s/raftctl recover %s --yes-i-lost-the-majority >/dev/full 2>%s/err",
	       bin, conf, dir) == 1 && access(to, F_OK) &&
	   !run("grep -q 'nothing was made' %s/err", dir),
	   "recover: nothing without its configuration");
	snapshot_make();
	ok(RECOVER("--yes-i-lost-the-majority") == 1 && access(to, F_OK) &&
	   !run("grep -q 'log of a witness' %s/err", dir),
	   "recover: a witness that has cut its log");
}

int main(int argc, char **argv)
{
	char *slash = strrchr(argv[0], '/');

	(void)argc;
	snprintf(bin, sizeof(bin), "%.*s/..", (int)(slash - argv[0]), argv[0]);
	if (!mkdtemp(dir))
		return 1;
	snprintf(from, sizeof(from), "%s/old", dir);
	snprintf(to, sizeof(to), "%s/old.recovered", dir);
	conf_make();
	copy_test("--size 1M --log 1x3,2x2 --commit 4", 5, 2, "commands");
	copy_test("--size 1M --log 1x3,1c,2x2,2c --term 9000000000000 --vote 3", 7, 9000000000000,
		  "configurations, and a term above that of the last entry");
	copy_test("--size 8M --log 1x7000,3x2000 --commit 8999", 9000, 3,
		  "more than one write");
	copy_test("--size 1M --log 2 --block 4096", 1, 2, "large blocks");
	refuse_test();
	second_read_test();
	boot_test();
	command_test();
	run("rm -rf %s", dir);
	return tap_done();
}
