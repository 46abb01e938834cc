// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * tickets.c - a replica with its own event loop, and its state on disk.
 *
 *   tickets FILE GROUP
 *
 * Each line on stdin draws a ticket, whose number is unique in the group.  All callbacks run in
 * this program's only thread, inside raftko_process().
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include <raftko.h>

/* The content of FILE.  It fits a sector, so a write replaces both fields or neither. */
static struct {
	struct raftko_position position;
	unsigned long long last;
} stored;
static int file;

static int apply(void *state, const struct raftko_command *c, FILE *result)
{
	(void)c;
	fprintf(result, "%llu", ++*(unsigned long long *)state);
	return 0;
}

static int save(void *state, FILE *out)
{
	fprintf(out, "%llu", *(unsigned long long *)state);
	return 0;
}

static int load(void *state, FILE *in)
{
	return fscanf(in, "%llu", (unsigned long long *)state) == 1 ? 0 : -EBADMSG;
}

/* The library compares this hash with the other replicas.  A single number is its own hash. */
static int digest(void *state, uint64_t *value)
{
	*value = *(unsigned long long *)state;
	return 0;
}

/* This needs no fsync(): after a crash, the log has the commands that the file lacks. */
static int commit(void *state, const struct raftko_position *position)
{
	stored.position = *position;
	stored.last = *(unsigned long long *)state;
	errno = ENOSPC;		/* a short write sets none */
	return pwrite(file, &stored, sizeof(stored), 0) == sizeof(stored) ? 0 : -errno;
}

static void done(void *arg, const struct raftko_reply *reply)
{
	(void)arg;
	if (reply->outcome == RAFTKO_DONE)
		puts(reply->result);
	else
		printf("no ticket: %s\n", strerror(-reply->error));
	fflush(stdout);
}

/* Returns 0 at the end of the input. */
static int read_requests(struct raftko *r)
{
	const struct raftko_request request = { .size = sizeof(request), .done = done };
	char input[512];
	ssize_t len = read(STDIN_FILENO, input, sizeof(input));

	for (ssize_t i = 0; i < len; i++)
		if (input[i] == '\n' && raftko_propose(r, "next", 4, &request))
			warnx("%s", raftko_why(r));
	return len > 0;
}

int main(int argc, char **argv)
{
	const struct raftko_machine machine = {
		sizeof(machine), "tickets", apply, save, load,
		.commit = commit, .lock_file = argv[1], .digest = digest,
	};
	struct pollfd events[] = { { STDIN_FILENO, POLLIN, 0 }, { -1, POLLIN, 0 } };
	unsigned long long last = 0;
	struct raftko *r;

	if (argc != 2 && argc != 3)
		errx(2, "usage: tickets FILE GROUP");
	if (raftko_open(&r, argv[2], &machine, &last))
		errx(1, "%s", raftko_why(r));
	/* Only now is the file locked.  An empty file gives position 0, which is the start. */
	file = open(argv[1], O_RDWR);
	if (file < 0 || read(file, &stored, sizeof(stored)) < 0)
		err(1, "%s", argv[1]);
	last = stored.last;
	raftko_resume(r, &stored.position);	/* raftko_process() reports an error */
	events[1].fd = raftko_fd(r);
	while (!raftko_process(r))
		if (poll(events, 2, -1) > 0 && events[0].revents && !read_requests(r))
			events[0].fd = -1;
	errx(1, "%s: %s", argv[1], raftko_why(r));
}
