// SPDX-License-Identifier: GPL-2.0
/*
 * replicas.c - the lines of raftctl status about the members' state machines.
 *
 * The kernel applies and commits without any program, so no other line shows that all have crashed.
 */
#include "status.h"

/* A witness or a new node has no sign of a state machine, except for the others' releases. */
static bool has_replicas(const struct ctl_snapshot *snap)
{
	for (unsigned int i = 0; i < snap->st.n_peers; i++)
		if (snap->peers[i].release)
			return true;
	return ctl_expects_state_machine(&snap->st);
}

static const char *fitness_text(const struct raft_ioc_peer *p)
{
	if (ctl_replica_works(p))
		return "fit";
	return p->flags & RAFT_PEER_UNFIT ? "unfit" : "no report";
}

void ctl_replicas_print(FILE *out, const struct ctl_snapshot *snap)
{
	const char *separator = "  replicas ";
	const struct raft_ioc_peer *p;
	bool any_works = false;

	/* The members' fitness comes from the leader. */
	if (!snap->st.leader || !has_replicas(snap))
		return;
	for (p = snap->peers; p < snap->peers + snap->st.n_peers; p++) {
		if (p->flags & RAFT_MEMBER_WITNESS)
			continue;
		fprintf(out, "%snode %u %s", separator, p->id, fitness_text(p));
		if (p->release)
			fprintf(out, " (release %u)", p->release);
		separator = ", ";
		any_works |= ctl_replica_works(p);
	}
	putc('\n', out);
	/* A script that takes snapshots never reports, so warn only if libraftko has run. */
	if (snap->st.results_compared_ns && !any_works)
		fputs("  WARNING  no member has a working replica: read the program's journal\n",
		      out);
}
