// SPDX-License-Identifier: GPL-2.0
/*
 * record.c - /run/raft/NAME.NODE.service, the part of a keeper's state that outlives the keeper.
 */
#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stddef.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* Returns false if no keeper has run for this node since the machine booted. */
bool lead_record_read(const struct raft_ioc_status *st, struct lead_record *record)
{
	char path[PATH_MAX];
	FILE *f;

	lead_node_file(st->name, st->node_id, "service", path);
	f = fopen(path, "re");
	if (!f)
		return false;
	memset(record, 0, sizeof(*record));
	if (fread(record, 1, sizeof(*record), f) < offsetof(struct lead_record, restart_ms))
		memset(record, 0, sizeof(*record));
	fclose(f);
	return true;
}

/* The record has a fixed size, so the file need not be truncated and is never seen empty. */
void lead_record_write(const struct raft_ioc_status *st, const struct lead_record *record)
{
	char path[PATH_MAX];
	int fd;

	lead_node_file(st->name, st->node_id, "service", path);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, record, sizeof(*record)) != sizeof(*record))
		ctl_warn("%s: %s", path, strerror(errno));
	close(fd);
}

/* Reset the backoff: an operator who stops or reconfigures the keeper may have fixed the fault. */
void lead_record_forget_failures(const struct raft_ioc_status *st)
{
	struct lead_record record;

	if (!lead_record_read(st, &record))
		return;
	record.pause_ms = 0;
	record.restart_ms = 0;
	lead_record_write(st, &record);
}

void lead_record_delete(const char *name, uint32_t id)
{
	char path[PATH_MAX];

	lead_node_file(name, id, "service", path);
	unlink(path);
}

static bool keeper_runs(const char *name, uint32_t id)
{
	char path[PATH_MAX];
	bool runs;
	int fd;

	lead_node_file(name, id, "lead", path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	runs = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB);
	close(fd);
	return runs;
}

/* Delete the records of a group that have no keeper.  The group may be stopped. */
void lead_record_delete_unused(const char *name)
{
	size_t i, skip = strlen(LEAD_RUN_DIR "/.") + strlen(name);
	char pattern[PATH_MAX], rest[16];
	glob_t files = { };
	uint32_t id;

	snprintf(pattern, sizeof(pattern), LEAD_RUN_DIR "/%s.[0-9]*.service", name);
	glob(pattern, 0, NULL, &files);
	/* The pattern also matches the records of a group named NAME.1. */
	for (i = 0; i < files.gl_pathc; i++)
		if (sscanf(files.gl_pathv[i] + skip, "%u%15s", &id, rest) == 2 &&
		    !strcmp(rest, ".service") && !keeper_runs(name, id))
			lead_record_delete(name, id);
	globfree(&files);
}
