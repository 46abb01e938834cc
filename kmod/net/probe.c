// SPDX-License-Identifier: GPL-2.0
/*
 * probe.c - testing whether a member answers at an address.
 *
 * A probe is a JOIN without a ticket, which every version answers and none acts on.  It carries
 * the address that it was sent to, so the receiver learns that it is reachable there.  The answer
 * returns to the probe's source address, and repeats the probe's sequence number.
 *
 * Context: the owner thread.
 */
#include <linux/string.h>

#include "lib/address.h"
#include "internal.h"

/* Send a probe to the encoded address @addr.  @seq has RAFT_PROBE_MARK. */
noinline_for_stack void raft_probe_send(struct raft_link *link, const u8 *addr, u64 seq,
					bool by_route)
{
	const struct raft_entry e = { .type = RAFT_ENTRY_CHANGE, .len = RAFT_CONFIG_BYTES };
	struct raft_msg m = { .type = RAFT_MSG_JOIN, .seq = seq, .n_entries = 1 };
	struct raft_change *c = &link->ep->rx.change;	/* unused between messages */
	struct raft_ioc_member to = { .id = link->node_id };
	struct sockaddr_storage sa;
	u8 bytes[RAFT_CONFIG_BYTES];

	/* If two nodes have swapped addresses, @addr may be this node's own. */
	raft_address_encode(bytes, link->listen);
	if (raft_address_equal(bytes, addr) || raft_address_decode(&to, addr))
		return;
	*c = (struct raft_change) { .n = 1, .item[0].op = RAFT_OP_JOIN };
	c->item[0].m.id = link->node_id;
	memcpy(c->item[0].m.addr, addr, RAFT_ADDR_BYTES);
	raft_change_encode(c, bytes);
	raft_net_send_to(link, &m, &e, bytes, raft_source(by_route), &sa,
			 raft_address_sockaddr(&sa, &to));
}

/*
 * Return the sequence number of the probe that @f answers, or 0.  Such an answer may come from a
 * clone.  If it were handled as an ordinary message, it would lock out the original (clone.c).
 */
u64 raft_probe_answered(const struct raft_frag *f)
{
	__le64 seq;

	if (f->ask || f->offset || f->len < sizeof(struct raft_wire_header) ||
	    f->data[offsetof(struct raft_wire_header, type)] != RAFT_MSG_JOIN_RESP)
		return 0;
	memcpy(&seq, f->data + offsetof(struct raft_wire_header, ack_seq), sizeof(seq));
	return le64_to_cpu(seq) & RAFT_PROBE_MARK ? le64_to_cpu(seq) : 0;
}
