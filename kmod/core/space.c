// SPDX-License-Identifier: GPL-2.0
/*
 * space.c - a full log refuses commands, and nothing else.
 *
 * Elections, readmissions and membership changes need entries too, so commands stop at a reserve
 * before the end of the log. The records of "raftctl lead" may use most of that reserve, so that a
 * service can still move. Only proposals are checked. A follower stores commands in its reserve,
 * because it could not skip one to get the no-op behind it.
 *
 * Logs fill at different rates, so followers report their space in heartbeat replies:
 *
 * - If no quorum has room, the leader holds commands back, which saves the followers' reserves.
 *   Heartbeats announce this, so that the next leader holds commands back from the start.
 * - If the leader is full and a quorum of the others has ample room, it hands over (transfer.c).
 *
 * Older versions report nothing, and so cause neither.
 */
#include "raft_env.h"
#include "internal.h"

#define SERVICE_RECORD_MAX	160

/* A leader hands over after this many checks without room, one per election timeout. */
#define STUCK_CHECKS		2

static bool command_starts(const struct raft_entry *e, const char *prefix)
{
	const char *text = raft_payload_bytes(e->payload);
	u32 i;

	for (i = 0; i < e->len && prefix[i]; i++)
		if (text[i] != prefix[i])
			return false;
	return i < e->len;
}

/* Is the command @e one of those that tools/raftctl/lead/log.c defines? Any context. */
bool raft_entry_is_service(const struct raft_entry *e)
{
	return e->payload && e->len <= SERVICE_RECORD_MAX &&
	       (command_starts(e, "lead here node=") || command_starts(e, "lead claim node=") ||
		command_starts(e, "lead release line="));
}

/* Tell the shell that an entry of @len bytes does not fit, if @reserve bytes must stay free. */
void raft_space_lacks(struct raft *r, u32 len, u32 reserve)
{
	struct raft_update *up = r->up;

	if (!(up->flags & RAFT_UP_FULL) || len + reserve < up->full_len + up->full_reserve) {
		up->full_len = len;
		up->full_reserve = reserve;
	}
	up->flags |= RAFT_UP_FULL;
}

static bool leaves_free(const struct raft *r, const struct raft_entry *e, u32 reserve)
{
	return raft_append_cost(r, e->len) + reserve <= r->step.log_room;
}

/* May this node accept the proposal @e? */
bool raft_space_accepts(const struct raft *r, const struct raft_entry *e)
{
	return leaves_free(r, e, r->step.log_reserve) ||
	       leaves_free(r, e, raft_space_reserve(r->step.log_reserve, raft_entry_is_service(e)));
}

static bool may_use_reserve(struct raft *r, const struct raft_entry *e, bool service)
{
	u32 reserve = raft_space_reserve(r->step.log_reserve, service);

	if (leaves_free(r, e, reserve))
		return service;
	raft_space_lacks(r, e->len, reserve);
	return false;
}

/*
 * May this leader append the proposal @e? If not, the proposal waits on its origin. A node's
 * proposals stay in order, so if its @newest one is a service record, that record takes @e along.
 */
bool raft_space_admits(struct raft *r, const struct raft_entry *e, const struct raft_entry *newest)
{
	return (leaves_free(r, e, r->step.log_reserve) && !r->space.quorum_full) ||
	       may_use_reserve(r, e, raft_entry_is_service(e) || raft_entry_is_service(newest));
}

/* For the followers, a full leader is the same as a full quorum: their commands wait. */
u64 raft_space_heartbeat_bits(const struct raft *r)
{
	return r->space.quorum_full || r->self->space & RAFT_SPACE_FULL ? RAFT_MAP_QUORUM_FULL : 0;
}

/* Add this node's space to its heartbeat reply @m. Priority 0 also stops an older leader. */
void raft_space_fill_reply(const struct raft *r, struct raft_msg *m)
{
	if (!(m->flags & RAFT_MSG_WANTS))
		m->fitness |= (u64)(r->self->space & RAFT_SPACE_REPORTED) << RAFT_SPACE_SHIFT;
	if (r->self->space & RAFT_SPACE_SHORT)
		m->priority = 0;
}

static bool has_reported(const struct raft *r, const struct raft_peer *p)
{
	return p == r->self || (p->heartbeat.acked_round && raft_peer_responds(r, p));
}

static u64 takes_commands(const struct raft *r, const struct raft_peer *p)
{
	return has_reported(r, p) && !(p->space & RAFT_SPACE_FULL);
}

/* On the leader, record the space in @m, the newest heartbeat reply from @p. */
void raft_space_note_reply(struct raft *r, struct raft_peer *p, const struct raft_msg *m)
{
	p->space = m->flags & RAFT_MSG_WANTS ? 0 :
		   m->fitness >> RAFT_SPACE_SHIFT & RAFT_SPACE_REPORTED;
	if (raft_peer_votes(p) &&
	    (r->space.quorum_full || (p->space | r->self->space) & RAFT_SPACE_FULL))
		r->space.quorum_full = !raft_quorum_reached(r, takes_commands);
}

/* A leader calls this once per election timeout. A sole voter gets no reply that ends the wait. */
void raft_space_check(struct raft *r)
{
	if (r->space.quorum_full && raft_quorum_reached(r, takes_commands))
		r->space.quorum_full = false;
	if (!(r->self->space & RAFT_SPACE_STUCK))
		r->space.stuck_checks = 0;
	else if (r->space.stuck_checks < STUCK_CHECKS)
		r->space.stuck_checks++;
}

static u64 has_ample_room(const struct raft *r, const struct raft_peer *p)
{
	return p->space & RAFT_SPACE_AMPLE && has_reported(r, p) && !p->loss.reported &&
	       !raft_live_quorum_is_stalled(p);
}

/* Would the group take commands again if this full leader handed over to @p? */
bool raft_space_prefers(const struct raft *r, const struct raft_peer *p)
{
	return r->space.stuck_checks == STUCK_CHECKS && has_ample_room(r, p) &&
	       raft_quorum_reached(r, has_ample_room);
}
