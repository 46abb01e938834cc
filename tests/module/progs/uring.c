// SPDX-License-Identifier: GPL-2.0
/*
 * uring.c - /dev/raft through liburing.
 *
 *	module-uring write PREFIX COUNT BYTES [MODE]
 *	module-uring read COUNT
 *	module-uring flood COUNT BYTES
 *	module-uring retry SECONDS
 *	module-uring prefetch FILES
 *
 * write submits the commands PREFIX-1 and so on, padded with dots, and says "submitted" on stderr.
 * It then prints "ok" or an errno for each write, in the order of submission.  MODE joins any of:
 *
 *	sqpoll, fixed	submit with an SQPOLL thread, or through a registered file
 *	async		submit through io_uring's worker threads, with IOSQE_ASYNC
 *	link, hardlink	chain the writes with IOSQE_IO_LINK or IOSQE_IO_HARDLINK
 *	cancel, close	then cancel the writes, or close the descriptor
 *	alarm		then catch SIGALRM, every 50 ms
 *	exec, exit	then execute sleep, or close the ring and exit
 *
 * read prints commands.  flood submits writes, and exits without their results.  retry submits a
 * write for each completion, and prints how many failed with ENOSPC.  prefetch reads the first
 * record through each of many files, says "ready", and keeps the files open.
 */
#include <err.h>
#include <fcntl.h>
#include <liburing.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>
#include <linux/raft.h>

#define ENTRIES	4096

static struct io_uring ring;
static int dev;
static const char *mode = "";
static char dots[RAFT_COMMAND_MAX];

/* Wait for a completion, and store its result in @results, indexed by user_data. */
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

/*
 * Use an empty write as a barrier: io_uring's workers take writes in order, and it fails at once.
 */
static void await_workers(void)
{
	struct io_uring_sqe *sqe = io_uring_get_sqe(&ring);
	int result;

	io_uring_prep_write(sqe, dev, dots, 0, -1);
	sqe->flags = IOSQE_ASYNC;
	sqe->user_data = 0;
	io_uring_submit(&ring);
	complete(&result);
}

static void on_alarm(int number)
{
	(void)number;
}

static void submit_writes(const char *prefix, int count, int bytes)
{
	static struct iovec parts[ENTRIES][2];
	static char names[ENTRIES][32];
	bool fixed = strstr(mode, "fixed"), async = strstr(mode, "async");

	memset(dots, '.', sizeof(dots));
	if (fixed && io_uring_register_files(&ring, &dev, 1))
		errx(1, "the file cannot be registered");
	for (int i = 0; i < count; i++) {
		struct io_uring_sqe *sqe = io_uring_get_sqe(&ring);
		int len = snprintf(names[i], sizeof(names[i]), "%s-%d", prefix, i + 1);

		parts[i][0] = (struct iovec){ names[i], len };
		parts[i][1] = (struct iovec){ dots, bytes - len };
		io_uring_prep_writev(sqe, fixed ? 0 : dev, parts[i], 2, -1);
		sqe->flags = (fixed ? IOSQE_FIXED_FILE : 0) | (async ? IOSQE_ASYNC : 0);
		if (strstr(mode, "link") && i < count - 1)
			sqe->flags |= strstr(mode, "hardlink") ? IOSQE_IO_HARDLINK : IOSQE_IO_LINK;
		sqe->user_data = i;
	}
	if (io_uring_submit(&ring) != count)
		errx(1, "not all writes were submitted");
	while (io_uring_sq_ready(&ring))
		usleep(10000);
	if (async)
		await_workers();
	fputs("submitted\n", stderr);
}

static void write_commands(const char *prefix, int count, int bytes)
{
	static int results[ENTRIES];

	submit_writes(prefix, count, bytes);
	if (strstr(mode, "cancel")) {
		cancel(open("/dev/raft", O_RDWR), 0);
		cancel(dev, count);
	} else if (strstr(mode, "close")) {
		close(dev);
	}
	if (strstr(mode, "alarm")) {
		sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL);
		ualarm(50000, 50000);
	}
	if (strstr(mode, "exec") && execlp("sleep", "sleep", "1000", NULL))
		err(1, "sleep");
	if (strstr(mode, "exit")) {
		io_uring_queue_exit(&ring);
		return;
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

static void flood(int count, int bytes)
{
	while (count--) {
		io_uring_prep_write(io_uring_get_sqe(&ring), dev, dots, bytes, -1);
		if (count % 256)
			continue;
		io_uring_submit(&ring);
		io_uring_cq_advance(&ring, io_uring_cq_ready(&ring));
	}
	io_uring_queue_exit(&ring);
	close(dev);
}

/*
 * Lengths decrease, so each write is refused separately.  They are too short for vmalloc(): this
 * loop starves the worker that unmaps freed areas, and User-mode Linux would run out of mappings.
 */
static void retry(int seconds)
{
	time_t end = time(NULL) + seconds;
	int refused = 0, result = 0;

	for (unsigned int i = 0; time(NULL) < end; i++) {
		io_uring_prep_write(io_uring_get_sqe(&ring), dev, dots, 30000 - i % 1000, -1);
		io_uring_submit(&ring);
		if (i >= 8)
			complete(&result);
		refused += result == -ENOSPC;
	}
	printf("%d\n", refused);
}

static void prefetch(int files)
{
	int len;

	while (files--) {
		io_uring_prep_read(io_uring_get_sqe(&ring), open("/dev/raft", O_RDONLY), dots, 2000,
				   -1);
		io_uring_submit(&ring);
		complete(&len);
		if (len <= 0)
			errx(1, "read: %s", strerror(-len));
	}
	fputs("ready\n", stderr);
	pause();
}

int main(int argc, char **argv)
{
	struct io_uring_params params = { .sq_thread_idle = 1 };

	if (argc > 5)
		mode = argv[5];
	if (strstr(mode, "sqpoll"))
		params.flags = IORING_SETUP_SQPOLL;
	dev = open("/dev/raft", O_RDWR | O_CLOEXEC);
	if (dev < 0)
		err(1, "/dev/raft");
	errno = -io_uring_queue_init_params(ENTRIES, &ring, &params);
	if (errno)
		err(1, "io_uring");
	if (argc >= 5 && !strcmp(argv[1], "write") && atoi(argv[3]) <= ENTRIES)
		write_commands(argv[2], atoi(argv[3]), atoi(argv[4]));
	else if (argc == 4 && !strcmp(argv[1], "flood"))
		flood(atoi(argv[2]), atoi(argv[3]));
	else if (argc == 3 && !strcmp(argv[1], "retry"))
		retry(atoi(argv[2]));
	else if (argc == 3 && !strcmp(argv[1], "prefetch"))
		prefetch(atoi(argv[2]));
	else if (argc == 3 && !strcmp(argv[1], "read"))
		read_commands(atoi(argv[2]));
	else
		errx(2, "usage: see the top of uring.c");
	return 0;
}
