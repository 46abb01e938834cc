// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * format.c - agreeing on the format of commands and snapshots, for upgrades node by node.
 *
 * 1. Each daemon announces the highest format that it may use.
 * 2. A command sets the store's format to the lowest one among the members, so that all replicas
 *    switch at the same index.  A daemon without an announcement counts as FORMAT_FIRST.  A member
 *    that has had no daemon yet prevents a raise, but lowers nothing.
 * 3. Each daemon takes a snapshot in the new format, and announces that.
 * 4. Only then do commands use the new format.  A daemon of FORMAT_FIRST would silently skip them,
 *    but now it meets a snapshot first, on whichever node it starts, and refuses that.
 *    A switch between formats 3 and 4 needs no such wait.
 *
 * The announcement is a text in peer_urls of the daemon's struct member, which is otherwise unused
 * in the store.  Unlike a new field, it survives in the snapshots of FORMAT_FIRST daemons.  And
 * such a daemon withdraws it after a downgrade, because it differs from its own description.
 */
#include <err.h>
#include <inttypes.h>
#include <sys/param.h>

#include "replica.h"

#define ANNOUNCEMENT	"format=%" PRIu64 ",snapshot=%" PRIu64 ",history=%" PRIu64
#define TEXT_MAX	96
#define PAST_HISTORY	1		/* matches no real history */

/**
 * struct announcement - the formats that a daemon supports and stores
 * @format: the highest format that it may use
 * @snapshot: its snapshot includes the change of format at this index, or 0
 * @history: the name of the log's history, which a restore changes
 */
struct announcement {
	uint64_t format, snapshot, history;
};

/* Log index of the last format change if all members have a snapshot that includes it, or 0. */
static uint64_t stored_everywhere;

static struct announcement announcement_of(uint64_t id)
{
	const struct member *m = member_find(&etcd.store, id);
	const struct bytes *url = m && m->peer_urls.n ? m->peer_urls.at[0] : NULL;
	char text[TEXT_MAX] = "";
	struct announcement a = {};

	if (url && url->len)
		snprintf(text, sizeof(text), "%.*s", (int)url->len, url->data);
	if (sscanf(text, ANNOUNCEMENT, &a.format, &a.snapshot, &a.history) < 2 ||
	    a.format < FORMAT_FIRST)
		return (struct announcement){ FORMAT_FIRST };
	return a;
}

static uint64_t current_history(void)
{
	struct raftko_position position;

	raftko_position(etcd.replica, &position);
	return position.history;
}

/*
 * Returns the description (name, URLs, memory limit) that the daemon of member @id has published,
 * or NULL if there is none. A group that is restored from a backup reuses node ids. So ignore a
 * description from before the restore: it belongs to another machine.
 */
const struct member *format_description(uint64_t id)
{
	uint64_t theirs = announcement_of(id).history, ours = current_history();

	return theirs && ours && theirs != ours ? NULL : member_find(&etcd.store, id);
}

static bool is_member(uint64_t id)
{
	for (int i = 0; i < etcd.n_members; i++)
		if (etcd.members[i].id == id)
			return true;
	return false;
}

/*
 * A daemon's description of itself normally names the log's history, an id that changes with each
 * restore. With the oldest daemons and modules it does not, so after a restore, a new member that
 * reuses the node id would inherit the description. Such descriptions are therefore replaced by
 * ones that are marked as outdated. Returns the next replacement to propose, or NULL.
 */
struct member *format_retire_description(struct arena *memory)
{
	const struct list *all = &etcd.store.members;

	for (size_t i = 0; current_history() & RAFT_HISTORY_RESTORED && i < all->n; i++) {
		const struct member *old = all->at[i];
		struct announcement a = announcement_of(old->id);
		struct bytes *url;
		struct member *m;

		if (a.history || is_member(old->id))
			continue;
		a.history = PAST_HISTORY;
		url = arena_get(memory, sizeof(*url));
		*url = bytes_of(arena_print(memory, ANNOUNCEMENT, a.format, a.snapshot, a.history));
		m = arena_get(memory, sizeof(*m));
		*m = (struct member){ .id = old->id, .memory = old->memory };
		list_add(&m->peer_urls, memory, url);
		return m;
	}
	return NULL;
}

/*
 * Whether all daemons of the group before the restore supported @format. They may have done so even
 * if the store's format is lower, because older daemons lower it while a member is added.
 */
static bool all_knew(uint64_t format)
{
	const struct list *all = &etcd.store.members;

	for (size_t i = 0; i < all->n && store_format(&etcd.store) < format; i++)
		if (announcement_of(((struct member *)all->at[i])->id).format < format)
			return false;
	return true;
}

/*
 * Whether the next command must raise ("bump") the revision because the group was restored from a
 * backup. A restore shows as a large jump of the term. The term can also jump when a node with an
 * empty log campaigns, but only a restore changes the log's history id.
 *
 * There is no bump if a member may run a FORMAT_FIRST daemon, which would not apply it.
 */
bool format_needs_bump(void)
{
	if (!store_is_restored_in(&etcd.store, etcd.log.term))
		return false;
	for (int i = 0; i < etcd.n_members; i++) {
		uint64_t id = etcd.members[i].id;
		struct announcement a = announcement_of(id);

		/*
		 * An unknown member may be an old daemon that got a new id in the recovery. Skip it
		 * only if it is a witness, or if all earlier daemons supported the bump.
		 */
		if (!member_find(&etcd.store, id) &&
		    (etcd.members[i].flags & RAFTKO_WITNESS || all_knew(FORMAT_LIBRARY)))
			continue;
		if ((a.history && a.history == current_history()) ||
		    (id != etcd.self.id && a.format == FORMAT_FIRST))
			return false;
	}
	return true;
}

/*
 * Returns the date of the restore, from which FORMAT_JUMPS derives the new revision. Returns 0,
 * which selects the rule of format 2, if an older daemon may have to apply the command.
 */
uint64_t format_restore_date(void)
{
	if (etcd.format_max < FORMAT_JUMPS || !all_knew(FORMAT_JUMPS))
		return 0;
	/* The history id holds the date. An older module reports no id, so use the term then. */
	return current_history() & ~RAFT_HISTORY_RESTORED ?: etcd.log.term - RAFTKO_RESTORE_TERMS;
}

/*
 * Returns the minimum revision after a restore, or 0 if the group was not restored. Normally the
 * first command after the restore raises the revision that far. It does not if the old log had no
 * command, or if a member might have run a FORMAT_FIRST daemon.
 */
int64_t format_restore_revision(void)
{
	uint64_t history = current_history();

	if (!(history & RAFT_HISTORY_RESTORED))
		return 0;
	return revision_of_date(history & ~RAFT_HISTORY_RESTORED);
}

/*
 * Whether some member last ran a daemon that does not support FORMAT_JUMPS. Members that have never
 * run a daemon are ignored.
 */
bool format_rules_out_jumps(void)
{
	for (const struct raftko_member *m = etcd.members; m < etcd.members + etcd.n_members; m++)
		if (m->id != etcd.self.id && !(m->flags & RAFTKO_WITNESS) &&
		    member_find(&etcd.store, m->id) && announcement_of(m->id).format < FORMAT_JUMPS)
			return true;
	return etcd.format_max < FORMAT_JUMPS;
}

/* Whether commands may use a format above the first: all members have a snapshot in it. */
bool format_is_upgraded(void)
{
	return store_format(&etcd.store) >= FORMAT_LIBRARY &&
	       stored_everywhere == etcd.store.format_index;
}

/* Returns the id of a member whose daemon has not announced @format, or 0. */
uint64_t format_member_below(uint64_t format)
{
	for (const struct raftko_member *m = etcd.members; m < etcd.members + etcd.n_members; m++)
		if (m->id != etcd.self.id && !(m->flags & RAFTKO_WITNESS) &&
		    announcement_of(m->id).format < format)
			return m->id;
	return etcd.format_max < format ? etcd.self.id : 0;
}

/*
 * Whether a command may use @format. It may not once a downgrade is announced, because the command
 * could follow the last snapshot in the log, where it would stop the older daemon.
 */
bool format_allows(uint64_t format)
{
	for (const struct raftko_member *m = etcd.members; m < etcd.members + etcd.n_members; m++)
		if (!(m->flags & RAFTKO_WITNESS) && format_description(m->id) &&
		    announcement_of(m->id).format < format)
			return false;
	if (MIN(store_format(&etcd.store), etcd.format_max) < format)
		return false;
	/*
	 * After a restart, a new member without a daemon hides that the upgrade was complete. An
	 * automatic compaction proves it, because every downgrade and restore clears @resumable.
	 */
	return format_is_upgraded() || etcd.store.resumable;
}

/* Whether all daemons support FORMAT_LIBRARY, so that an upgrade is worth waiting for. */
bool format_can_upgrade(void)
{
	return !format_member_below(FORMAT_LIBRARY);
}

/* Sets libraftko's flags to match the store's format. Call whenever that may have changed. */
void format_follow(void)
{
	uint64_t flags = RAFTKO_LOAD_RAW;

	if (store_format(&etcd.store) < FORMAT_LIBRARY)
		flags |= RAFTKO_SAVE_RAW;
	else if (format_is_upgraded())
		flags |= RAFTKO_PACK;
	raftko_set_flags(etcd.replica, flags);
}

/*
 * A snapshot counts only once the first log entry has been compacted away. Until then, a starting
 * daemon would replay the log without reading the snapshot.
 */
static bool snapshot_includes(uint64_t index)
{
	return etcd.log.snapshot >= index && etcd.log.first > 1;
}

/* Requests a snapshot after a change of format, and reports when the snapshot is stored. */
static void snapshot_follow(void)
{
	static uint64_t requested, reported, reported_format;
	uint64_t change = MAX(etcd.store.format_index, etcd.store.switch_index);

	if (!change || (reported == change && reported_format == store_format(&etcd.store)))
		return;
	if (snapshot_includes(change)) {
		reported = change;
		reported_format = store_format(&etcd.store);
		warnx("this node stores format %" PRIu64, reported_format);
	} else if (requested != change) {
		requested = change;
		raftko_snapshot(etcd.replica);
	}
}

/*
 * Updates this daemon's format announcement in etcd.self, and requests a snapshot after a format
 * change. These are steps 1 and 3 at the top of this file.
 */
void format_announce(void)
{
	static uint64_t stored;
	static char text[TEXT_MAX];
	static struct bytes url;
	static void *urls[] = { &url };

	snapshot_follow();
	if (snapshot_includes(etcd.store.format_index))
		stored = etcd.store.format_index;
	snprintf(text, sizeof(text), ANNOUNCEMENT, etcd.format_max, stored, current_history());
	url = bytes_of(text);
	etcd.self.peer_urls = (struct list){ urls, 1 };
}

/*
 * Compares the formats that the members have announced (steps 2 and 4 at the top of this file).
 * Returns the format to propose, or 0 if no change is due.
 */
uint64_t format_negotiate(void)
{
	const struct raftko_member *members = etcd.members;
	bool was_upgraded = format_is_upgraded();
	uint64_t lowest = UINT64_MAX;

	stored_everywhere = etcd.store.format_index;
	for (int i = 0; i < etcd.n_members; i++) {
		struct announcement a = announcement_of(members[i].id);
		bool is_new = !format_description(members[i].id);

		if (members[i].flags & RAFTKO_WITNESS)
			continue;
		/*
		 * A member without a daemon keeps the format from rising, but does not lower it.
		 * Older daemons do lower the format for such a member, so they would undo a raise.
		 */
		lowest = MIN(lowest, is_new ? MAX(a.format, store_format(&etcd.store)) : a.format);
		/* A member that joins after the upgrade starts from a new-format snapshot. */
		if (a.snapshot != etcd.store.format_index && !(is_new && was_upgraded))
			stored_everywhere = 0;
	}
	format_follow();
	if (store_is_importing(&etcd.store))
		lowest = MAX(lowest, FORMAT_IMPORT);
	/* This daemon's own announcement is not in the store yet. */
	if (lowest > etcd.format_max)
		return 0;
	/*
	 * Also propose the format again if the index of its last change lies in the future. After a
	 * restore, that index may refer to the old group's log.
	 */
	if (lowest != store_format(&etcd.store) || etcd.store.format_index > etcd.log.applied)
		return lowest;
	return 0;
}
