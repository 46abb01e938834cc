// SPDX-License-Identifier: GPL-2.0
/*
 * salvage.c - extracts the equivalent of a backup from a stopped node's files.
 *
 * It chooses between log and snapshots as the kernel does at a start, but rejects any corruption,
 * and treats all entries as committed.
 *
 * The log can hold a proposal twice, and nothing on disk marks the duplicate. So the entries are
 * replayed through the Raft core's dedup tables, and duplicates are left out. A command that a
 * client retried within a session is different: if the sessions are restored too, the retry is
 * copied, and the kernel detects it when it applies the new log.
 */
#include "restore.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "offline.h"

/*
 * State of a log replay. @image has the members, sessions and dedup records as of the current
 * entry. @error is set if writing the new files has failed.
 */
struct replay {
	struct salvage *from;
	void *restore;
	struct raft_image image;
	int error;
};

static const char *open_text(int error)
{
	switch (error) {
	case -EBUSY:
		return "in use by a group or another program: run raftctl down first";
	case -ENXIO:
		return "neither a regular file nor a block device";
	case -EMEDIUMTYPE:
		return "not a raft log";
	case -ENODATA:
		return "the log has no entries, so nothing can be recovered";
	case -EXDEV:
		return "its snapshot is missing or unusable: take another survivor";
	case -EOPNOTSUPP:
		return "the log of a witness has no commands: take another survivor";
	case -EPROTO:
		return "the log was written in another format version";
	case -ESTALE:
		return "the log belongs to another group or node; raftdump shows which";
	}
	return strerror(-error);
}

static int scan_log(struct salvage *s, struct raft_disk_scan *scan, const char *label)
{
	int err;

	progress_start(label, PROGRESS_BYTES);
	err = offline_log_scan(s->log.fd, scan, progress_update);
	progress_finish();
	return err;
}

/*
 * Scan the log again, and fail if it now ends at another index. A read error in the last batch
 * looks like a torn write. The scan would then silently drop entries that the operator was told
 * would be recovered.
 */
static int scan_again(struct salvage *s, struct raft_disk_scan scan, const char *label)
{
	return scan_log(s, &scan, label) ?: scan.tail.index != s->scan.tail.index ? -EIO : 0;
}

static int read_image(struct salvage *s)
{
	u32 len = min_t(u32, s->head.image, RAFT_SNAPSHOT_META);
	u8 buf[RAFT_SNAPSHOT_META];
	int err = raft_pread(s->snapshot, RAFT_SNAPSHOT_HEAD_BYTES, buf, len);

	if (err || raft_image_decode(&s->image, &s->head.of, buf, len))
		return err ?: -EXDEV;
	s->source.drops_commands = raft_image_dropped(buf);
	return 0;
}

/* --- Reading -------------------------------------------------------------- */

static int note_ids(struct replay *r)
{
	u32 *highest = &r->from->source.highest_id;

	for (int i = 0; i < RAFT_MAX_NODES; i++)
		*highest = max(*highest, max(r->image.left[i], r->image.conf.m[i].id));
	*highest = max(*highest, r->image.conf.subject);
	return 0;
}

/*
 * Copy one entry to the new log, unless it is a duplicate proposal. This mirrors
 * raft_image_apply(), which cannot be called without the whole Raft core.
 */
static int replay_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct backup_command command = {
		rec->index, rec->term, rec->origin, rec->len, rec->client, rec->client_serial };
	const struct raft_entry e = {
		.type = rec->type, .term = rec->term, .origin = rec->origin,
		.incarnation = rec->incarnation, .serial = rec->serial,
	};
	struct replay *r = ctx;

	if (rec->index <= r->from->source.info.snapshot_index)
		return 0;
	if (e.type == RAFT_ENTRY_CONFIG)
		return raft_membership_decode(&r->image.conf, data, rec->len) ?: note_ids(r);
	if (!raft_entry_is_proposal(&e) ||
	    (e.origin && !raft_dedup_apply(&r->image.tables, &r->image.conf, &e, rec->index)))
		return 0;
	if (r->from->source.info.sessions || backup_sessions_strip(&r->image.tables, &command))
		r->error = restore_command(r->restore, &command, data);
	return r->error;
}

static int replay_state(void *ctx, u64 offset, const void *data, size_t len)
{
	struct replay *r = ctx;

	if (offset >= r->from->head.image)
		r->error = restore_state(r->restore, data, len);
	return r->error;
}

static int salvage_read(struct restore_source *source, void *restore)
{
	struct salvage *s = (struct salvage *)source;
	struct replay r = { s, restore, s->image };
	int err = 0;

	if (s->snapshot >= 0) {
		progress_start("copying the snapshot", PROGRESS_BYTES);
		err = note_ids(&r) ?:
		      offline_snapshot_read(s->snapshot, &s->head, replay_state, &r,
					    progress_update);
	}
	if (!err && !s->replaced)
		err = scan_again(s, (struct raft_disk_scan){ .entry = replay_entry, .ctx = &r },
				 "copying the log");
	if (err && !r.error)
		source->why = "the log or its snapshot cannot be read a second time";
	return err;
}

/* --- Checking ------------------------------------------------------------- */

/* Returns -ECANCELED, which stands for an error that has been explained. */
static int damaged(const struct salvage *s, u64 index, u64 pos, const char *why)
{
	ctl_warn("%s: damaged at index %ju, byte %ju: %s; take another survivor%s", s->source.name,
		 (uintmax_t)index, (uintmax_t)pos, why, s->scan.state.reach >= RAFT_REACH_NEW ?
		 "; if there is none, run raftctl up --lost-nothing first" : "");
	return -ECANCELED;
}

static int check_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct raft_membership members;
	struct salvage *s = ctx;

	if (rec->type == RAFT_ENTRY_CONFIG && raft_membership_decode(&members, data, rec->len))
		return damaged(s, rec->index, rec->pos, "the configuration cannot be decoded");
	if (rec->type != RAFT_ENTRY_COMMAND)
		return stored_members_entry(&s->members, rec, data);
	s->source.info.command_bytes += rec->len;
	s->last_in_session = rec->client ? rec->index : s->last_in_session;
	return rec->len ? 0 : -EOPNOTSUPP;
}

static int check_log(struct salvage *s)
{
	const struct raft_disk_scan *scan = &s->scan;
	const struct raft_disk_state *st = &scan->state;
	int err = scan_log(s, &s->scan, "checking the log");

	if (err == -EILSEQ)
		return damaged(s, scan->bad.index, scan->bad.pos,
			       raft_disk_reason_name(scan->bad.reason));
	if (err || !scan->tail.index)
		return err ?: -ENODATA;
	/*
	 * The log may look intact because an earlier start truncated it at a corrupt entry. Only
	 * the @reach fields of the hard state then show that entries are missing.
	 */
	if (st->reach >= RAFT_REACH_NEW)
		return damaged(s, scan->tail.index + 1, scan->tail.pos,
			       "an unknown number of entries was lost after the last one");
	if (st->reach_term > scan->tail.term ||
	    (st->reach_term == scan->tail.term && st->reach > scan->tail.index))
		return damaged(s, scan->tail.index + 1, scan->tail.pos,
			       "entries were lost to damage, and have not been fetched again");
	return 0;
}

/* Verify a snapshot file. Returns -ENODATA if it has no snapshot newer than @s->head. */
static int check_snapshot(const struct salvage *s, int fd, struct raft_snapshot_head *head)
{
	const struct raft_disk_super *log = &s->scan.super;
	int err = offline_snapshot_head(fd, head);

	if (err)
		return err;
	if (head->group_id != log->group_id || head->node_id != log->node_id ||
	    head->log_id != log->log_id)
		return -ESTALE;
	if (head->state != RAFT_SLOT_COMPLETE || head->of.index <= s->head.of.index)
		return -ENODATA;
	progress_start("checking the snapshot", PROGRESS_BYTES);
	err = offline_snapshot_read(fd, head, NULL, NULL, progress_update);
	progress_finish();
	return err;
}

static void drop_snapshot(struct salvage *s)
{
	if (s->snapshot >= 0)
		close(s->snapshot);
	s->snapshot = -1;
	s->head = (struct raft_snapshot_head){ };
}

/*
 * Use the snapshot at @path if it is the newest so far. Only warn about a bad file, because the
 * other snapshot file or the log may be enough.
 */
static void consider_snapshot(struct salvage *s, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct raft_snapshot_head head = { };
	int err = fd < 0 ? -errno : check_snapshot(s, fd, &head);

	if (!err) {
		drop_snapshot(s);
		s->snapshot = fd;
		s->head = head;
		stored_members_snapshot(&s->members, path, head.log_id);
		return;
	}
	if (fd >= 0)
		close(fd);
	if (err != -ENOENT && err != -ENODATA)
		ctl_warn("%s: %s, it is not used", path,
			 err == -EILSEQ ? "damaged" : open_text(err));
}

static int compare_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct salvage *s = ctx;

	(void)data;
	if (rec->index == s->head.of.index)
		s->replaced = rec->term != s->head.of.term;
	return 0;
}

static int choose_snapshot(struct salvage *s, const struct node_storage *files, bool foreign)
{
	const struct raft_disk_state *st = &s->scan.state;
	const struct raft_snapshot *of = &s->head.of;
	int err;

	consider_snapshot(s, files->path[1]);
	consider_snapshot(s, files->path[2]);
	if (s->snapshot < 0 || of->index < st->base.index)
		return st->base.index ? -EXDEV : 0;
	if (raft_snapshot_is_bare(of))
		return -EOPNOTSUPP;
	s->replaced = of->index != st->base.index || of->term != st->base.term;
	err = scan_again(s, (struct raft_disk_scan){ .entry = compare_entry, .ctx = s },
			 "comparing the log with the snapshot");
	if (err)
		return err;
	if (s->replaced && foreign) {
		s->replaced = false;
		if (st->base.index)
			return -EXDEV;
	}
	if (s->replaced || st->base.index)
		return read_image(s);
	/* The log still has all entries, so the snapshot is not needed. */
	drop_snapshot(s);
	return 0;
}

static void describe(struct salvage *s)
{
	const struct raft_disk_state *st = &s->scan.state;
	const struct raft_snapshot *of = &s->head.of;
	struct backup_info *info = &s->source.info;

	s->last_term = s->replaced ? of->term : s->scan.tail.term;
	info->last = s->replaced ? of->index : s->scan.tail.index;
	s->commit = max_t(u64, min_t(u64, st->commit, info->last), of->index);
	info->flags = st->flags & RAFT_DISK_STATEFUL ? BACKUP_STATE_MACHINE : 0;
	info->group_id = s->scan.super.group_id;
	info->history = st->history;
	/* An incarnation is the time at which the node started. */
	info->date_ms = st->incarnation / RAFT_NS_PER_MS;
	info->term = max(st->term, s->last_term);
	info->snapshot_index = of->index;
	info->snapshot_term = of->term;
	info->snapshot_bytes = of->total - s->head.image;
	info->log_size = s->log.size & ~(u64)(RAFT_DISK_SLOT - 1);
	info->sessions = !s->replaced && s->last_in_session > of->index;
}

/*
 * Open and verify a stopped node's files. @foreign_snapshots means that the log is a copy, while
 * the snapshots belong to the original log and may be newer than the copy.
 */
int salvage_open(struct salvage *s, const struct raft_conf *conf,
		 const struct node_storage *files, bool foreign_snapshots)
{
	int err;

	*s = (struct salvage){
		.source = { files->path[0], "a node", .tables = &s->image.tables,
			    .read = salvage_read },
		.scan = { .entry = check_entry, .ctx = s,
			  .group_id = conf->group_id, .node_id = conf->node },
		.snapshot = -1,
	};
	err = raft_logfile_read(&s->log, files->path[0]);
	if (!err)
		err = check_log(s);
	if (!err)
		err = choose_snapshot(s, files, foreign_snapshots);
	if (!(s->scan.state.flags & RAFT_DISK_STATEFUL))
		s->source.settings = conf->settings;
	if (!err && s->scan.state.flags & RAFT_DISK_ROLLED_BACK)
		ctl_warn("%s: the node was rolled back or cloned, so its commands may be wrong: prefer another node's log",
			 files->path[0]);
	if (!err)
		describe(s);
	else if (err != -ECANCELED)
		ctl_warn("%s: %s", files->path[0], open_text(err));
	return err ? CTL_FAILED : CTL_OK;
}
