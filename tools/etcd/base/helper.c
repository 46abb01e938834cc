// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * helper.c - child processes, and helpers that keep the privileges which --user drops.
 *
 * Reading a private key and transferring leadership need privileges, and both may block.  Each is
 * the only job of a helper, so that the process which parses network input has no privileges.  A
 * helper exits when the daemon closes their socket.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base.h"

static bool is_helper;

/* Calls @run in a new process.  @source becomes the daemon's end of the socket. */
void helper_start(struct event_source *source, const char *name, void (*run)(int socket))
{
	int pair[2];
	pid_t child;

	child = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) ? -1 : fork();
	if (child < 0)
		err(1, "cannot start the helper %s", name);
	if (!child) {
		is_helper = true;
		close(pair[0]);
		prctl(PR_SET_NAME, name);
		/*
		 * Ignore signals to the process group. If a helper died, the daemon would exit
		 * without finishing its graceful shutdown.
		 */
		signal(SIGINT, SIG_IGN);
		signal(SIGTERM, SIG_IGN);
		run(pair[1]);
		_exit(0);
	}
	close(pair[1]);
	source->fd = pair[0];
	event_watch(source, EPOLLIN);
}

static size_t transferred(ssize_t n)
{
	if (n > 0 || (n < 0 && errno == EINTR))
		return n > 0 ? n : 0;
	if (is_helper)
		_exit(0);
	errx(1, "a helper process has died");
}

void helper_send(int socket, const void *data, size_t len)
{
	size_t done = 0;

	while (done < len)
		done += transferred(write(socket, (const char *)data + done, len - done));
}

/*
 * Blocks until @len bytes have arrived. To avoid stalling the daemon, a helper process must have
 * its whole message ready before it sends the first byte.
 */
void helper_receive(int socket, void *data, size_t len)
{
	size_t done = 0;

	while (done < len)
		done += transferred(read(socket, (char *)data + done, len - done));
}

/*
 * Like fork(), but the child closes all descriptors except stdio and @fd. Otherwise it would hold
 * client connections open after the daemon has closed them.
 */
pid_t fork_with(int fd)
{
	pid_t child = fork();

	if (child)
		return child;
	iteration_number++;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	syscall(SYS_close_range, 3, fd - 1, 0);
	syscall(SYS_close_range, fd + 1, ~0U, 0);
	return 0;
}
