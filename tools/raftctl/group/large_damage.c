// SPDX-License-Identifier: GPL-2.0
/*
 * large_damage.c - explains the module's refusal to load a large damaged log.
 */
#include "group.h"

#include <errno.h>

static int entry_add(void *total, const struct raft_disk_record *rec, const u8 *data)
{
	(void)data;
	*(uint64_t *)total += RAFT_MEMORY_ENTRY + rec->len;
	return 0;
}

/* A start has failed with ENOMEM.  If the log in @fd is the cause, say so and return true. */
bool ctl_large_damage_tell(const struct raft_conf *conf, const char *path, int fd)
{
	uint64_t total = 0;
	struct raft_disk_scan s = { .entry = entry_add, .ctx = &total };
	struct raft_disk_state state;
	int err;

	progress_start("measuring the log", PROGRESS_BYTES);
	err = offline_log_scan(fd, &s, progress_update);
	progress_finish();
	if (err && (err != -EILSEQ || !s.mends))
		return false;
	raft_disk_boot(&s, 0, &state);
	if (!raft_disk_lost_commit(&state) || total <= conf->settings.memory)
		return false;
	ctl_warn("%s: %s is damaged, so the node may have to load it whole, which would take over half of the available memory.  The log is unchanged",
		 conf->name, path);
	ctl_warn("%s: to start the node, set Memory = %juM in its configuration.  It can take twice that much RAM, so free some first, and lower Memory again once the node has caught up",
		 conf->name, (uintmax_t)(total >> 20) + 1);
	ctl_warn("%s: only if the other nodes have a leader without this node can a new log catch up instead: see Documentation/runbooks/replace-disk.rst",
		 conf->name);
	return true;
}
