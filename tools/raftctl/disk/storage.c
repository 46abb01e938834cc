// SPDX-License-Identifier: GPL-2.0
/*
 * storage.c - a node's log and snapshots as a whole: find them, claim them, and remove them.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "format/snapshot_head.h"

int storage_find(const struct raft_conf *conf, struct node_storage *s)
{
	*s = (struct node_storage){ .group_id = conf->group_id, .node = conf->node };
	if (raft_conf_log(conf, conf->node, s->path[0], PATH_MAX) ||
	    raft_conf_snapshots(conf, conf->node, s->path[0], 0, s->path[1], PATH_MAX) ||
	    raft_conf_snapshots(conf, conf->node, s->path[0], 1, s->path[2], PATH_MAX))
		return ctl_usage("%s: the path of the log or of the snapshots is too long",
				 conf->name);
	return CTL_OK;
}

/*
 * Refuse paths that already hold data. The exception is this node's own log on a block device,
 * which can survive a reinstallation of the machine.
 */
int storage_check(const char *name, struct node_storage *s)
{
	int i, code = CTL_OK;
	struct stat st;

	s->is_inherited = device_is_written(s->path[0]);
	if (s->is_inherited && !ctl_identity_at(s->path[0], s->group_id, s->node)) {
		ctl_warn("%s: %s is not blank.  If you no longer need its data: " DEVICE_ERASE,
			 name, s->path[0], s->path[0]);
		code = CTL_FAILED;
	}
	for (i = 0; i < 3; i++) {
		if (stat(s->path[i], &st) || !S_ISREG(st.st_mode) || !st.st_size)
			continue;
		ctl_warn("%s: %s already exists: move it away if you no longer need its data",
			 name, s->path[i]);
		code = CTL_FAILED;
	}
	return code;
}

/* Does a snapshot file have contents? If the log is lost, they may be the last copy of the data. */
bool storage_has_snapshot(const struct node_storage *s)
{
	struct stat st;

	return (!stat(s->path[1], &st) && st.st_size) || (!stat(s->path[2], &st) && st.st_size);
}

void storage_remove(const struct node_storage *s)
{
	struct stat st;
	int i;

	/* Remove the log last, because it identifies the other files. */
	for (i = 2; i >= 0; i--)
		if (!lstat(s->path[i], &st) && S_ISREG(st.st_mode) && !unlink(s->path[i]))
			raft_logfile_dir_sync(s->path[i]);
	if (!s->is_inherited)
		device_discard(s->path[0], s->group_id, s->node);
}

/* Is the file missing, still without a header, or a snapshot of this group? */
static bool snapshot_is_of(const char *path, uint64_t group_id)
{
	struct raft_snapshot_head_le head = { };
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len;

	if (fd < 0)
		return errno == ENOENT;
	len = read(fd, &head, sizeof(head));
	close(fd);
	return len >= 0 && (!head.group_id || le64_to_cpu(head.group_id) == group_id);
}

/*
 * Remove the log and snapshots of an interrupted setup whose group never ran. Keep them if another
 * group has used these paths since.
 */
void storage_remove_unused(const struct node_storage *s)
{
	const char *log = s->path[0];
	struct stat st;

	if ((stat(log, &st) ? errno == ENOENT :
	     !st.st_size || ctl_identity_at(log, 0, 0) || ctl_identity_at(log, s->group_id, 0) ||
	     ctl_identity_at(log, s->group_id, s->node)) &&
	    snapshot_is_of(s->path[1], s->group_id) && snapshot_is_of(s->path[2], s->group_id))
		storage_remove(s);
}
