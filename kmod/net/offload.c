// SPDX-License-Identifier: GPL-2.0
/*
 * offload.c - detecting a path that drops merged packets.
 *
 * With segmentation or receive offload, a packet filter sees a burst as one large packet.  If it
 * drops that packet, heartbeats still pass, but each retransmission is lost in the same way.
 *
 * A lack of progress alone could also be a full log or a slow disk.  So a burst to such a peer is
 * followed by a probe: a separate copy of its last fragment.  The peer answers with an ASK, which
 * shows whether the probe has arrived without the burst.
 *
 * Context: the owner thread.
 */
#include <linux/bitops.h>
#include <linux/ktime.h>

#include "internal.h"
#include "lib/settings.h"
#include "transport/burst.h"
#include "transport/window.h"

/* Random loss rarely drops so many whole bursts in a row, and none of their probes. */
#define OFFLOAD_LOSSES		6
/* The time without offload doubles with each fallback, up to a week. */
#define OFFLOAD_PAUSE_MINUTES	10U
#define OFFLOAD_BACKOFF_MAX	10U

/* Return a bitmap of the burst's last fragments: bit n stands for fragment @last - n. */
static u64 burst_tail(const struct raft_frag_burst *b, u32 last)
{
	u64 tail = 0;
	u32 i;

	for (i = 0; i < 64 && i <= last; i++)
		tail |= (b->want[(last - i) / 64] >> (last - i) % 64 & 1) << i;
	return tail;
}

/* The burst @b was sent merged, and ends with fragment @last.  Must a probe follow? */
bool raft_offload_wants_probe(struct raft_link *link, struct raft_net_peer *peer,
			      const struct raft_frag_burst *b, u32 last)
{
	u64 patience = (u64)raft_settings_heartbeat(link->settings) * NSEC_PER_MSEC;
	const struct raft_window *w = raft_window_to(link->core, peer->id);
	struct raft_offload *o = &peer->offload;
	u64 now = ktime_get_ns();

	if (!w)
		return false;
	if (o->acks != w->acks || !o->probe_at) {
		o->acks = w->acks;
		/* The peer sends no ASK for a short message that arrives complete. */
		if (o->tail)
			o->losses = 0;
		o->tail = 0;
		o->probe_at = o->losses ? now : now + patience;
	}
	if (now < o->probe_at)
		return false;
	o->probe_at = now + max(patience, raft_rtt_timeout(&w->path));
	o->id = b->id;
	o->total = b->total;
	o->round = b->round;
	o->last = last;
	o->tail = burst_tail(b, last);
	return true;
}

static void offload_pause(struct raft_link *link, struct raft_net_peer *peer, u64 now)
{
	struct raft_offload *o = &peer->offload;
	u32 minutes = OFFLOAD_PAUSE_MINUTES << o->backoff;

	o->backoff = min(o->backoff + 1, OFFLOAD_BACKOFF_MAX);
	o->losses = 0;
	o->paused_until = now + (u64)minutes * 60 * NSEC_PER_SEC;
	raft_printk(link->printk, LOGLEVEL_WARNING,
		    "%s: merged packets do not reach node %u, so it gets single datagrams for %u minutes. Check for a firewall rule on the packet length, or a faulty UDP offload\n",
		    link->name, peer->id, minutes);
}

/* Judge the last probed burst, if @ask reports on it. */
void raft_offload_asked(struct raft_link *link, struct raft_net_peer *peer,
			const struct raft_frag *ask, u64 now)
{
	struct raft_offload *o = &peer->offload;
	u32 i, arrived = 0;

	if (!o->tail || ask->id != o->id || ask->total != o->total || ask->round < o->round)
		return;
	for (o->tail &= ~1ULL; o->tail; o->tail &= o->tail - 1) {
		i = o->last - __ffs64(o->tail);
		arrived += raft_ask_word(ask, i / 64) >> i % 64 & 1;
	}
	if (arrived)
		o->losses = 0;
	else if (++o->losses < OFFLOAD_LOSSES)
		o->probe_at = now;
	else
		offload_pause(link, peer, now);
}
