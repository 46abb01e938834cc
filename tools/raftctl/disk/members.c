// SPDX-License-Identifier: GPL-2.0
/*
 * members.c - finds the members with which a stopped node would start.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "core/raft_core.h"
#include "core/image.h"

/* An entry callback for a scan: keeps the last configuration in the raft_membership at @ctx. */
int stored_members_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct raft_membership c, *last = ctx;

	if (rec->type == RAFT_ENTRY_CONFIG && !raft_membership_decode(&c, data, rec->len)) {
		*last = c;
		last->index = rec->index;
	}
	return 0;
}

/* Replace @last by the configuration of the snapshot at @path, if that is a later one. */
void stored_members_snapshot(struct raft_membership *last, const char *path, u64 log_id)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	static u8 bytes[RAFT_SNAPSHOT_META];
	static struct raft_image image;
	struct raft_snapshot_head head;

	if (fd < 0)
		return;
	if (!offline_snapshot_head(fd, &head) && head.state == RAFT_SLOT_COMPLETE &&
	    head.log_id == log_id && head.image <= sizeof(bytes) &&
	    !raft_pread(fd, RAFT_SNAPSHOT_HEAD_BYTES, bytes, head.image) &&
	    !raft_image_decode(&image, &head.of, bytes, head.image) &&
	    image.conf.index >= last->index)
		*last = image.conf;
	close(fd);
}

/* Fill @members from @stored or, if that is empty, from the [Peer] sections.  Returns how many. */
unsigned int stored_members_list(const struct raft_conf *conf, const struct raft_membership *stored,
				 struct raft_ioc_member members[RAFT_NODES_MAX])
{
	unsigned int n = stored->n ?: conf->n_peers;

	for (unsigned int i = 0; i < n; i++) {
		members[i] = (struct raft_ioc_member) { };
		if (stored->n)
			raft_addr_unpack(&members[i], stored->m[i].addr);
		else
			raft_addr_resolve(&conf->peers[i].addr, &members[i]);
		members[i].id = stored->n ? stored->m[i].id : conf->peers[i].id;
	}
	return n;
}

/*
 * Read the last configuration of node @conf->node from its @log and snapshots.  It is empty if only
 * the [Peer] sections name the members.  Returns 0 or a negative errno.
 */
int stored_members(const struct raft_conf *conf, const char *log, struct raft_membership *last)
{
	struct raft_disk_scan scan = {
		.entry = stored_members_entry, .ctx = last,
		.group_id = conf->group_id, .node_id = conf->node,
	};
	struct raft_logfile file;
	char path[PATH_MAX];
	int err = raft_logfile_read(&file, log);

	*last = (struct raft_membership) { };
	if (err)
		return err;
	progress_start("reading the log", PROGRESS_BYTES);
	err = offline_log_scan(file.fd, &scan, progress_update);
	progress_finish();
	close(file.fd);
	if (err && !scan.mends)
		return scan.blank ? -ENOENT : err;
	for (int i = 0; i < 2; i++)
		if (!raft_conf_snapshots(conf, conf->node, log, i, path, sizeof(path)))
			stored_members_snapshot(last, path, scan.super.log_id);
	return 0;
}
