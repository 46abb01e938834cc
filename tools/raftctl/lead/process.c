// SPDX-License-Identifier: GPL-2.0
/*
 * process.c - the keeper's signals, children and other descendants.
 *
 * A process can leave the service's control group: pam_systemd moves su(1) into a login session.
 * The keeper is a subreaper, so such a process is still its descendant.  The keeper moves it back,
 * and the service has stopped only when no descendant is left.
 */
#include "keeper.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

struct process {
	pid_t pid;
	pid_t parent;
	bool zombie;
};

/* Sorted by pid. */
struct process_table {
	struct process *all;
	size_t n;
};

/* The processes from before the keeper began.  A shell may have left some as its children. */
static struct process_table older;

/* Which signals the keeper takes.  The command gets them, too. */
static const int taken[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGCHLD };

/* The signal that ends the keeper, 0: none yet. */
volatile sig_atomic_t lead_exit_signal;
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
		lead_exit_signal = sig;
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

/* Pass the signals that the keeper has received to the command, or drop them if none runs. */
void lead_process_forward_signals(const struct lead *l)
{
	int sig, signals = __atomic_exchange_n(&passed, 0, __ATOMIC_RELAXED);

	for (sig = 1; l->service.pid && signals >> sig; sig++)
		if (signals >> sig & 1)
			kill(l->service.pid, sig == SIGTERM ? l->end_signal : sig);
}

/* As fork(2), but the child is in the service's control group and dies with the keeper. */
pid_t lead_process_fork(struct lead *l)
{
	pid_t pid, keeper = getpid();
	sigset_t all, mask;
	int ret;

	/* Signals wait until the child has dropped the keeper's handlers. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &mask);
	pid = fork();
	if (!pid)
		signals_leave();
	sigprocmask(SIG_SETMASK, &mask, NULL);
	if (pid < 0)
		lead_tell(l, "fork: %s", strerror(errno));
	if (pid)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* The guard of a dead keeper has looked for processes already. */
	if (getppid() != keeper)
		_exit(CTL_FAILED);
	ret = lead_cgroup_join(l, 0);
	if (ret) {
		ctl_warn("%s: %s", l->cgroup, strerror(-ret));
		_exit(CTL_FAILED);
	}
	return 0;
}

/* In a child: put the fencing token of the running service into the environment. */
void lead_process_set_token(const struct lead *l)
{
	char text[24];

	snprintf(text, sizeof(text), "%llu", lead_token(l, l->record.token));
	setenv("RAFT_TOKEN", text, 1);
}

static int compare_pids(const void *a, const void *b)
{
	return ((const struct process *)a)->pid - ((const struct process *)b)->pid;
}

static struct process *find_process(const struct process_table *t, pid_t pid)
{
	struct process key = { .pid = pid };

	return t->n ? bsearch(&key, t->all, t->n, sizeof(key), compare_pids) : NULL;
}

/* Unlike "stat", "status" does not block on a process that hangs in execve(2). */
static bool read_process(struct process *p)
{
	char text[256];
	FILE *f;

	snprintf(text, sizeof(text), "/proc/%d/status", p->pid);
	f = fopen(text, "re");
	if (!f)
		return errno != ENOMEM && errno != ENFILE && errno != EMFILE;
	while (fgets(text, sizeof(text), f) && sscanf(text, "PPid: %d", &p->parent) != 1)
		p->zombie |= !strncmp(text, "State:\tZ", 8);
	fclose(f);
	return true;
}

static int is_pid(const struct dirent *d)
{
	return atoi(d->d_name) > 0;
}

/* Returns false if the table is incomplete.  The caller frees @t->all in either case. */
static bool read_processes(struct process_table *t)
{
	struct dirent **names = NULL;
	int i, n = scandir("/proc", &names, is_pid, versionsort);
	bool complete;

	t->all = n > 0 ? calloc(n, sizeof(*t->all)) : NULL;
	t->n = 0;
	complete = t->all;
	for (i = 0; i < n; i++) {
		if (t->all) {
			t->all[t->n].pid = atoi(names[i]->d_name);
			complete &= read_process(&t->all[t->n++]);
		}
		free(names[i]);
	}
	free(names);
	return complete;
}

static bool belongs_to_service(const struct lead *l, const struct process_table *t,
			       const struct process *p)
{
	size_t depth;

	/* The table is not read atomically, so reused pids could form a cycle. */
	for (depth = 0; p && p->parent != l->keeper && depth < t->n; depth++)
		p = find_process(t, p->parent);
	if (!p || p->parent != l->keeper || p->pid == l->guard.pid)
		return false;
	p = find_process(&older, p->pid);
	return !p || p->parent != l->keeper;
}

/*
 * Move the processes that have left the service's control group back into it, or else kill them.
 * Returns true if the service may still have a process.
 *
 * The keeper counts zombies, so it cannot miss a process that forks and exits during the search.
 * The guard does not, because a frozen keeper never reaps them.
 */
bool lead_process_gather(struct lead *l)
{
	struct process_table t;
	const struct process *p;
	bool found;

	if (!l->keeper || !l->command)
		return false;
	found = !read_processes(&t);
	for (p = t.all; p < t.all + t.n; p++) {
		if (!belongs_to_service(l, &t, p))
			continue;
		found |= !p->zombie || getpid() == l->keeper;
		if (lead_cgroup_escaped(l, p->pid) && lead_cgroup_join(l, p->pid))
			kill(p->pid, SIGKILL);
	}
	free(t.all);
	return found;
}

/* Collect the status of all children that have exited, including adopted ones. */
void lead_process_reap(struct lead *l)
{
	struct lead_child *known[] = {
		&l->guard, &l->service, &l->check.child, &l->hooks.child, NULL
	}, **child;
	struct process *inherited;
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		for (child = known; *child; child++)
			if ((*child)->pid == pid)
				**child = (struct lead_child) { .status = status };
		inherited = find_process(&older, pid);
		if (inherited)
			inherited->parent = 0;
	}
}

/* Make the calling process the keeper. */
void lead_process_init(struct lead *l)
{
	char self[16] = "";

	/* An ignored SIGCHLD would discard the children's status. */
	signal(SIGCHLD, SIG_DFL);
	signals_take();
	if (!l->command)
		return;
	if (readlink("/proc/self", self, sizeof(self) - 1) > 0 && atoi(self) == getpid() &&
	    read_processes(&older) && !prctl(PR_SET_CHILD_SUBREAPER, 1))
		l->keeper = getpid();
	else
		lead_tell(l, "/proc does not show this PID namespace: the command must not use su");
}
