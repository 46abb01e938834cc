// SPDX-License-Identifier: GPL-2.0
/*
 * uring.c - /dev/raft through liburing.
 *
 *	module-uring write PREFIX COUNT BYTES [cancel|close]
 *	module-uring read COUNT
 *
 * write submits the commands PREFIX-1 and so on, padded with dots, and says "submitted" on stderr.
 * It then prints "ok" or an errno for each write, in the order of submission.  read prints
 * commands.
 */
#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <linux/raft.h>

#define ENTRIES	4096

static struct io_uring ring;
static int dev;

/* Waits for a completion, and stores its result at its number in @results. */
static void complete(int *results)
{
	struct io_uring_cqe *cqe;

	errno = -io_uring_wait_cqe(&ring, &cqe);
	if (errno)
		err(1, "wait for a completion");
	results[cqe->user_data] = cqe->res;
	io_uring_cqe_seen(&ring, cqe);
}

static void expect_one_thread(void)
{
	struct stat tasks;

	if (stat("/proc/self/task", &tasks) || tasks.st_nlink != 3)
		errx(1, "io_uring has started threads");
}

static void cancel(int fd, unsigned int expected)
{
	struct raft_ioc_cancel call = { sizeof(call) };

	if (ioctl(fd, RAFT_IOC_CANCEL, &call))
		err(1, "cancel");
	if (call.count != expected)
		errx(1, "%u writes were cancelled, not %u", call.count, expected);
}

static void submit_writes(const char *prefix, int count, int bytes)
{
	static struct iovec parts[ENTRIES][2];
	static char names[ENTRIES][32], dots[RAFT_COMMAND_MAX];

	memset(dots, '.', sizeof(dots));
	for (int i = 0; i < count; i++) {
		struct io_uring_sqe *sqe = io_uring_get_sqe(&ring);
		int len = snprintf(names[i], sizeof(names[i]), "%s-%d", prefix, i + 1);

		parts[i][0] = (struct iovec){ names[i], len };
		parts[i][1] = (struct iovec){ dots, bytes - len };
		io_uring_prep_writev(sqe, dev, parts[i], 2, -1);
		sqe->user_data = i;
	}
	if (io_uring_submit(&ring) != count)
		errx(1, "not all writes were submitted");
	fputs("submitted\n", stderr);
}

static void write_commands(const char *prefix, int count, int bytes, const char *then)
{
	static int results[ENTRIES];

	submit_writes(prefix, count, bytes);
	if (!strcmp(then, "cancel")) {
		cancel(open("/dev/raft", O_RDWR), 0);
		cancel(dev, count);
	} else if (!strcmp(then, "close")) {
		close(dev);
	}
	for (int i = 0; i < count; i++)
		complete(results);
	expect_one_thread();
	for (int i = 0; i < count; i++)
		puts(results[i] == bytes ? "ok" : strerrorname_np(-results[i]) ?: "short");
}

static void read_commands(int count)
{
	static char buffer[65536] __attribute__((aligned(8)));
	struct raft_record *record;

	while (count > 0) {
		int len;

		io_uring_prep_read(io_uring_get_sqe(&ring), dev, buffer, sizeof(buffer), -1);
		io_uring_submit(&ring);
		complete(&len);
		if (len <= 0)
			errx(1, "read: %s", strerror(-len));
		for (int at = 0; at < len; at += (record->size + record->len + 7) & ~7, count--) {
			record = (void *)(buffer + at);
			printf("%.*s\n", record->len, buffer + at + record->size);
		}
	}
}

int main(int argc, char **argv)
{
	dev = open("/dev/raft", O_RDWR);
	if (dev < 0)
		err(1, "/dev/raft");
	errno = -io_uring_queue_init(ENTRIES, &ring, 0);
	if (errno)
		err(1, "io_uring");
	if (argc >= 5 && !strcmp(argv[1], "write") && atoi(argv[3]) <= ENTRIES)
		write_commands(argv[2], atoi(argv[3]), atoi(argv[4]), argv[5] ?: "");
	else if (argc == 3 && !strcmp(argv[1], "read"))
		read_commands(atoi(argv[2]));
	else
		errx(2, "usage: see the top of uring.c");
	return 0;
}
