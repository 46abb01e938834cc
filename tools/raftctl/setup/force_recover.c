// SPDX-License-Identifier: GPL-2.0
/*
 * force_recover.c - makes the log of a new group from the log of one survivor.  Its snapshot:
 * force_recover_snapshot.c.
 *
 * kmod/format/disk.c decides which entries of the old log are good, as in the kernel.  A damaged
 * log is refused.  All good entries are written again, with their terms, origins and serial
 * numbers, so that repeated proposals are still known.  After them comes a configuration of a new
 * term, with one voter.  Group and log have another identity.  So the old group cannot speak to
 * the new one, and no record of the old log can be taken for one of the new log.
 */
#include "force_recover.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/**
 * struct pass - one pass over the old log
 * @s: the survivor
 * @arg: for the function that gets the entries
 */
struct pass {
	struct force_recover *s;
	void *arg;
};

static int pass_run(struct pass *p, struct raft_disk_scan *scan, const char *label)
{
	int err;

	scan->ctx = p;
	progress_start(label, PROGRESS_BYTES);
	err = offline_log_scan(p->s->log.fd, scan, progress_update);
	progress_finish();
	return err;
}

/* --- read ----------------------------------------------------------------- */

static int entry_look(void *ctx, const struct raft_disk_record *rec,
		      const u8 *data)
{
	struct force_recover *s = ((struct pass *)ctx)->s;
	struct raft_membership c;

	/* The log is a witness's, without commands, so no state can be made of it. */
	if (rec->type == RAFT_ENTRY_COMMAND && !rec->len)
		return -EOPNOTSUPP;
	if (rec->type != RAFT_ENTRY_CONFIG)
		return 0;
	if (raft_membership_decode(&c, data, rec->len)) {
		s->bad = "configuration illegible";
		s->bad_index = rec->index;
		s->bad_pos = rec->pos;
		return -EILSEQ;
	}
	s->config_index = rec->index;
	s->n_members = c.n;
	return 0;
}

/*
 * The log was damaged, and has not got all entries back.  A boot has truncated the damage, so only
 * the hard state tells.
 */
static int whole_check(struct force_recover *s,
		       const struct raft_disk_scan *scan)
{
	const struct raft_disk_state *st = &scan->state;

	s->forgot = st->reach >= RAFT_REACH_NEW;
	if (!s->forgot && (st->reach_term < s->last_term ||
			   (st->reach_term == s->last_term &&
			    st->reach <= s->last)))
		return 0;
	s->bad = s->forgot ? "what followed the last entry is lost, and nobody knows how much" :
			     "entries that were damaged are not here again";
	s->bad_index = s->last + 1;
	s->bad_pos = scan->tail.pos;
	return -EILSEQ;
}

/**
 * force_recover_open() - open a log and find out what is in it
 * @s: the survivor (out); on success to be given to force_recover_close()
 * @path: its file or block device
 * @group_id: that it must be of, 0 for any
 * @node_id: likewise
 *
 * Return: 0; -EBUSY if a group uses it; -ENXIO if it is of another kind;
 * -EMEDIUMTYPE no log; -ENODATA a log without an entry; -EOPNOTSUPP that of a
 * witness, commands were left out; -EPROTO of another version; -ESTALE of another
 * group or node; -EILSEQ damaged, see @s->bad; -ENOMEM; or any negative errno of
 * open(2) or read(2).
 */
int force_recover_open(struct force_recover *s, const char *path,
		       uint64_t group_id, uint32_t node_id)
{
	struct raft_disk_scan scan = {
		.entry = entry_look,
		.group_id = group_id,
		.node_id = node_id,
	};
	int err;

	memset(s, 0, sizeof(*s));
	s->snap_fd = -1;
	err = raft_logfile_read(&s->log, path);
	if (err)
		return err;
	err = pass_run(&(struct pass){ s }, &scan, "checking the log");
	s->state = scan.state;
	s->group_id = scan.super.group_id;
	s->node_id = scan.super.node_id;
	s->log_id = scan.super.log_id;
	s->base = scan.state.base.index;
	s->base_term = scan.state.base.term;
	s->term = max(scan.state.term, scan.tail.term);
	s->last = scan.tail.index;
	s->last_term = scan.tail.term;
	s->commit = min(scan.state.commit, s->last);
	s->torn = scan.torn;
	if (err == -EILSEQ && !s->bad) {
		s->bad = raft_disk_reason_name(scan.bad.reason);
		s->bad_index = scan.bad.index;
		s->bad_pos = scan.bad.pos;
	}
	if (!err && !s->last)
		err = -ENODATA;
	if (!err)
		err = whole_check(s, &scan);
	if (err)
		force_recover_close(s);
	return err;
}

/**
 * force_recover_close() - let go of the log
 * @s: the survivor
 */
void force_recover_close(struct force_recover *s)
{
	if (s->snap_fd >= 0)
		close(s->snap_fd);
	s->snap_fd = -1;
	close(s->log.fd);
	s->log.fd = -1;
}

static int snapshot_term_look(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	struct pass *p = ctx;

	(void)data;
	if (rec->index == p->s->snap.of.index)
		*(u64 *)p->arg = rec->term;
	return 0;
}

/* A bad read of the last write looks like a torn one.  Its entries were promised by now. */
static int scan_again(struct force_recover *s, const char *label,
		      int (*entry)(void *, const struct raft_disk_record *, const u8 *), void *arg)
{
	struct raft_disk_scan scan = { .entry = entry };
	int err = pass_run(&(struct pass){ s, arg }, &scan, label);

	return !err && scan.tail.index != s->last ? -EIO : err;
}

/**
 * force_recover_settle() - decide between log and snapshot, as the kernel does
 * @s: the survivor; force_recover_snapshot() has looked at both files
 *
 * If the log has the last entry of the snapshot, the snapshot has the entries that were compacted.
 * Any other snapshot has replaced the log, and a crash came before that was emptied.
 *
 * Return: 0; -EXDEV: the snapshot before the log is missing; -EOPNOTSUPP: the snapshot is a
 * witness's, without a state; -ENOMEM; or an error of reading.
 */
int force_recover_settle(struct force_recover *s)
{
	u64 index, term;
	int err;

	if (s->snap_fd < 0)
		return s->base ? -EXDEV : 0;
	if (raft_snapshot_is_bare(&s->snap.of))
		return -EOPNOTSUPP;
	index = s->snap.of.index;
	if (index < s->base)
		return -EXDEV;
	term = index == s->base ? s->base_term : 0;
	err = scan_again(s, "comparing the log with the snapshot", snapshot_term_look, &term);
	if (err)
		return err;
	s->replaced = term != s->snap.of.term;
	if (s->replaced) {
		s->last = index;
		s->last_term = s->snap.of.term;
		s->term = max(s->term, s->snap.of.term);
		s->config_index = 0;
	} else if (!s->base) {
		/* All is in the log. */
		close(s->snap_fd);
		s->snap_fd = -1;
		return 0;
	}
	s->commit = max(min(s->commit, s->last), index);
	return 0;
}

/* --- write ---------------------------------------------------------------- */

static int copy_entry(void *ctx, const struct raft_disk_record *rec, const u8 *data)
{
	return log_writer_append(((struct pass *)ctx)->arg, rec, data);
}

static int copy_log(struct force_recover *s, struct log_writer *w)
{
	if (s->term >= RAFT_MAX_TERM)
		return -EOVERFLOW;
	w->st.term = s->term + 1;
	w->st.commit = s->commit;
	w->st.history = s->state.history;
	w->st.flags = s->state.flags & RAFT_DISK_STATEFUL;
	w->st.incarnation = s->state.incarnation;
	if (s->replaced) {
		log_writer_set_base(w, s->snap.of.index, s->snap.of.term);
		return 0;
	}
	log_writer_set_base(w, s->base, s->base_term);
	return scan_again(s, "copying the log", copy_entry, w);
}

/**
 * force_recover_copy() - make the log of a new group
 * @s: the survivor
 * @to: a blank log; it must not become one before this returns 0
 * @snapshot: where the snapshot goes if @s has one: a file that is not there, and is
 *	not after an error
 * @group_id: identity of the new group
 * @self: this node: the only voter, and where it listens
 *
 * Return: 0; -ENOSPC if it does not fit; -EEXIST @snapshot is there; -EOVERFLOW there
 * is no higher term; -EILSEQ the disk did not keep what was written; -ENOMEM; or any negative
 * errno of read(2), write(2) or fsync(2).
 */
int force_recover_copy(struct force_recover *s, const struct raft_logfile *to,
		       const char *snapshot, uint64_t group_id,
		       const struct raft_ioc_member *self)
{
	struct log_writer w;
	int err;

	err = log_writer_begin(&w, to, group_id, self) ?: copy_log(s, &w);
	/* The log needs the snapshot, so it becomes valid last. */
	if (!err && s->snap_fd >= 0)
		err = force_recover_copy_snapshot(s, snapshot, &w);
	if (!err) {
		err = log_writer_finish(&w);
		if (err && s->snap_fd >= 0)
			unlink(snapshot);
	}
	log_writer_free(&w);
	return err;
}
