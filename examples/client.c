// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * client.c GROUP - proposes each line of stdin in a session, and waits out any outage.
 *
 * It answers each line with "applied", "not applied" or "unknown".  The result follows "applied",
 * unless this node no longer has it.  It comes from this node's replica, such as total.c, for which
 * the client waits too.  If the client is killed, the outcome of its current command is unknown.
 * A misspelt group looks like a stopped one, so the client warns and keeps waiting for it.
 *
 *	cc client.c -o client $(pkg-config --cflags --libs raftko) && echo 5 | ./client demo
 */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <raftko.h>

/* The kernel resends a pending command by itself.  A retry after a timeout would add a copy. */
#define FOREVER UINT32_MAX

static struct raftko *r;
/* Holds the session and the command's number, which outlive the handle. */
static struct raftko_request request = { .size = sizeof(request), .timeout_ms = FOREVER };

static void copy_reply(void *arg, const struct raftko_reply *reply)
{
	*(struct raftko_reply *)arg = *reply;
}

/* Opens the group, and a session if there is none.  Returns 0 or a negative errno. */
static int connect_to(const char *group)
{
	struct raftko_reply reply = { 0 };
	const struct raftko_request q = { .size = sizeof(q), .done = copy_reply, .arg = &reply };
	int error = raftko_open(&r, group, NULL, NULL);

	if (error) {
		warnx("%s", raftko_why(r));
		return error;
	}
	/* Wait until this node and its replica have caught up.  A new log has no history yet. */
	error = raftko_barrier(r, &q) ?: raftko_wait(r) ?: reply.error;
	if (error || request.session)
		return error;
	/* A restore gives session ids out again, so keep the history with the id. */
	error = raftko_history(r, &request.history);
	error = error ?: raftko_session(r, &q) ?: raftko_wait(r) ?: reply.error;
	request.session = error ? 0 : reply.index;
	return error;
}

/*
 * The command is empty or too long, the group's name is invalid, this node is a witness, or the
 * number was used for another command or by another process.
 */
static bool is_permanent(int error)
{
	return error == -EMSGSIZE || error == -EINVAL || error == -EOPNOTSUPP ||
	       error == -EEXIST || error == -ECHILD;
}

static void propose(const char *group, const char *command, size_t len)
{
	bool undecided = false;		/* an attempt may be applied, whatever the later ones say */

	request.number++;		/* a new number, even if the last command has failed */
	for (;; sleep(1)) {
		int error = r ? 0 : connect_to(group);

		if (!error) {
			const struct raftko_reply *reply = raftko_call(r, command, len, &request);
			const char *result = reply->result;

			if (reply->outcome == RAFTKO_DONE ||
			    reply->outcome == RAFTKO_DONE_NO_RESULT) {
				printf("applied: %.*s\n", (int)strcspn(result, "\n"), result);
				return;
			}
			undecided |= reply->outcome == RAFTKO_UNKNOWN;
			error = reply->error;
		}
		raftko_close(r);	/* a handle does not survive a restart of its node */
		r = NULL;
		if (error == -EKEYEXPIRED || error == -ESTALE)
			request.session = 0;	/* the session is closed */
		/* A new session cannot recognize a retry, and might apply the command twice. */
		if (is_permanent(error) || (undecided && !request.session)) {
			printf("%s: %s\n", undecided ? "unknown" : "not applied", strerror(-error));
			return;
		}
		warnx("%s: %s; trying again", group, strerror(-error));
	}
}

int main(int argc, char **argv)
{
	char *line = NULL;
	size_t size = 0;
	ssize_t len;

	if (argc != 2)
		errx(2, "usage: client GROUP");
	while ((len = getline(&line, &size, stdin)) > 0) {
		propose(argv[1], line, len - (line[len - 1] == '\n'));
		if (fflush(stdout) || ferror(stdout))
			err(1, "stdout");
	}
	if (!feof(stdin))
		err(1, "stdin");
	raftko_close(r);
	free(line);
	return 0;
}
