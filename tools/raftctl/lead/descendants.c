// SPDX-License-Identifier: GPL-2.0
/*
 * descendants.c - finds the processes of the service that have left its control group.
 *
 * A process can leave the service's control group: pam_systemd moves su(1) into a login session.
 * The keeper is a subreaper, so such a process is still its descendant.  The keeper moves it back,
 * and the service has stopped only when no descendant is left.
 *
 * A host can have many thousands of processes.  One that is not a descendant never becomes one, so
 * later searches skip it.  /proc gives each process a new inode, which reveals a reused pid.
 */
#include "node.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "attribute.h"

#define UNKNOWN_PARENT	-1
/* /proc lists this number if it has no memory for an inode. */
#define UNKNOWN_INODE	1

/**
 * struct process - an entry of /proc
 * @pid: its name
 * @inode: its inode number
 * @parent: 0 if there is none in this PID namespace, or if the process was skipped as foreign
 * @zombie: it has exited
 * @is_foreign: it is certainly no descendant of the keeper
 */
struct process {
	pid_t pid;
	ino_t inode;
	pid_t parent;
	bool zombie;
	bool is_foreign;
};

/* Sorted by pid. */
struct process_table {
	struct process *all;
	size_t n;
};

/*
 * The processes that existed when the keeper started.  They are not part of the service, even if
 * the keeper has inherited them as children from a shell.
 */
static struct process_table older;
/* The result of the last search. */
static struct process_table previous;

static int compare_pids(const void *a, const void *b)
{
	return ((const struct process *)a)->pid - ((const struct process *)b)->pid;
}

static struct process *find_process(const struct process_table *t, pid_t pid)
{
	struct process key = { .pid = pid };

	return t->n ? bsearch(&key, t->all, t->n, sizeof(key), compare_pids) : NULL;
}

/* Has the last search found that @p, which may be NULL, is foreign? */
static bool was_foreign(const struct process *p)
{
	const struct process *old = p ? find_process(&previous, p->pid) : NULL;

	return old && old->is_foreign && old->inode == p->inode && p->inode != UNKNOWN_INODE;
}

/* Read /proc/PID/status, because /proc/PID/stat blocks if the process hangs in execve(2). */
static bool read_process(struct process *p)
{
	char text[512], *parent;
	ssize_t len = rko_attribute_read(text, sizeof(text), "/proc/%d/status", p->pid);

	p->parent = UNKNOWN_PARENT;
	if (len < 0)
		return len != -ENOMEM && len != -ENFILE && len != -EMFILE;
	p->zombie = strstr(text, "\nState:\tZ");
	parent = strstr(text, "\nPPid:");
	/* A dead task shows no parent, although its pid lives on after a thread's execve(2). */
	if (parent && !strstr(text, "\nState:\tX"))
		p->parent = atoi(parent + strlen("\nPPid:"));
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
			struct process *p = &t->all[t->n++];

			*p = (struct process){ atoi(names[i]->d_name), names[i]->d_ino };
			complete &= was_foreign(p) || read_process(p);
		}
		free(names[i]);
	}
	free(names);
	return complete;
}

/* Trust only a parent that two searches have seen, because its pid may be reused during one. */
static bool is_foreign(const struct lead_node *node, const struct process_table *t,
		       const struct process *p)
{
	return !p->parent || (p->parent != node->keeper && was_foreign(find_process(t, p->parent)));
}

static bool belongs_to_service(const struct lead_node *node, const struct process_table *t,
			       const struct process *p)
{
	size_t depth;

	/* Limit the depth: /proc is not read atomically, so reused pids could form a cycle. */
	for (depth = 0; p && p->parent != node->keeper && depth < t->n; depth++)
		p = find_process(t, p->parent);
	if (!p || p->parent != node->keeper || p->pid == node->guard.pid)
		return false;
	p = find_process(&older, p->pid);
	return !p || p->parent != node->keeper;
}

/*
 * Move the processes that have left the service's control group back into it, or else kill them.
 * Returns true if the service may still have a process.
 *
 * The keeper counts zombies, so it cannot miss a process that forks and exits during the search.
 * The guard does not, because a frozen keeper never reaps them.
 */
bool lead_descendants_gather(const struct lead_node *node)
{
	struct process_table t;
	struct process *p;
	bool found;

	if (!node->keeper || !node->has_command)
		return false;
	found = !read_processes(&t);
	for (p = t.all; p < t.all + t.n; p++) {
		p->is_foreign = is_foreign(node, &t, p);
		if (p->is_foreign || !belongs_to_service(node, &t, p))
			continue;
		found |= !p->zombie || getpid() == node->keeper;
		if (lead_cgroup_escaped(node, p->pid) && lead_cgroup_join(node, p->pid))
			kill(p->pid, SIGKILL);
	}
	free(previous.all);
	previous = t;
	return found;
}

/* Forget a reaped @pid, because a process of the service may reuse it. */
void lead_descendants_reaped(pid_t pid)
{
	struct process *inherited = find_process(&older, pid);

	if (inherited)
		inherited->parent = 0;
}

/* Make the calling process the subreaper of the service. */
void lead_descendants_adopt(struct lead_node *node)
{
	char self[16] = "";

	if (readlink("/proc/self", self, sizeof(self) - 1) > 0 && atoi(self) == getpid() &&
	    read_processes(&older) && !prctl(PR_SET_CHILD_SUBREAPER, 1))
		node->keeper = getpid();
	else
		lead_tell("/proc does not show this PID namespace: the command must not use su");
}
