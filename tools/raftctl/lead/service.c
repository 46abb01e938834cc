// SPDX-License-Identifier: GPL-2.0
/*
 * service.c - runs the service under one claim: starts it, watches it and stops it.
 */
#include "keeper.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

/* Searching /proc is costly, and processes mostly leave the control group as they start. */
#define GATHER_NS_MAX	(5 * RAFT_NS_PER_S)

/* Look again: does this node have a lease in the term of its claim? */
static bool lease_holds(struct lead *l)
{
	return lead_look(&l->node) && l->node.snap.st.term == l->node.right->term;
}

static void command_exec(struct lead *l)
{
	lead_process_set_token(l);
	/* The last moment: this process may have stood still since the claim. */
	if (!lease_holds(l) || l->node.right->lost) {
		l->node.right->lost = true;
		_exit(CTL_FAILED);
	}
	execvp(l->command[0], l->command);
	ctl_warn("%s: %s", l->command[0], strerror(errno));
	_exit(LEAD_NOT_FOUND);
}

/* Has this node lost the right?  Without a lease it may come back for a moment. */
static bool right_lost(struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;

	if (l->node.right->lost)
		return true;
	if (lease_holds(l))
		return false;
	return st->role != RAFT_ROLE_LEADER || st->term != l->node.right->term ||
	       lead_clock() > l->node.right->until + l->node.stop_ms / 4 * RAFT_NS_PER_MS;
}

/* Returns CTL_OK if the service may go on, else LEAD_AGAIN or CTL_FAILED. */
static int service_verdict(struct lead *l)
{
	if (right_lost(l)) {
		lead_state(l, "leads no more: the service stops");
		return LEAD_AGAIN;
	}
	if (lead_address_watch(l, l->node.snap.st.lease_left_ns))
		return CTL_FAILED;
	lead_hook_poll(l, l->node.snap.st.transferring || lead_exit_signal);
	/* A command that was asked to exit fails its check, and may take as long as it needs. */
	if (lead_exit_signal)
		return CTL_OK;
	if (!l->command || l->service.pid)
		lead_check_poll(l);
	lead_fit_update(l);
	lead_report_poll(l);
	if (!l->command || !lead_check_failed(l))
		return CTL_OK;
	lead_state(l, "the check keeps failing: the service stops");
	return CTL_FAILED;
}

static void service_sleep(struct lead *l)
{
	lead_enforce(&l->node);
	lead_fit_report(l, 0);
	lead_sleep(&l->node, lead_tick(&l->node));
	lead_process_guard(l);
}

/* The command may need whatever --post-up moves.  Returns CTL_OK once the hook has succeeded. */
static int post_up_await(struct lead *l)
{
	int code;

	if (!l->hooks.up)
		return CTL_OK;
	while (!(code = service_verdict(l)) && !lead_exit_signal) {
		if (l->hooks.succeeded && lead_leased(&l->node))
			return CTL_OK;
		service_sleep(l);
	}
	return code ?: LEAD_AGAIN;
}

/* Run --pre-down if it is still due, and if the lease allows it.  Afterwards no hook runs. */
static void pre_down_run(struct lead *l)
{
	while (l->node.has_hooks) {
		lead_look(&l->node);
		lead_hook_poll(l, true);
		if (!l->hooks.running)
			break;
		service_sleep(l);
	}
	l->hooks.is_up = false;
}

/* Ask the command to exit.  A failed one is killed after half of the time to stop. */
static void command_stop(struct lead *l, bool failed)
{
	uint64_t kill_at = lead_clock() + l->node.stop_ms / 2 * RAFT_NS_PER_MS;

	if (l->service.pid) {
		kill(l->service.pid, l->end_signal);
		kill(l->service.pid, SIGCONT);
	}
	while (l->service.pid && !l->node.right->lost && (!failed || lead_clock() < kill_at)) {
		lead_process_forward_signals(l);
		lead_look(&l->node);
		service_sleep(l);
	}
}

/* Returns the command's exit code, or the verdict that ended it. */
static int command_run(struct lead *l)
{
	uint64_t now, start = lead_clock(), gather_at = start;
	pid_t pid = lead_process_fork(l);
	int code;

	if (pid < 0)
		return CTL_FAILED;
	if (!pid)
		command_exec(l);
	l->service.pid = pid;
	lead_check_reset(l);
	while (l->service.pid) {
		if (lead_exit_signal)
			pre_down_run(l);
		lead_process_forward_signals(l);
		code = service_verdict(l);
		if (code) {
			pre_down_run(l);
			command_stop(l, code != LEAD_AGAIN);
			return code;
		}
		service_sleep(l);
		now = lead_clock();
		if (now >= gather_at) {
			lead_descendants_gather(&l->node);
			gather_at = now + MIN(now - start, GATHER_NS_MAX);
		}
	}
	if (l->node.right->lost)
		return LEAD_AGAIN;
	if (!lead_exit_signal && !l->check.group && !l->hooks.running &&
	    !lead_cgroup_empty(&l->node))
		lead_tell("the command must stay in the foreground: what it left is ended");
	code = l->service.status;
	code = WIFEXITED(code) ? WEXITSTATUS(code) : LEAD_KILLED + WTERMSIG(code);
	if (!lead_exit_signal && l->check.command)
		lead_tell("the command exited with status %d", code);
	return code;
}

/* Without a command, keep the addresses for as long as this node leads, even if it is unfit. */
static int addresses_hold(struct lead *l)
{
	int code;

	while (!(code = service_verdict(l)) && !lead_exit_signal)
		service_sleep(l);
	return code;
}

/* Kill the processes of the service, and wait until they are gone. */
void lead_service_kill(struct lead *l)
{
	uint64_t since = lead_clock();

	while (!lead_kill_step(&l->node, &since)) {
		/* A slow unmount must not cost this node the leadership. */
		lead_fit_report(l, 0);
		lead_process_reap(l);
	}
}

static void service_end(struct lead *l)
{
	/* Without a command there is only the check, which must not delay the failover. */
	if (l->command) {
		lead_service_kill(l);
		lead_process_reap(l);
		l->check.group = 0;
	}
	lead_end(&l->node);
	if (l->gate_fd > 0)
		close(l->gate_fd);
	l->gate_fd = 0;
}

/* @code is the result of running the service. */
static enum lead_ending service_ending(const struct lead *l, int code)
{
	enum lead_ending orderly = l->hooks.down_failed ? LEAD_LEFT_UNFIT : LEAD_ENDED;

	if (l->hooks.up_failed)
		return LEAD_FAILED;
	if (lead_exit_signal)
		return orderly;
	if (code != LEAD_AGAIN)
		return code || l->check.command ? LEAD_FAILED : orderly;
	if (l->no_link || (!l->command && lead_check_failed(l)))
		return LEAD_LEFT_UNFIT;
	return lead_address_faulty(l) || lead_check_failed(l) ? LEAD_FAILED : orderly;
}

/* Run the service under the claim @token.  Returns the keeper's exit code, or LEAD_AGAIN. */
int lead_service_run(struct lead *l, uint64_t token)
{
	int code = LEAD_AGAIN;

	lead_process_forward_signals(l);
	lead_hook_reset(l);
	if (l->command)
		lead_check_reset(l);
	l->node.right->lost = false;
	/* The guard looks at both as soon as there is a term. */
	l->node.right->until = lead_clock();
	l->node.right->term = l->node.snap.st.term;
	if (!lead_exit_signal && lease_holds(l)) {
		lead_state(l, "the service starts on node %u, token %llu", l->node.snap.st.node_id,
			   lead_token(l, token));
		lead_report_begin(l, token);
		code = lead_fence_arm(l, token) ?: lead_address_add(l);
	}
	if (!code) {
		lead_report_state(l);
		code = l->command ? post_up_await(l) ?: command_run(l) : addresses_hold(l);
	}
	pre_down_run(l);
	service_end(l);
	lead_fit_stopped(l, service_ending(l, code));
	lead_state(l, "the service has stopped");
	lead_log_release(l);
	return l->command && (!l->check.command || lead_exit_signal) ? code : LEAD_AGAIN;
}
