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

/*
 * Register an open file as a state machine.  The file's flag *@attached prevents double counting.
 * Returns -ENOTEMPTY if retention is on.
 */
int raft_state_machine_attach(struct raft_group *g, bool *attached)
{
	int err = 0;

	spin_lock(&g->pub_lock);
	if (raft_settings_retain(&g->settings)) {
		err = -ENOTEMPTY;
	} else if (!*attached) {
		if (!g->machine.files)
			raft_result_rewind(&g->requests->results);
		WRITE_ONCE(*attached, true);
		WRITE_ONCE(g->machine.files, g->machine.files + 1);
		set_known(g, true);
	}
	spin_unlock(&g->pub_lock);
	return err;
}

void raft_state_machine_detach(struct raft_group *g)
{
	spin_lock(&g->pub_lock);
	WRITE_ONCE(g->machine.files, g->machine.files - 1);
	spin_unlock(&g->pub_lock);
}

/*
 * Infer a state machine from the RAFT_SIGN_* bits of one open file.  A stateless program may show
 * either sign, and its log would fill up without retention.  So if retention is on, require both.
 */
void raft_state_machine_infer(struct raft_group *g, u32 signs)
{
	spin_lock(&g->pub_lock);
	if (!raft_settings_retain(&g->settings) || signs == (RAFT_SIGN_POLLS | RAFT_SIGN_APPLIES))
		set_known(g, true);
	spin_unlock(&g->pub_lock);
}

/* User space has taken an empty snapshot, so there is no state left to lose. */
void raft_state_machine_forget(struct raft_group *g)
{
	spin_lock(&g->pub_lock);
	if (!g->machine.files)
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
