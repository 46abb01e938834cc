// SPDX-License-Identifier: GPL-2.0
/*
 * programs.c - lists the processes of this network namespace that have a group open.
 */
#include "common.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The text is empty if the process has gone. */
static const char *proc_read(int pid, const char *name, char *text, size_t size)
{
	char path[64];
	ssize_t len;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	len = fd < 0 ? 0 : read(fd, text, size - 1);
	if (fd >= 0)
		close(fd);
	text[len > 0 ? len : 0] = '\0';
	return text;
}

static bool shares_network(int pid)
{
	struct stat own, other;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
	return stat("/proc/self/ns/net", &own) ||
	       (!stat(path, &other) && own.st_ino == other.st_ino);
}

static bool has_open(int pid, const char *group)
{
	char path[32], line[RAFT_NAME_LEN + 16], text[256];
	bool found = false;
	struct dirent *d;
	DIR *dir;

	snprintf(line, sizeof(line), "raft-group:\t%s\n", group);
	snprintf(path, sizeof(path), "/proc/%d/fdinfo", pid);
	dir = opendir(path);
	if (!dir)
		return false;
	while (!found && (d = readdir(dir))) {
		snprintf(path, sizeof(path), "fdinfo/%.16s", d->d_name);
		found = strstr(proc_read(pid, path, text, sizeof(text)), line);
	}
	closedir(dir);
	return found;
}

/* Print one indented line for each process but this one. */
void ctl_programs_print(FILE *out, const char *group)
{
	DIR *proc = opendir("/proc");
	struct dirent *d;
	char name[32];

	if (!proc)
		return;
	while ((d = readdir(proc))) {
		int pid = atoi(d->d_name);

		if (!pid || pid == getpid() || !shares_network(pid) || !has_open(pid, group))
			continue;
		proc_read(pid, "comm", name, sizeof(name));
		fputs("  ", out);
		raft_text_write(out, name, strcspn(name, "\n"));
		fprintf(out, " (pid %d)\n", pid);
	}
	closedir(proc);
}
