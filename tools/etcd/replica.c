// SPDX-License-Identifier: GPL-2.0
/*
 * replica.c - the store as a state machine of libraftko.
 *
 * The daemon's thread must never wait for a disk, so a child process writes each snapshot.
 */
#include <err.h>
#include <errno.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemon.h"

#define READ_STEP	(1 << 20)

static pid_t saver;	/* the child that writes a snapshot, or 0 */

static int apply(void *store, const struct raftko_command *c, FILE *result)
{
	static struct arena memory;
	const struct record record = { c->index, c->term, { c->data, c->len }, c->part };

	(void)result;
	arena_free(&memory);
	store_apply(store, &record, &memory, &etcd.outcome);
	calls_learn_clock();
	format_follow();
	return 0;
}

static int save(void *store, FILE *out)
{
	struct buffer b = {};
	pid_t child = fork();
	int fd = fileno(out);

	if (child < 0)
		return -errno;
	saver = child;
	if (child)
		return RAFTKO_SAVE_LATER;
	/* A connection that the daemon closes must not stay open here. */
	close_range(3, fd - 1, 0);
	close_range(fd + 1, ~0U, 0);
	store_save(store, &b);
	_exit(fwrite(b.data, 1, b.end, out) != b.end || fflush(out) ? errno : 0);
}

static int load(void *store, FILE *in)
{
	int64_t now = etcd.store.now;
	struct buffer b = {};
	const char *wrong;
	size_t n;

	while ((n = fread(buffer_room(&b, READ_STEP), 1, READ_STEP, in)))
		b.end += n;
	store_free(store);
	store_init(store);
	etcd.store.now = now;
	wrong = store_load(store, buffer_bytes(&b));
	buffer_free(&b);
	if (ferror(in))
		return -EIO;
	format_follow();
	if (wrong)
		errx(1, "the snapshot cannot be used: %s; is the group raft-etcd's alone?", wrong);
	calls_learn_clock();
	return 0;
}

static void leader_changed(void *store, const struct raftko_status *status)
{
	(void)store;
	etcd.log = *status;
	calls_wake();
}

static void print_warning(void *store, const char *message)
{
	(void)store;
	warnx("%s", message);
}

const struct raftko_machine replica_machine = {
	.size = sizeof(replica_machine),
	.name = "raft-etcd",
	.apply = apply,
	.save = save,
	.load = load,
	.leader_changed = leader_changed,
	.warn = print_warning,
	/* Each client's requests are limited already. */
	.pending_max = SIZE_MAX,
	.flags = RAFTKO_LOAD_RAW | RAFTKO_SAVE_RAW,
};

/* Ends the daemon if a call of the library has failed.  The service manager restarts it. */
int replica_check(int result)
{
	if (result < 0)
		errx(1, "%s", raftko_why(etcd.replica));
	return result;
}

void replica_refresh_status(void)
{
	etcd.log.size = sizeof(etcd.log);
	replica_check(raftko_status(etcd.replica, &etcd.log));
}

bool replica_is_saving(void)
{
	return saver;
}

void replica_turn(void)
{
	int status;

	if (saver && waitpid(saver, &status, WNOHANG) == saver) {
		saver = 0;
		raftko_saved(etcd.replica, WIFEXITED(status) ? -WEXITSTATUS(status) : -EINTR);
	}
	replica_check(raftko_process(etcd.replica));
}
