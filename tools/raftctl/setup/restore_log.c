// SPDX-License-Identifier: GPL-2.0
/*
 * restore_log.c - converts old data into the log and the snapshot of a new group.
 *
 * Commands keep their index, term, origin, session and number.  The sessions are closed after the
 * last command.  Configurations become no-ops, so the new group has none of the old members.
 */
#include "restore.h"

#include <errno.h>

#include "offline.h"
#include "raftko.h"

#define CLOCK_STEP_MS	1000

struct restore {
	struct restore_source *source;
	struct log_writer *log;
	int snapshot;
	u64 bytes;	/* snapshot bytes written so far */
	u32 crc;	/* checksum of those bytes */
};

/* Fill the log with no-ops up to index @last. */
static int append_noops(struct log_writer *log, u64 last, u64 term)
{
	struct raft_disk_record rec = { .type = RAFT_ENTRY_NOOP, .term = term };
	int err = 0;

	for (rec.index = log->st.durable + 1; !err && rec.index <= last; rec.index++) {
		/* Entry 1 carries a date that identifies the group's history. */
		rec.serial = rec.index == 1 ? log->st.history : 0;
		err = log_writer_append(log, &rec, "");
	}
	return err;
}

/*
 * Append a command to the new log. The kernel drops a command that follows a gap in its proposer's
 * serial numbers. The original serials have gaps where a proposal opened a session or was a retry.
 * So give each command serial 1, and use its index as the incarnation: the kernel always accepts
 * serial 1 of a higher incarnation.
 */
int restore_command(void *restore, const struct backup_command *c, const void *data)
{
	struct raft_disk_record rec = {
		.type = c->len ? RAFT_ENTRY_COMMAND : RAFT_ENTRY_OPEN,
		.index = c->index,
		.term = c->term,
		.origin = c->origin,
		.incarnation = c->origin ? c->index : 0,
		.serial = !!c->origin,
		.client = c->session,
		.client_serial = c->number,
		.len = c->len,
		.data_crc = raft_command_crc(data, c->len),
	};
	struct restore *r = restore;

	return append_noops(r->log, c->index - 1, c->term) ?: log_writer_append(r->log, &rec, data);
}

int restore_state(void *restore, const void *data, size_t len)
{
	struct restore *r = restore;
	int err = snapshot_file_write(r->snapshot, r->bytes, data, len);

	r->bytes += len;
	r->crc = raft_snapshot_crc(r->crc, data, len);
	return err;
}

static int append_image(struct restore *r)
{
	const struct backup_info *info = &r->source->info;
	struct raft_image image = {
		.index = info->snapshot_index,
		.term = info->snapshot_term,
		.conf = r->log->members,
		/* Add one dedup record, because raft_image_mark_dropped() stores its mark there. */
		.tables.origins = { { r->log->sb.node_id, 1, 1, info->snapshot_index } },
	};
	u8 buf[RAFT_SNAPSHOT_META];
	u32 len;

	image.conf.index = image.index;
	image.tables.n_clients = info->sessions ? r->source->tables->n_clients : 0;
	for (u32 i = 0; i < image.tables.n_clients; i++)
		image.tables.clients[i] = r->source->tables->clients[i];
	len = raft_image_encode(&image, buf);
	if (r->source->drops_commands)
		raft_image_mark_dropped(buf);
	return restore_state(r, buf, len);
}

static int verify_snapshot(int fd)
{
	struct raft_snapshot_head head;

	progress_start("verifying the new snapshot", PROGRESS_BYTES);
	return offline_snapshot_head(fd, &head) ?:
	       offline_snapshot_read(fd, &head, NULL, NULL, progress_update);
}

static int read_with_snapshot(struct restore *r)
{
	const struct backup_info *info = &r->source->info;
	struct raft_snapshot of = { .index = info->snapshot_index, .term = info->snapshot_term };
	int err = append_image(r);
	u32 image_bytes = r->bytes, image_crc = r->crc;

	log_writer_set_base(r->log, of.index, of.term);
	err = err ?: r->source->read(r->source, r);
	of.total = r->bytes;
	of.id = raft_snapshot_id(image_crc, r->crc);
	return err ?: snapshot_file_finish(r->snapshot, r->log, &of, image_bytes) ?:
	       verify_snapshot(r->snapshot);
}

/*
 * Return the date that identifies the new group's history. Fencing tokens and raft-etcd's revisions
 * derive from this date and must not go back. So the date must be later than those in the old data,
 * even if this machine's clock is behind.
 */
static u64 history_name(const struct backup_info *info, u64 date_ms)
{
	u64 known = max_t(u64, info->history & ~RAFT_HISTORY_RESTORED, info->date_ms);

	if (date_ms <= known)
		date_ms = known + CLOCK_STEP_MS;
	return min_t(u64, date_ms, RAFT_HISTORY_RESTORED - 1) | RAFT_HISTORY_RESTORED;
}

/*
 * A new group derives its first term from the date, and so exceeds all earlier terms, including
 * those of another restore. Adding RAFTKO_RESTORE_TERMS makes the restore recognizable even if the
 * clock is behind.
 */
static void set_hard_state(struct log_writer *log, const struct backup_info *info)
{
	/* Ignore a clock that is far in the future, as the kernel does. */
	u64 date_ms = log->sb.created > RAFT_MAX_DATE ? 0 : log->sb.created / RAFT_NS_PER_MS;

	log->st.term = max_t(u64, info->term, date_ms) + RAFTKO_RESTORE_TERMS;
	log->st.history = history_name(info, date_ms);
	log->st.commit = info->last;
	log->st.incarnation = info->last;
	log->st.flags = info->flags & BACKUP_STATE_MACHINE ? RAFT_DISK_STATEFUL : 0;
}

int restore_log(struct restore_source *source, struct log_writer *log, int snapshot)
{
	const struct backup_info *info = &source->info;
	struct restore r = { source, log, snapshot };
	int err;

	if (info->term >= RAFT_MAX_TERM - RAFTKO_RESTORE_TERMS)
		return -EOVERFLOW;
	set_hard_state(log, info);
	err = info->snapshot_index ? read_with_snapshot(&r) : source->read(source, &r);
	/*
	 * Keep the old node ids from being reused. raftctl join assigns only ids above the @subject
	 * field of the configuration entry.
	 */
	if (source->highest_id > log->sb.node_id)
		log->members.subject = source->highest_id;
	return err ?: append_noops(log, info->last, info->term) ?:
	       log_writer_finish(log, info->sessions);
}
