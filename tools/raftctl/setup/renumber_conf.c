// SPDX-License-Identifier: GPL-2.0
/*
 * renumber_conf.c - the configuration file with the new addresses.
 */
#include "renumber.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * If the file has no Node setting, derive the node id from the [Peer] that has an address of this
 * machine. Apply the new addresses first, because the machine has already moved.
 */
int renumber_conf_node(struct renumber *r)
{
	struct raft_conf moved = r->conf;
	char address[RAFT_ADDR_STRLEN];

	if (r->conf.node)
		return CTL_OK;
	for (struct move *m = r->moves; m < r->moves + r->n; m++) {
		if (renumber_resolve(m, SETUP_PORT))
			return CTL_USAGE;
		ctl_address_text(&m->to, address);
		for (unsigned int i = 0; i < moved.n_peers; i++)
			if (moved.peers[i].id == m->to.id)
				raft_addr_parse(address, &moved.peers[i].addr);
	}
	if (moved.n_peers && raft_conf_here(&moved, 0) == moved.n_peers) {
		ctl_warn("%s: no node would have an address of this machine: compare the list with ip address",
			 moved.name);
		return CTL_USAGE;
	}
	if (raft_conf_node(&moved, stderr))
		return CTL_USAGE;
	r->conf.node = moved.node;
	return CTL_OK;
}

/*
 * Return an edited copy of @text, and free @text. A NULL @text, from an earlier allocation failure,
 * is passed through. @peer is NULL to set Listen.
 */
static char *address_set(char *text, const struct raft_conf_peer *peer,
			 const struct raft_ioc_member *m)
{
	char address[RAFT_ADDR_STRLEN], *edited;

	if (!text)
		return NULL;
	edited = raft_conf_edit(text, peer, peer ? "Address" : "Listen",
				ctl_address_text(m, address));
	free(text);
	return edited;
}

/* Would @peer's old address collide with the new address of a node that has answered? */
static bool is_in_the_way(const struct renumber *r, const struct raft_conf_peer *peer)
{
	struct raft_ioc_member old = { };

	raft_addr_resolve(&peer->addr, &old);
	for (const struct move *m = r->moves; m < r->moves + r->n; m++) {
		old.port = m->to.port;
		if (m->answers && m->to.id != peer->id && ctl_same_address(&old, &m->to))
			return true;
	}
	return false;
}

/*
 * Build the new @text, which the caller always frees, and parse it into @conf.
 *
 * Until the log has a member list, a node uses the [Peer] addresses without checking them. So
 * update a [Peer] only if that node has answered at its new address. But if one node takes over
 * another's old address, update all sections, to avoid a duplicate address.
 */
int renumber_conf_edit(const struct renumber *r, struct raft_conf *conf, char **text)
{
	const struct raft_conf_peer *peer, *end = r->conf.peers + r->conf.n_peers;
	const struct move *m = renumber_move(r, r->conf.node);
	bool all = false;

	*text = strdup(r->text);
	if (m && r->conf.listen_line)
		*text = address_set(*text, NULL, &m->to);
	for (peer = r->conf.peers; peer < end; peer++)
		all |= is_in_the_way(r, peer);
	for (peer = r->conf.peers; peer < end; peer++) {
		struct raft_ioc_member new = renumber_address(r, peer->id);

		m = renumber_move(r, peer->id);
		if ((m && m->answers) || (all && new.family && peer->id != r->conf.node))
			*text = address_set(*text, peer, &new);
	}
	if (!*text)
		return setup_error(r->path, ENOMEM);
	raft_conf_init(conf, r->conf.name);
	if (!raft_conf_parse(conf, r->path, *text, strlen(*text), r->conf.node, stderr))
		return CTL_OK;
	ctl_warn("%s: a former member's [Peer] has one of the new addresses: replace the list by Node and Listen",
		 r->path);
	return CTL_USAGE;
}
