// SPDX-License-Identifier: GPL-2.0
/*
 * lead.c - a service that runs on the node that leads, and on no other: the keeper.
 *
 * The keeper runs on every node.  It waits until its node leads (turn.c), claims the service
 * in the log (log.c), and runs it until the leadership is lost (service.c).  This file
 * has the options, the start-up checks and that loop.
 *
 * The keeper must never start anything without a claim of its own, nor release a claim before
 * the last process is gone.
 */
#include "keeper.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define STOP_MS		5000
#define STOP_MS_MIN	RAFT_FENCE_STOP_MS_MIN
#define START_MS	60000

/* The options that are not settings of the service. */
struct lead_options {
	const char *group;
	bool status;
	bool json;
	bool cleanup;
};

/* Return: CTL_OK, or the exit code of a failure that has been explained. */
static int group_check(struct lead *l)
{
	const struct raft_ioc_status *st = &l->snap.st;
	struct ctl_majority most;

	ctl_majority(&l->snap, &most);
	if (most.voters == 2)
		ctl_warn("%s: the service stops if either of the two voters fails: add a third",
			 l->name);
	if (st->member_flags & RAFT_MEMBER_WITNESS) {
		ctl_warn("%s: node %u is a witness, which never leads", l->name, st->node_id);
		return CTL_FAILED;
	}
	if (st->start_flags & RAFT_START_NO_CHECK_QUORUM) {
		ctl_warn("%s: CheckQuorum is off: a leader cannot know that it is the only one",
			 l->name);
		return CTL_FAILED;
	}
	return lead_address_check(l);
}

/* A wrong word would come out only when this node is needed. */
static bool command_found(const char *name)
{
	const char *path = getenv("PATH"), *end;
	char file[PATH_MAX];

	if (strchr(name, '/') || !path)
		return !access(name, X_OK);
	for (;; path = end + 1) {
		end = strchrnul(path, ':');
		snprintf(file, sizeof(file), "%.*s/%s", (int)(end - path), path, name);
		if (!access(file, X_OK))
			return true;
		if (!*end)
			return false;
	}
}

static int boot_read(struct lead *l)
{
	FILE *f = fopen("/proc/sys/kernel/random/boot_id", "re");
	int n = f ? fscanf(f, "%39s", l->boot) : 0;

	if (f)
		fclose(f);
	if (n == 1)
		return CTL_OK;
	ctl_warn("/proc/sys/kernel/random/boot_id cannot be read");
	return CTL_FAILED;
}

/* End all that an earlier keeper of this node has left.  Return: an exit code. */
static int node_clean(struct lead *l, const char *group)
{
	int code = ctl_attach(group, O_RDWR, &l->fd);

	if (!code)
		code = ctl_snapshot(l->fd, group, &l->snap);
	if (code)
		return code;
	strcpy(l->name, l->snap.st.name);
	if (lead_cgroup_lock(l))
		return CTL_FAILED;
	if (*l->cgroup)
		lead_kill_all(l);
	if (lead_cgroup_open(l) || lead_address_lock(l) || !lead_address_remove(l))
		return CTL_FAILED;
	return lead_fence_open(l) ?: boot_read(l);
}

static int cleanup_run(struct lead *l, const char *group)
{
	int code = node_clean(l, group);

	if (!code && !lead_log_open(l, l->name))
		lead_log_release_orphan(l);
	return code;
}

static int keeper_begin(struct lead *l, const char *group)
{
	int code = node_clean(l, group) ?: group_check(l) ?: lead_log_open(l, l->name);

	if (code)
		return code;
	l->right = mmap(NULL, sizeof(*l->right), PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (l->right == MAP_FAILED) {
		ctl_warn("out of memory");
		return CTL_FAILED;
	}
	lead_log_release_orphan(l);
	lead_notify_open();
	lead_process_init(l);
	if (l->n_addresses && !(l->features & RAFT_FEATURE_GATE))
		lead_tell(l, "the loaded module has no gate: a failover takes the full wait");
	return lead_link_open(l) ?: lead_guard(l) ?: lead_fit_open(l);
}

/* As the signal would have ended it: whoever sent it knows that. */
static int signal_die(int code)
{
	if (code != LEAD_KILLED + lead_exit_signal)
		return code;
	ctl_flush(code);
	signal(lead_exit_signal, SIG_DFL);
	raise(lead_exit_signal);
	return code;
}

static int signal_parse(const char *name, int *sig)
{
	const char *known;

	for (*sig = 1; *sig < NSIG; ++*sig) {
		known = sigabbrev_np(*sig);
		if (known && !strcmp(known, name))
			return CTL_OK;
	}
	return ctl_usage("--signal is \"%s\", expected a name such as TERM, INT or QUIT", name);
}

static int keeper_run(struct lead *l, const char *group)
{
	int code = keeper_begin(l, group);
	uint64_t token;

	if (code)
		return code;
	do {
		token = lead_turn_wait(l, &code);
		if (token)
			code = lead_service_run(l, token);
		/* A guard that has stalled in mid-kill would hit the service of the next claim. */
		if (code == LEAD_AGAIN)
			lead_unguard(l);
	} while (code == LEAD_AGAIN);
	lead_log_release(l);
	lead_cgroup_kill(l);
	lead_unguard(l);
	return signal_die(code);
}

static int option_take(struct lead *l, struct lead_options *opt, int c)
{
	switch (c) {
	case 'g':
		opt->group = optarg;
		return CTL_OK;
	case 'S':
		opt->status = true;
		return CTL_OK;
	case 'j':
		opt->json = true;
		return CTL_OK;
	case 'C':
		opt->cleanup = true;
		return CTL_OK;
	case 'f':
		l->fence = true;
		return CTL_OK;
	case 'c':
		if (l->check.command || !*optarg)
			return ctl_usage("--check takes one shell command: join several with &&");
		l->check.command = optarg;
		return CTL_OK;
	case 'a':
		return lead_address_parse(l, optarg);
	case 'k':
		return signal_parse(optarg, &l->end_signal);
	case 's':
		return ctl_ms_parse("--stop", optarg, &l->stop_ms);
	case 'b':
		return ctl_ms_parse("--start", optarg, &l->check.start_ms);
	default:
		return CTL_USAGE;
	}
}

/* @dashes: the command line has a "--". */
static int service_check(const struct lead *l, bool dashes)
{
	if (!l->command && (dashes || !l->n_addresses))
		return ctl_usage("lead: expected -- and a command, or only --address");
	if (l->check.start_ms != START_MS && (!l->command || !l->check.command))
		return ctl_usage("lead: --start needs --check and a command");
	if (l->stop_ms < STOP_MS_MIN)
		return ctl_usage("--stop is %u ms, expected at least 1s", l->stop_ms);
	if (l->command && !command_found(*l->command)) {
		ctl_warn("%s: there is no such command", *l->command);
		return LEAD_NOT_FOUND;
	}
	return lead_address_check(l);
}

/* Return: an exit code; without --check, that of the command if it ended by itself. */
static int ctl_lead(int argc, char **argv)
{
	static const struct option options[] = {
		{ "group", required_argument, NULL, 'g' },
		{ "stop", required_argument, NULL, 's' },
		{ "signal", required_argument, NULL, 'k' },
		{ "address", required_argument, NULL, 'a' },
		{ "check", required_argument, NULL, 'c' },
		{ "start", required_argument, NULL, 'b' },
		{ "fence", no_argument, NULL, 'f' },
		{ "cleanup", no_argument, NULL, 'C' },
		{ "status", no_argument, NULL, 'S' },
		{ "json", no_argument, NULL, 'j' },
		{ }
	};
	static struct lead l = {
		.stop_ms = STOP_MS,
		.end_signal = SIGTERM,
		.check = { .start_ms = START_MS, .rise = 1, .fall = 3 },
	};
	struct lead_options opt = { };
	int c, own = 1;

	/* All words after "--" are the command's. */
	while (own < argc && strcmp(argv[own], "--"))
		own++;
	if (own + 1 < argc)
		l.command = argv + own + 1;
	while ((c = getopt_long(own, argv, "g:j", options, NULL)) != -1)
		if (option_take(&l, &opt, c))
			return CTL_USAGE;
	if (ctl_group_arg(own, argv, &opt.group))
		return CTL_USAGE;
	if (opt.json && !opt.status)
		return ctl_usage("lead: --json needs --status");
	if (opt.cleanup && (opt.status || l.command))
		return ctl_usage("lead: --cleanup takes neither --status nor a command");
	if (opt.status && l.command)
		return ctl_usage("lead: --status and a command, expected one of them");
	if (opt.cleanup)
		return cleanup_run(&l, opt.group);
	if (opt.status)
		return lead_status(&l, opt.group, opt.json);
	return service_check(&l, own < argc) ?: keeper_run(&l, opt.group);
}

const struct ctl_command ctl_lead_command = {
	.name = "lead",
	.run = ctl_lead,
	.args = "[NAME] [OPTION...] [-- COMMAND [ARGUMENT...]]",
	.help = "run a command or hold an address on the leader, and on no other node",
	.options =
		CTL_GROUP_OPTION
		"--address ADDRESS/LENGTH%INTERFACE\n"
		"                    an IP address that moves along; once for each\n"
		"--check COMMAND     a shell command that tests the service each second\n"
		"--start T           time for the command to pass its check, default 60s\n"
		"--stop T            the time to stop it where the lead is lost, default\n"
		"                    5s; the same on all nodes\n"
		"--signal NAME       what asks the command to end, default TERM\n"
		"--fence             restart this machine if the command cannot be stopped\n"
		"--cleanup           run nothing, end what a killed raftctl lead has left\n"
		"--status            run nothing, print where it runs; exit 1 if it does not\n"
		"-j, --json          with --status: JSON, with each node's fitness\n",
};
