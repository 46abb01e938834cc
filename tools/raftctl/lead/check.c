// SPDX-License-Identifier: GPL-2.0
/*
 * check.c - --check: a command that tests the service once a second.
 *
 * The keeper never blocks on a check.  If the service has a command, only the holder runs checks.
 * An address-only service has its server running on every node, so all nodes run checks.
 */
#include "keeper.h"

#include <fcntl.h>
#include <unistd.h>

#define INTERVAL_S	1
#define TIMEOUT_S	2
#define UNKILLABLE_S	6

/*
 * Reset the health check.  A service with a command counts as healthy during the --start grace
 * period.  A service without a command counts as unhealthy until its check passes.
 */
void lead_check_reset(struct lead *l)
{
	struct lead_check *c = &l->check;

	c->failing = !l->command;
	c->passed = false;
	c->streak = 0;
	c->grace_until = l->command ? lead_clock() + c->start_ms * RAFT_NS_PER_MS : 0;
}

bool lead_check_failed(const struct lead *l)
{
	return l->check.command && l->check.failing;
}

/* Returns false if the check cannot be started. */
static bool start_check(struct lead *l)
{
	struct lead_check *c = &l->check;
	pid_t pid;
	int null;

	c->started_at = lead_clock();
	pid = lead_process_fork(l, "the check");
	if (pid) {
		c->group = pid > 0 ? pid : 0;
		c->session = c->group;
		c->child = (struct lead_child) { c->group, LEAD_NOT_STARTED };
		return pid > 0;
	}
	setsid();
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	lead_process_exec_shell(c->command);
	_exit(LEAD_NOT_FOUND);
}

static void update_verdict(struct lead_check *c, bool failed)
{
	if (failed != c->failing && ++c->streak < (failed ? c->fall : c->rise))
		return;
	c->failing = failed;
	c->streak = 0;
}

static void count_result(struct lead *l)
{
	struct lead_check *c = &l->check;

	if (!c->child.pid && !c->child.status) {
		update_verdict(c, false);
		c->passed = true;
		c->grace_until = 0;
		return;
	}
	if (c->child.pid)
		lead_tell("the check timed out after %d s", TIMEOUT_S);
	else
		lead_process_tell_failure("the check", c->child.status);
	if (lead_clock() >= c->grace_until)
		update_verdict(c, true);
}

static void discard_check(struct lead_check *c)
{
	if (c->group)
		kill(-c->group, SIGKILL);
	c->group = 0;
}

/*
 * Discard the health check's result if the keeper has stalled for long enough to miss a failure.
 * The node is then unfit until a new check passes.  A service with a command is exempt: the node's
 * fitness report expired during the stall, so the service would already have failed over if another
 * node were available.
 */
static void expire_verdict(struct lead *l)
{
	struct lead_check *c = &l->check;
	uint64_t now = lead_clock(), valid_s = c->fall * TIMEOUT_S + INTERVAL_S;

	if (!l->command && now - c->polled_at > valid_s * RAFT_NS_PER_S) {
		lead_check_reset(l);
		discard_check(c);
	}
	c->polled_at = now;
}

/* Count a check that has finished or timed out, and start the next one when it is due. */
void lead_check_poll(struct lead *l)
{
	struct lead_check *c = &l->check;
	uint64_t age = lead_clock() - c->started_at;

	if (!c->command)
		return;
	expire_verdict(l);
	lead_process_reap(l);
	if (c->child.pid && age < TIMEOUT_S * RAFT_NS_PER_S)
		return;
	if (c->group) {
		count_result(l);
		discard_check(c);
	} else if (c->child.pid && age >= UNKILLABLE_S * RAFT_NS_PER_S) {
		/* Count an unkillable check as failed.  Starting more would pile them up. */
		count_result(l);
	}
	if (!c->child.pid && age >= INTERVAL_S * RAFT_NS_PER_S && !start_check(l))
		count_result(l);
}
