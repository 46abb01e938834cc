// SPDX-License-Identifier: GPL-2.0
/*
 * backup.c - takes a backup of the only group, and runs a shell command in the middle of it.
 *
 *   module-backup FILE commands|snapshot COMMAND
 *
 * COMMAND runs in each attempt, once a part of the commands or of the snapshot has been copied.
 */
#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "backup.h"
#include "ioc.h"

static enum backup_phase wanted;
static const char *command;

static void interfere(enum backup_phase phase, uint64_t done, uint64_t total)
{
	static uint64_t before;

	(void)total;
	if (phase == wanted && done && !before && system(command))
		errx(2, "%s failed", command);
	before = done;
}

int main(int argc, char **argv)
{
	struct backup_job job = { .timeout_ms = 60000, .progress = interfere };

	if (argc != 4)
		errx(2, "usage: module-backup FILE commands|snapshot COMMAND");
	job.device = raft_ioc_open(O_RDONLY | O_NONBLOCK);
	job.file = open(argv[1], O_RDWR | O_CREAT | O_TRUNC, 0600);
	wanted = strcmp(argv[2], "snapshot") ? BACKUP_COMMANDS : BACKUP_SNAPSHOT;
	command = argv[3];
	if (backup_take(&job))
		errx(1, "%s", job.why);
	return 0;
}
