// SPDX-License-Identifier: GPL-2.0
/*
 * lead.c - a service that runs on the node that leads, and on no other: the keeper.
 *
 * It runs on every node.  Where the group leads, it claims the service in the log, starts the
 * command, and stops it when the lead is lost.  Then it waits for the next turn.  How long the
 * service may run is in lead_right.c, the lines in the log are in lead_log.c.
 *
 * The keeper must never start anything without a claim of its own, nor release a claim before
 * the last process is gone.
 */
#include "lead.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define STOP_MS		5000
#define STOP_MS_MIN	RAFT_FENCE_STOP_MS_MIN
/* So long a leader may be without a keeper, or without a lease, until it is to hand over. */
#define PATIENCE_MS	3000
#define PATIENCE_MS_MAX	300000
#define NOT_FOUND	127	/* as shells say it */
#define KILLED		128	/* and the signal */

/* Which signals the keeper takes.  The command gets them, too. */
static const int taken[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGCHLD };

/* The signal that ends the keeper, 0: none yet. */
static volatile sig_atomic_t end_signal;
/* Those that the command is still to get, a bit each. */
static int passed;

static void signal_take(int sig, siginfo_t *info, void *context)
{
	(void)context;
	if (sig == SIGCHLD)
		return;
	/* A terminal tells the command by itself, whose end is then the end. */
	if (info->si_code != SI_KERNEL)
		__atomic_fetch_or(&passed, 1 << sig, __ATOMIC_RELAXED);
	if (sig == SIGTERM || sig == SIGINT || info->si_code == SI_KERNEL)
		end_signal = sig;
}

/* A signal that nohup(1) has the keeper ignore stays ignored. */
static void signals_take(void)
{
	/* No restart: a call that waits is to end. */
	struct sigaction act = { .sa_sigaction = signal_take, .sa_flags = SA_SIGINFO }, old;
	size_t i;

	signal(SIGPIPE, SIG_IGN);
	for (i = 0; i < sizeof(taken) / sizeof(*taken); i++)
		if (!sigaction(taken[i], NULL, &old) && old.sa_handler != SIG_IGN)
			sigaction(taken[i], &act, NULL);
}

/* For the command. */
static void signals_leave(void)
{
	struct sigaction old;
	size_t i;

	signal(SIGPIPE, SIG_DFL);
	for (i = 0; i < sizeof(taken) / sizeof(*taken); i++)
		if (!sigaction(taken[i], NULL, &old) && old.sa_handler != SIG_IGN)
			signal(taken[i], SIG_DFL);
}

static void signals_pass(const struct lead *l, pid_t pid)
{
	int sig, signals = __atomic_exchange_n(&passed, 0, __ATOMIC_RELAXED);

	for (sig = 1; signals >> sig; sig++)
		if (signals >> sig & 1)
			kill(pid, sig == SIGTERM ? l->end_signal : sig);
}

/**
 * lead_tell() - say on stderr what the keeper does, unless that was the last thing it said
 * @l: the service
 * @fmt: as printf, without a newline
 */
void lead_tell(struct lead *l, const char *fmt, ...)
{
	char text[sizeof(l->told)];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (!strcmp(text, l->told))
		return;
	strcpy(l->told, text);
	ctl_warn("%s: %s", l->name, text);
}

/**
 * lead_explain() - say why the kernel refused
 * @l: the service
 * @op: what was attempted
 * @error: negative errno
 */
void lead_explain(struct lead *l, enum raft_ioc_op op, int error)
{
	char text[sizeof(l->told)] = "";
	FILE *f = fmemopen(text, sizeof(text), "w");

	if (!f)
		return;
	raft_ioc_explain(f, op, error, NULL, NULL);
	fclose(f);
	lead_tell(l, "%s", text);
}

/* Until the role, the term or the leader changes, a signal comes, or it is time for a look. */
static int change_wait(struct lead *l)
{
	struct raft_ioc_wait result;
	int ret = raft_ioc_wait(l->fd, RAFT_WAIT_CHANGE, l->snap.st.events, lead_tick(l), &result);

	if (!ret || ret == -ETIMEDOUT || ret == -EINTR)
		return 0;
	/* The group has ended, and would answer at once again. */
	poll(NULL, 0, lead_tick(l));
	return ret;
}

/* --- the service runs --- */

static void command_run(struct lead *l, char **command, uint64_t token, pid_t keeper,
			const sigset_t *mask)
{
	char text[24];
	int ret;

	signals_leave();
	sigprocmask(SIG_SETMASK, mask, NULL);

	snprintf(text, sizeof(text), "%llu", (unsigned long long)token);
	setenv("RAFT_TOKEN", text, 1);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* The guard of a dead keeper has looked for processes already. */
	if (getppid() != keeper)
		_exit(CTL_FAILED);
	ret = lead_cgroup_join(l);
	if (ret) {
		ctl_warn("%s: %s", l->cgroup, strerror(-ret));
		_exit(CTL_FAILED);
	}
	/* The last moment: this process may have stood still since the claim. */
	if (!lead_look(l) || l->snap.st.term != l->right->term || l->right->lost) {
		l->right->lost = true;
		_exit(CTL_FAILED);
	}
	execvp(command[0], command);
	ctl_warn("%s: %s", command[0], strerror(errno));
	_exit(NOT_FOUND);
}

/* Has this node lost the right?  Without a lease it may come back for a moment. */
static bool right_lost(struct lead *l)
{
	const struct raft_ioc_status *st = &l->snap.st;

	if (lead_look(l) && st->term == l->right->term)
		return false;
	return st->role != RAFT_ROLE_LEADER || st->term != l->right->term ||
	       lead_clock() > l->right->until + l->stop_ms / 4 * RAFT_NS_PER_MS;
}

/* Until the command has ended.  Return: whether it had to. */
static bool command_watch(struct lead *l, pid_t pid, int *status)
{
	bool lost = false;

	while (waitpid(pid, status, WNOHANG) != pid) {
		signals_pass(l, pid);
		if (!lost && right_lost(l)) {
			lost = true;
			kill(pid, l->end_signal);
			kill(pid, SIGCONT);
			lead_tell(l, "leads no more: the service stops");
		}
		if (!lost)
			lead_address_renew(l);
		lead_enforce(l);
		lead_guard(l);
		change_wait(l);
	}
	return lost || l->right->lost;
}

/* With its signals held back until it can take them. */
static pid_t command_start(struct lead *l, char **command, uint64_t token)
{
	pid_t pid, keeper = getpid();
	sigset_t all, mask;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = fork();
	if (!pid)
		command_run(l, command, token, keeper, &mask);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	if (pid < 0)
		lead_tell(l, "fork: %s", strerror(errno));
	return pid;
}

/* Return: its exit code; -1: it is to run again. */
static int command_live(struct lead *l, char **command, uint64_t token)
{
	int status;
	pid_t pid;

	if (lead_address_add(l))
		return CTL_FAILED;
	pid = command_start(l, command, token);
	if (pid < 0)
		return CTL_FAILED;
	if (command_watch(l, pid, &status))
		return -1;
	if (!end_signal && !lead_cgroup_empty(l))
		lead_tell(l, "the command must stay in the foreground: what it left is ended");
	return WIFEXITED(status) ? WEXITSTATUS(status) : KILLED + WTERMSIG(status);
}

/* Run the service under a claim.  Return: as command_live(). */
static int service_run(struct lead *l, char **command, uint64_t token)
{
	int code = -1;

	passed = 0;
	l->right->lost = false;
	/* The guard looks at both as soon as there is a term. */
	l->right->until = lead_clock();
	l->right->term = l->snap.st.term;
	if (lead_look(l) && l->snap.st.term == l->right->term) {
		lead_tell(l, "the service starts on node %u, token %llu", l->snap.st.node_id,
			  (unsigned long long)token);
		code = lead_fence_arm(l, token) ?: command_live(l, command, token);
	}
	lead_end(l);
	lead_tell(l, "the service has stopped");
	lead_log_release(l);
	return code;
}

/* --- it does not run here --- */

/**
 * struct turn - the wait for the service
 * @line: of this keeper in the log, 0 if this node does not lead
 * @term: its term
 * @since: when its first lease in this term was seen, ns of CLOCK_MONOTONIC
 * @idle_since: since when the leader has been of no use, likewise; 0: it is
 * @patience_ms: after so long this node asks for another one
 */
struct turn {
	uint64_t line;
	uint64_t term;
	uint64_t since;
	uint64_t idle_since;
	uint32_t patience_ms;
};

/*
 * A leader without a keeper cannot run the service, nor can one without a lease, as after a
 * transfer that failed.  The first is asked to hand over to this node, the second is this node.
 */
static void lead_ask(struct lead *l, struct turn *t)
{
	const struct raft_ioc_status *st = &l->snap.st;
	bool leads = st->role == RAFT_ROLE_LEADER;
	struct raft_ioc_transfer result;
	uint64_t now = raft_clock_ns();

	if (!st->leader ||
	    (!leads && l->log.present && l->log.present_term == st->term)) {
		t->idle_since = 0;
		t->patience_ms = PATIENCE_MS;
		return;
	}
	if (!t->idle_since)
		t->idle_since = now;
	if (now - t->idle_since < t->patience_ms * RAFT_NS_PER_MS ||
	    (!leads && st->role != RAFT_ROLE_FOLLOWER))
		return;
	if (!leads)
		lead_tell(l, "node %u leads without a raftctl lead: this one asks for the lead",
			  st->leader);
	raft_ioc_transfer(l->fd, leads ? 0 : st->node_id, 2 * st->election_timeout_ms, &result);
	t->idle_since = raft_clock_ns();
	t->patience_ms = t->patience_ms < PATIENCE_MS_MAX / 2 ? 2 * t->patience_ms :
								PATIENCE_MS_MAX;
}

static void waiting_tell(struct lead *l)
{
	const struct raft_ioc_status *st = &l->snap.st;

	if (!st->leader)
		lead_tell(l, "waits: no leader is known");
	else if (st->role == RAFT_ROLE_LEADER)
		lead_tell(l, "waits: this node leads, but a majority has not confirmed it");
	else
		lead_tell(l, "waits: node %u leads", st->leader);
}

/* This node leads.  Return: the token when it has the service, 0: not yet. */
static uint64_t service_claim(struct lead *l, struct turn *t)
{
	uint64_t spent;
	uint32_t wait;

	if (t->term != l->snap.st.term || !t->line) {
		t->since = raft_clock_ns();
		t->term = l->snap.st.term;
		t->line = lead_log_here(l);
		if (!t->line)
			return 0;
	}
	wait = lead_log_wait(l);
	spent = (raft_clock_ns() - t->since) / RAFT_NS_PER_MS;
	if (spent >= wait)
		return lead_log_claim(l);
	if (l->log.claim)
		lead_tell(l, "leads, and waits %u ms: the service may still run on node %u",
			  wait, l->log.node);
	else
		lead_tell(l, "leads, and waits %u ms: the service may still run elsewhere", wait);
	return 0;
}

/* Until this node has the service.  Return: the token; 0: the end, @code says how. */
static uint64_t turn_wait(struct lead *l, int *code)
{
	struct turn t = { .patience_ms = PATIENCE_MS };
	struct pollfd p = { .fd = l->log.fd, .events = POLLIN };
	uint64_t token;
	int ret = 0;

	while (!end_signal) {
		*code = lead_guard(l);
		if (*code)
			return 0;
		ret = lead_look(l);
		if (lead_log_read(l))
			ret = 0;
		if (ret) {
			token = service_claim(l, &t);
			if (token)
				return token;
			poll(&p, 1, lead_tick(l));
			continue;
		}
		t.line = 0;
		l->right->line = 0;
		waiting_tell(l);
		lead_ask(l, &t);
		ret = change_wait(l);
		if (ret) {
			*code = ctl_fail(RAFT_OP_WAIT, ret, l->name, NULL);
			return 0;
		}
	}
	*code = KILLED + end_signal;
	return 0;
}

/* --- begin and end --- */

/* Return: CTL_OK, or the exit code of a failure that has been explained. */
static int group_check(struct lead *l)
{
	const struct raft_ioc_status *st = &l->snap.st;

	if (st->member_flags & RAFT_MEMBER_WITNESS) {
		ctl_warn("%s: node %u is a witness, which never leads", l->name, st->node_id);
		return CTL_FAILED;
	}
	if (st->start_flags & RAFT_START_NO_CHECK_QUORUM) {
		ctl_warn("%s: CheckQuorum is off: a leader cannot know that it is the only one",
			 l->name);
		return CTL_FAILED;
	}
	return CTL_OK;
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
	if (lead_cgroup_open(l) || !lead_address_remove(l))
		return CTL_FAILED;
	return lead_fence_open(l);
}

static int keeper_begin(struct lead *l, const char *group)
{
	int code = node_clean(l, group) ?: group_check(l) ?: boot_read(l);

	if (code)
		return code;
	l->right = mmap(NULL, sizeof(*l->right), PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (l->right == MAP_FAILED) {
		ctl_warn("out of memory");
		return CTL_FAILED;
	}
	signals_take();
	return lead_guard(l) ?: lead_log_open(l, l->name);
}

/* As the signal would have ended it: whoever sent it knows that. */
static int signal_die(int code)
{
	if (code != KILLED + end_signal)
		return code;
	ctl_flush(code);
	signal(end_signal, SIG_DFL);
	raise(end_signal);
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

static int keeper_run(struct lead *l, const char *group, char **command)
{
	int code = keeper_begin(l, group);
	uint64_t token;

	if (code)
		return code;
	do {
		token = turn_wait(l, &code);
		if (token)
			code = service_run(l, command, token);
	} while (code < 0);
	lead_log_release(l);
	lead_unguard();
	return signal_die(code);
}

/* Return: an exit code. */
static int state_print(struct lead *l, const char *group)
{
	const struct lead_log *log = &l->log;
	int code = lead_log_open(l, group);

	if (code)
		return code;
	if (!log->claim)
		puts("unknown: the log has no claim");
	else if (log->released)
		printf("stopped, last on node %u, token %llu\n", log->node,
		       (unsigned long long)log->claim);
	else
		printf("node %u, token %llu%s\n", log->node, (unsigned long long)log->claim,
		       raft_ioc_fence_token(log->fd) == log->claim ? ", fence armed" : "");
	return CTL_OK;
}

/**
 * ctl_lead() - raftctl lead [NAME] [--stop T] -- COMMAND...
 * @argc: as main's
 * @argv: as main's
 *
 * Return: an exit code, that of the command if it ended by itself.
 */
int ctl_lead(int argc, char **argv)
{
	static const struct option options[] = {
		{ "group", required_argument, NULL, 'g' },
		{ "stop", required_argument, NULL, 's' },
		{ "signal", required_argument, NULL, 'k' },
		{ "address", required_argument, NULL, 'a' },
		{ "fence", no_argument, NULL, 'f' },
		{ "cleanup", no_argument, NULL, 'C' },
		{ "status", no_argument, NULL, 'S' },
		{ }
	};
	static struct lead l = { .stop_ms = STOP_MS, .end_signal = SIGTERM };
	const char *group = NULL;
	bool status = false, cleanup = false;
	char **command;
	int c, own = 1;

	/* All words after "--" are the command's. */
	while (own < argc && strcmp(argv[own], "--"))
		own++;
	command = own < argc ? argv + own + 1 : argv + argc;
	while ((c = getopt_long(own, argv, "g:", options, NULL)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == 'S')
			status = true;
		else if (c == 'C')
			cleanup = true;
		else if (c == 'f')
			l.fence = true;
		else if (c == 'a' && !lead_address_parse(&l, optarg))
			continue;
		else if (c == 'k' && !signal_parse(optarg, &l.end_signal))
			continue;
		else if (c != 's' || ctl_ms_parse("--stop", optarg, &l.stop_ms))
			return CTL_USAGE;
	}
	if (ctl_group_arg(own, argv, &group))
		return CTL_USAGE;
	if (cleanup && (status || *command))
		return ctl_usage("lead: --cleanup takes neither --status nor a command");
	if (cleanup)
		return node_clean(&l, group);
	if (status)
		return *command ? ctl_usage("lead: --status and a command, expected one of them") :
				  state_print(&l, group);
	if (!*command)
		return ctl_usage("lead: expected -- and a command, as in: lead web -- sleep 600");
	if (l.stop_ms < STOP_MS_MIN)
		return ctl_usage("--stop is %u ms, expected at least 1s", l.stop_ms);
	if (!command_found(*command)) {
		ctl_warn("%s: there is no such command", *command);
		return NOT_FOUND;
	}
	return lead_address_check(&l) ?: keeper_run(&l, group, command);
}
