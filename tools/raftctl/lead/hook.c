// SPDX-License-Identifier: GPL-2.0
/*
 * hook.c - --post-up and --pre-down: commands that move something along with the service.
 *
 * A hook runs only under the lease.  It has a control group of its own, which keeper and guard both
 * kill when the lease ends.  A transfer gives up the lease, so the fitness report holds transfers
 * until --pre-down has run.  The keeper never blocks on a hook, and the gate knows nothing of them.
 */
#include "keeper.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#define RETRY_NS	(10 * RAFT_NS_PER_S)

static void exec_hook(struct lead *l, const char *command)
{
	setsid();
	dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
	lead_process_set_token(l);
	/* Join first: if the lease ends after this look, the kill cannot miss this process. */
	if (!lead_cgroup_join_hook(&l->node) && lead_look(&l->node) && lead_leased(&l->node))
		execl("/bin/sh", "sh", "-c", command, NULL);
	_exit(LEAD_NOT_FOUND);
}

static void start_hook(struct lead *l, const char *option, const char *command)
{
	struct lead_hooks *h = &l->hooks;
	pid_t pid;

	h->running = option;
	h->deadline = lead_clock() + h->timeout_ms * RAFT_NS_PER_MS;
	lead_fit_report(l, 0);
	pid = lead_process_fork(l);
	if (!pid)
		exec_hook(l, command);
	/* In a wait status, the exit code is the second byte. */
	h->child = (struct lead_child) { pid > 0 ? pid : 0, LEAD_NOT_FOUND << 8 };
}

static void note_failure(struct lead *l)
{
	struct lead_hooks *h = &l->hooks;

	if (h->child.pid)
		lead_tell("%s timed out after %u ms", h->running, h->timeout_ms);
	else if (WIFEXITED(h->child.status))
		lead_tell("%s exited with status %d", h->running, WEXITSTATUS(h->child.status));
	else
		lead_tell("%s was killed by signal %d", h->running, WTERMSIG(h->child.status));
	h->failed = h->running;
	h->retry_at = lead_clock() + RETRY_NS;
}

/* Take the result of a hook that has exited, timed out or is @cancelled, and kill its processes. */
static void collect_hook(struct lead *l, bool cancelled)
{
	struct lead_hooks *h = &l->hooks;

	lead_process_reap(l);
	if (h->child.pid && !cancelled && lead_clock() < h->deadline)
		return;
	if (h->child.pid)
		kill(h->child.pid, SIGKILL);
	lead_cgroup_kill_hook(&l->node);
	if (!h->child.pid && !h->child.status) {
		if (h->is_up)
			h->failed = NULL;
	} else if (cancelled) {
		lead_tell("%s was cancelled: this node is losing the service", h->running);
		h->retry_at = lead_clock();
	} else {
		note_failure(l);
	}
	h->running = NULL;
}

/* Advance the hooks after a lead_look().  @leaving: the service is about to be given up. */
void lead_hook_poll(struct lead *l, bool leaving)
{
	struct lead_hooks *h = &l->hooks;

	if (h->running)
		collect_hook(l, !lead_leased(&l->node) || (leaving && h->is_up));
	if (h->running || !lead_leased(&l->node))
		return;
	if (leaving) {
		if (h->is_up && h->down)
			start_hook(l, "--pre-down", h->down);
		h->is_up = false;
	} else if (!h->is_up || (h->retry_at && lead_clock() >= h->retry_at)) {
		h->is_up = true;
		h->retry_at = 0;
		if (h->up)
			start_hook(l, "--post-up", h->up);
		else
			h->failed = NULL;
	}
}
