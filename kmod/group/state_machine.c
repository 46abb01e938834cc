// SPDX-License-Identifier: GPL-2.0
/*
 * state_machine.c - keeps retention away from a log on which a state machine depends.
 *
 * With retain_entries or retain_bytes, the kernel compacts the log behind an empty snapshot.  A
 * state machine would lose its state at its next start.  So the two exclude each other.
 *
 * A node assumes a state machine once a program has declared itself as one or behaved like one, or
 * a snapshot has content.  The hard state records this in a flag, because the node starts before
 * the program.  Only an empty snapshot from user space clears the flag.
 *
 * Context: any process, unless said otherwise.  Nothing here sleeps.
 */
#include "owner.h"
#include "snapshot/raft_snapshot.h"

static void set_known(struct raft_group *g, bool known)
{
	lockdep_assert_held(&g->pub_lock);

	if (g->machine.known == known)
		return;
	WRITE_ONCE(g->machine.known, known);
	if (g->wal)
		raft_wal_set_stateful(g->wal, known);
}

/* Is a program attached that has an id, and another one than @id? */
static bool runs_other_program(struct raft_group *g, u64 id)
{
	struct raft_replica *other;

	lockdep_assert_held(&g->pub_lock);
	hlist_for_each_entry(other, &g->machine.replicas, node)
		if (other->id && other->id != id)
			return true;
	return false;
}

/*
 * Register an open file as a state machine.  Returns -ENOTEMPTY if retention is on, and
 * -EMEDIUMTYPE beside another program, because the snapshots of each would drop the other's state.
 */
int raft_state_machine_attach(struct raft_group *g, struct raft_replica *me, u64 id)
{
	int err = 0;

	spin_lock(&g->pub_lock);
	if (raft_settings_retain(&g->settings)) {
		err = -ENOTEMPTY;
	} else if (id && runs_other_program(g, id)) {
		err = -EMEDIUMTYPE;
	} else if (!raft_replica_is_attached(me)) {
		if (hlist_empty(&g->machine.replicas)) {
			atomic64_set(&g->machine.reported, 0);
			raft_result_rewind(&g->requests->results);
		}
		me->id = id;
		hlist_add_head(&me->node, &g->machine.replicas);
		set_known(g, true);
	}
	spin_unlock(&g->pub_lock);
	return err;
}

/*
 * A file that was a replica, or had both signs of one, is closed.  Barriers go back to the fastest
 * replica that remains.  If none does, a replica's progress stays until the next one attaches,
 * because clients can still read its state on disk.  An undeclared program has no such moment, so
 * its progress ends here.  May sleep.
 */
void raft_state_machine_detach(struct raft_group *g, struct raft_replica *me)
{
	bool declared = raft_replica_is_attached(me);
	struct raft_replica *other;
	u64 index = 0;

	spin_lock(&g->pub_lock);
	hlist_del_init(&me->node);
	if (!declared)
		atomic64_set(&g->machine.reported, 0);
	if (!declared || !hlist_empty(&g->machine.replicas)) {
		raft_result_rewind(&g->requests->results);
		index = atomic64_read(&g->machine.reported);
	}
	hlist_for_each_entry(other, &g->machine.replicas, node)
		index = max_t(u64, index, atomic64_read(&other->reported));
	spin_unlock(&g->pub_lock);
	raft_result_give(&g->requests->results, index, 0, NULL);
}

/*
 * The file with @me has just reported @index.  If the file is no replica, the report counts for all
 * replicas, because a program may use two files.  May sleep.
 */
void raft_state_machine_report(struct raft_group *g, struct raft_replica *me, u64 index)
{
	atomic64_t *reported = raft_replica_is_attached(me) ? &me->reported : &g->machine.reported;
	s64 old = atomic64_read(reported);

	while (old < index && !atomic64_try_cmpxchg(reported, &old, index))
		;
	/* A concurrent detach may have rewound the report, without seeing it here. */
	if (raft_result_applied(&g->requests->results) < index)
		raft_result_give(&g->requests->results, index, 0, NULL);
}

/*
 * Would a snapshot from a file that is no replica replace a running replica's state?  A program
 * without an id may take its snapshots through a second file, but not an empty one.
 */
bool raft_state_machine_forbids(struct raft_group *g, bool is_empty)
{
	bool forbids;

	spin_lock(&g->pub_lock);
	forbids = is_empty ? !hlist_empty(&g->machine.replicas) : runs_other_program(g, 0);
	spin_unlock(&g->pub_lock);
	return forbids;
}

/*
 * Infer a state machine from the RAFT_SIGN_* bits of one open file.  A stateless program may show
 * either sign, and its log would fill up without retention.  So if retention is on, require both.
 */
void raft_state_machine_infer(struct raft_group *g, u32 signs)
{
	spin_lock(&g->pub_lock);
	if (!raft_settings_retain(&g->settings) || signs == RAFT_SIGN_BOTH)
		set_known(g, true);
	spin_unlock(&g->pub_lock);
}

/* User space has taken an empty snapshot, so there is no state left to lose. */
void raft_state_machine_forget(struct raft_group *g)
{
	spin_lock(&g->pub_lock);
	if (hlist_empty(&g->machine.replicas))
		set_known(g, false);
	spin_unlock(&g->pub_lock);
}

/* Turn retention off if there is a state machine.  The owner calls this before compacting. */
void raft_state_machine_pass(struct raft_group_priv *p)
{
	struct raft_group *g = p->g;
	bool retains = raft_settings_retain(&g->settings);

	if (READ_ONCE(g->machine.known) ? !retains : !READ_ONCE(g->snapshots->has_content))
		return;
	spin_lock(&g->pub_lock);
	set_known(g, true);
	g->settings.retain_entries = 0;
	g->settings.retain_bytes = 0;
	spin_unlock(&g->pub_lock);
	if (retains)
		raft_printk(&p->printk, LOGLEVEL_WARNING,
			    "%s: node %u ignores RetainEntries and RetainBytes, because a state machine depends on its log: remove them\n",
			    g->params.ioc.name, g->params.ioc.node_id);
}
