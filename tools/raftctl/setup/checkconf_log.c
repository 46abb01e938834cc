// SPDX-License-Identifier: GPL-2.0
/*
 * checkconf_log.c - checks whether a start would accept the log and the snapshot files, or could
 * create them.  The log is read with the kernel's own recovery code.
 */
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

struct log_check {
	const struct raft_conf *conf;
	const char *path;
	bool running;
	bool strict;
	struct raft_logfile file;
	struct raft_disk_scan scan;
	bool absent;		/* the log's folder or device is missing */
	struct raft_membership members;
	bool is_device;
	bool has_members;	/* an entry or snapshot lists members, overriding [Peer] */
};

static int refuse(const struct log_check *c, enum raft_ioc_op op, int error, const char *path)
{
	ctl_fail(op, error, c->conf->name, path);
	return CTL_FAILED;
}

/*
 * Warn and return true if @error only means that the folder or device of @path is missing. It may
 * still be mounted or attached before the node starts.
 */
static bool may_come(const struct log_check *c, int error, const char *path)
{
	if (c->strict || (error != -ENOENT && error != -ENODEV && error != -ENOLINK))
		return false;
	ctl_warn("%s: warning: the folder or device of %s does not exist yet", c->conf->file, path);
	return true;
}

/* Could a start create the log? A start creates the log's folder, but no folders above that. */
static int creation_check(const struct log_check *c)
{
	char copy[PATH_MAX], *dir;
	struct statvfs fs;
	struct stat st;

	if (!lstat(c->path, &st))
		return -ENOLINK;
	if (raft_logfile_names_device(c->path))
		return -ENODEV;
	dir = dirname(strcpy(copy, c->path));
	if (access(dir, F_OK))
		dir = dirname(dir);
	if (access(dir, W_OK) || statvfs(dir, &fs))
		return -errno;
	if (fs.f_blocks && (uint64_t)fs.f_bfree * fs.f_frsize < c->conf->log_size)
		return -ENOSPC;
	ctl_warn_of_storage(c->conf, dir, 0);
	return 0;
}

static int file_check(struct log_check *c)
{
	struct stat st;

	if (fstat(c->file.fd, &st) || access(c->path, W_OK))
		return -errno;
	c->is_device = S_ISBLK(st.st_mode);
	if (!c->is_device && !S_ISREG(st.st_mode))
		return -ENXIO;
	if (c->strict && raft_logfile_is_leftover(c->path))
		return -EUCLEAN;
	if (c->strict && raft_logfile_is_slot(c->file.fd))
		return -EBUSY;
	c->file.size = lseek(c->file.fd, 0, SEEK_END);
	return raft_logfile_is_blank(c->file.fd, c->file.size, &c->file.blank) ?:
	       c->file.size < RAFT_LOG_MIN && (c->is_device || !c->file.blank) ? -EFBIG : 0;
}

static int scan_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct log_check *c = ctx;

	c->has_members |= rec->type == RAFT_ENTRY_CONFIG;
	return stored_members_entry(&c->members, rec, data);
}

static int content_check(struct log_check *c)
{
	int err;

	c->scan = (struct raft_disk_scan) {
		.entry = scan_entry, .ctx = c,
		.group_id = c->conf->group_id, .node_id = c->conf->node,
		/* The free space can only reveal damage, which is ignored while the node runs. */
		.skip_free = c->running,
	};
	err = offline_log_scan(c->file.fd, &c->scan, progress_update);
	c->has_members |= c->scan.state.base.index != 0;
	/* A log that is written during the scan can look damaged. */
	if (err != -EILSEQ || (!c->running && !c->scan.mends))
		return err;
	if (!c->running)
		ctl_warn("%s: warning: %s is damaged, and the node will need the others to repair it",
			 c->conf->file, c->path);
	return 0;
}

static int snapshot_check(struct log_check *c, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), err;
	char own[PATH_MAX], log[PATH_MAX];
	struct raft_snapshot_head head;
	const char *dir;

	if (fd < 0 && errno != ENOENT)
		return -errno;
	if (fd < 0) {
		dir = dirname(strcpy(own, path));
		if (!strcmp(dir, dirname(strcpy(log, c->path))))
			return 0;
		return access(dir, W_OK) ? -errno : 0;
	}
	err = offline_snapshot_head(fd, &head);
	close(fd);
	/* A start ignores an empty or damaged snapshot. */
	if (err)
		return err == -ENODATA || err == -EILSEQ ? 0 : err;
	c->has_members |= head.state == RAFT_SLOT_COMPLETE;
	stored_members_snapshot(&c->members, path, c->scan.super.log_id);
	return head.log_id == c->scan.super.log_id ? 0 : -ESTALE;
}

static int snapshots_check(struct log_check *c)
{
	const struct raft_conf *conf = c->conf;
	char path[PATH_MAX];
	int i, err;

	if (c->is_device && !*conf->snapshots) {
		err = c->scan.state.base.index || conf->settings.retain_entries ||
		      conf->settings.retain_bytes;
		ctl_warn("%s: %s log on a device needs Snapshots = PATH", conf->name,
			 err ? "a compacted" : "warning: to be compacted, a");
		return err ? CTL_FAILED : CTL_OK;
	}
	for (i = 0; i < 2; i++) {
		err = raft_conf_snapshots(conf, conf->node, c->path, i, path, sizeof(path)) ?:
		      snapshot_check(c, path);
		if (may_come(c, err, path))
			break;
		if (err)
			return refuse(c, err == -ENOENT ? RAFT_OP_LOG : RAFT_OP_START, err, path);
	}
	return CTL_OK;
}

/*
 * Check that [Peer] still lists the log's initial members. See raft_disk_state.initial, and
 * boot_initial() in the module.
 */
static int peers_check(const struct log_check *c)
{
	const struct raft_conf_peer *p;
	__le32 member[2];
	u32 sum = 0;

	for (p = c->conf->peers; p < c->conf->peers + c->conf->n_peers; p++) {
		member[0] = cpu_to_le32(p->id);
		member[1] = cpu_to_le32(p->learner ? RAFT_MEMBER_LEARNER :
					p->witness ? RAFT_MEMBER_WITNESS : 0);
		sum += raft_disk_crc(member, sizeof(member));
	}
	if (c->has_members || !c->scan.tail.index || !c->scan.state.initial || !sum ||
	    sum == c->scan.state.initial)
		return CTL_OK;
	return refuse(c, RAFT_OP_START, -EXDEV, c->path);
}

/* Warn if the log has another address for this node. That is legitimate behind NAT. */
static void address_warn(const struct log_check *c)
{
	const struct raft_member *self = raft_member_of(&c->members, c->conf->node);
	char old[RAFT_ADDR_STRLEN], new[RAFT_ADDR_STRLEN];
	struct raft_ioc_member logged = { }, own = { };

	if (!self || raft_addr_unpack(&logged, self->addr) ||
	    raft_addr_resolve(ctl_own_address(c->conf), &own) || ctl_same_address(&logged, &own))
		return;
	ctl_warn("%s: warning: the log has node %u at %s.  Unless this machine is a copy or behind NAT, run on each machine: raftctl renumber %s %u=%s",
		 c->conf->file, self->id, ctl_address_text(&logged, old), c->conf->name, self->id,
		 ctl_address_text(&own, new));
}

static int log_check(struct log_check *c)
{
	int err;

	c->file.fd = open(c->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (c->file.fd >= 0)
		err = file_check(c);
	else if (errno != ENOENT)
		err = -errno;
	else	/* A running group may have been started with --log. */
		err = c->running ? 0 : creation_check(c);
	c->absent = may_come(c, err, c->path);
	if (c->absent)
		return CTL_OK;
	if (err)
		return refuse(c, RAFT_OP_LOG, err, c->path);
	err = c->file.blank ? 0 : content_check(c);
	if (err)
		return refuse(c, RAFT_OP_START, err, c->path);
	if (c->file.fd >= 0)
		ctl_warn_of_storage(c->conf, c->path, c->scan.super.block);
	return CTL_OK;
}

/* Return CTL_OK, or explain why a start would fail.  @running: the group may be writing the log. */
int ctl_check_log(const struct raft_conf *conf, const char *path, bool running, bool strict)
{
	struct log_check c = {
		.conf = conf, .path = path, .running = running, .strict = strict, .file.blank = true
	};
	int code = log_check(&c);

	if (!code && !c.absent)
		code = snapshots_check(&c) ?: peers_check(&c);
	if (!code)
		address_warn(&c);
	if (c.file.fd >= 0)
		close(c.file.fd);
	return code;
}
