// SPDX-License-Identifier: GPL-2.0
/*
 * discover.c - finds the disks that only the running program uses, and lists them (disks.c).
 *
 * The program has either mounted such a disk in a mount namespace of its own, or opened it for
 * writing.  A new namespace starts with copies of the host's mounts, and may get later ones too.
 * So a disk does not count once the host has been seen with it, even if the host unmounts it again.
 */
#include "node.h"

#include <dirent.h>
#include <search.h>
#include <stdlib.h>
#include <unistd.h>

/* A search reads about this many open files, which takes 10 ms.  The next one continues there. */
#define FILES_PER_SEARCH	4096

/**
 * struct search - one pass over the program's processes
 * @mounted: the disks in their namespaces
 * @raw: the disks that they have open, in a process without an io_uring
 * @uring: the disks that the other processes have open
 * @check: the session of the last check, or 0
 * @own_namespace: the keeper's mount namespace
 * @namespaces: the others that have been read, as a tree of tsearch(3)
 * @processes: the processes seen so far
 * @files: the open files read so far
 * @resume: the number of processes whose files this search has read or skipped
 */
struct search {
	struct lead_devices mounted;
	struct lead_devices raw;
	struct lead_devices uring;
	pid_t check;
	ino_t own_namespace;
	void *namespaces;
	unsigned int processes;
	unsigned int files;
	unsigned int resume;
};

static struct lead_devices of_host;
/* The number of processes whose files the next search skips. */
static unsigned int resume;

static void search_namespace(struct search *s, pid_t pid)
{
	lead_mounts_read(pid, true, &s->mounted);
	if (!lead_mounts_are_hidden(pid))
		return;
	lead_mounts_read_hidden(pid, true, &s->mounted);
	/* The keeper may have a changed root too, which hides some of the host's mounts. */
	lead_mounts_read_hidden(getpid(), false, &of_host);
}

static int compare_namespaces(const void *a, const void *b)
{
	const ino_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Is this the first process in @namespace?  Each namespace may have all of the host's mounts. */
static bool is_first_in(struct search *s, ino_t namespace)
{
	ino_t *key;

	if (tfind(&namespace, &s->namespaces, compare_namespaces))
		return false;
	key = malloc(sizeof(*key));
	if (!key)
		return true;
	*key = namespace;
	if (!tsearch(key, &s->namespaces, compare_namespaces))
		free(key);
	return true;
}

static void search_process(struct search *s, pid_t pid)
{
	ino_t namespace = lead_mounts_namespace(pid);

	if (namespace && namespace != s->own_namespace && is_first_in(s, namespace))
		search_namespace(s, pid);
	if (s->processes++ < resume || s->files >= FILES_PER_SEARCH)
		return;
	s->files += lead_open_files_raw(pid, &s->raw, &s->uring);
	s->resume = s->processes;
}

static bool is_for_hooks(const char *cgroup)
{
	return !strcmp(cgroup, LEAD_CGROUP_HOOK) || !strcmp(cgroup, LEAD_CGROUP_STANDBY);
}

/*
 * Search the control group @path, and those below it.  Skip the check and the hooks, which may
 * enter the namespace of another program.  @is_top says that @path is the service's own.
 */
static void search_cgroup(struct search *s, const char *path, bool is_top)
{
	const struct dirent *entry;
	char below[PATH_MAX + NAME_MAX + 2];
	FILE *pids;
	pid_t pid;
	DIR *dir;

	snprintf(below, sizeof(below), "%s/cgroup.procs", path);
	pids = fopen(below, "re");
	if (!pids)
		return;
	while (fscanf(pids, "%d", &pid) == 1)
		if (!s->check || getsid(pid) != s->check)
			search_process(s, pid);
	fclose(pids);
	dir = opendir(path);
	if (!dir)
		return;
	while ((entry = readdir(dir))) {
		if (entry->d_type != DT_DIR || *entry->d_name == '.' ||
		    (is_top && is_for_hooks(entry->d_name)))
			continue;
		snprintf(below, sizeof(below), "%s/%s", path, entry->d_name);
		search_cgroup(s, below, false);
	}
	closedir(dir);
}

static void list_own(const struct lead_node *node, const struct lead_devices *set, uint32_t flags)
{
	for (size_t i = 0; i < set->n; i++)
		if (!lead_devices_have(&of_host, set->all[i]))
			lead_disks_add(node, (struct raft_ioc_disk) { set->all[i], flags });
}

/* The program is about to start. */
void lead_discover_begin(const struct lead_node *node)
{
	resume = 0;
	of_host.n = 0;
	lead_mounts_of_host(&of_host);
	lead_disks_create(node);
}

/* List the disks that the program uses now.  @check is the session of the last check, or 0. */
void lead_discover(const struct lead_node *node, pid_t check)
{
	struct search s = { .check = check, .own_namespace = lead_mounts_namespace(getpid()) };

	/* /proc then shows another PID namespace, as lead_descendants_adopt() has said. */
	if (!node->keeper)
		return;
	search_cgroup(&s, node->cgroup, true);
	resume = s.resume < s.processes ? s.resume : 0;
	if (s.mounted.n || s.raw.n || s.uring.n)
		lead_mounts_of_host(&of_host);
	list_own(node, &s.mounted, 0);
	list_own(node, &s.uring, RAFT_DISK_RAW);
	list_own(node, &s.raw, LEAD_DISK_NO_URING);
	tdestroy(s.namespaces, free);
	free(s.mounted.all);
	free(s.uring.all);
	free(s.raw.all);
}
