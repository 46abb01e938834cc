// SPDX-License-Identifier: GPL-2.0
/*
 * test_module.c - replaces replica/module.c for a group in memory.  nodes_admin.py tests the
 * real one.  A backup is a copy of the file $TEST_BACKUP.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "backup.h"
#include "replica/replica.h"

void module_wait(void)
{
}

void module_open(void)
{
}

void module_count_stop(void)
{
}

bool module_status(struct raft_ioc_status *status, struct raft_ioc_peer peers[RAFT_NODES_MAX])
{
	(void)status;
	(void)peers;
	return false;
}

int module_backup(struct backup_job *job)
{
	int fd = open(getenv("TEST_BACKUP") ?: "", O_RDONLY);
	int error = fd < 0 || sendfile(job->file, fd, NULL, INT_MAX) < 0 ? errno : 0;

	snprintf(job->why, sizeof(job->why), "%s", strerror(error));
	close(fd);
	return -error;
}

const char *module_transfer(uint32_t target)
{
	(void)target;
	return "a group in memory has no transfers";
}
