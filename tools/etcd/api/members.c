// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * members.c - the member list.
 *
 * Clients take their endpoints from this list, as "etcdctl --cluster" does.  But by default a
 * daemon advertises the addresses that it listens at, and a wildcard or loopback address leads each
 * client to its own machine.  So the list has no URL that may lead to another member.
 */
#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>

#include "api.h"

enum reach { REACH_GLOBAL, REACH_LOOPBACK, REACH_WILDCARD };

/**
 * struct url - a client URL of a member
 * @home: the host of that member's Raft address
 * @host: with brackets around an IPv6 address, as is @home
 */
struct url {
	struct member *member;
	struct bytes text;
	const char *home, *host;
	int port;
};

/* Returns the host of "HOST:PORT", and sets @port, to 0 if there is none. */
static char *host_split(struct arena *a, const char *address, int *port)
{
	char *host = arena_print(a, "%.*s", (int)strcspn(address, "/"), address);
	char *colon = strrchr(host, ':');

	*port = 0;
	if (colon && !strchr(colon, ']')) {
		*port = atoi(colon + 1);
		*colon = '\0';
	}
	return host;
}

static enum reach reach_of(const char *host)
{
	const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_V4MAPPED,
					.ai_family = AF_INET6 };
	char bare[INET6_ADDRSTRLEN];
	struct addrinfo *found;
	struct in6_addr ip;
	bool is_v4;

	if (!strcasecmp(host, "localhost"))
		return REACH_LOOPBACK;
	host += *host == '[';
	snprintf(bare, sizeof(bare), "%.*s", (int)strcspn(host, "]"), host);
	if (getaddrinfo(bare, NULL, &hints, &found))
		return REACH_GLOBAL;
	ip = ((struct sockaddr_in6 *)found->ai_addr)->sin6_addr;
	freeaddrinfo(found);
	is_v4 = IN6_IS_ADDR_V4MAPPED(&ip);
	if (is_v4 ? ip.s6_addr[12] == IN_LOOPBACKNET : IN6_IS_ADDR_LOOPBACK(&ip))
		return REACH_LOOPBACK;
	if (is_v4 ? !ip.s6_addr32[3] : IN6_IS_ADDR_UNSPECIFIED(&ip))
		return REACH_WILDCARD;
	return REACH_GLOBAL;
}

/*
 * Whether @u is a wildcard URL that clients can reach at the host of the member's Raft address.
 * That fails for 0.0.0.0 with an IPv6 host. It also fails for a link-local host, whose zone
 * ("%eth0") is valid only on this machine.
 */
static bool listens_at_home(const struct url *u)
{
	return reach_of(u->host) == REACH_WILDCARD && (*u->host == '[' || *u->home != '[') &&
	       !strchr(u->home, '%');
}

/* A wildcard address is replaced by the host of the member's Raft address, if that is possible. */
static struct url *url_new(struct arena *a, struct member *m, const char *home, struct bytes text)
{
	const char *whole = arena_print(a, "%.*s", (int)text.len, text.data);
	const char *address = strstr(whole, "://") ? strstr(whole, "://") + 3 : whole;
	struct url *u = arena_get(a, sizeof(*u));

	*u = (struct url){ m, text, home };
	u->host = host_split(a, address, &u->port);
	if (listens_at_home(u)) {
		u->text = bytes_of(arena_print(a, "%.*s%s%s", (int)(address - whole), whole, home,
					       address + strlen(u->host)));
		u->host = home;
	}
	return u;
}

static bool is_at_home(const struct url *u)
{
	return !strcmp(u->host, u->home);
}

/*
 * Whether another member uses the port of @u. If none does, even a loopback URL of a remote member
 * may work, as it does with a container's published port.
 */
static bool port_is_shared(const struct url *u, const struct list *urls)
{
	for (size_t i = 0; i < urls->n; i++) {
		const struct url *other = urls->at[i];

		if (other->member != u->member && other->port == u->port)
			return true;
	}
	return u->member->id != etcd.self.id && listeners_have_port(u->port);
}

/*
 * Whether to list @u under another member instead. Several members may advertise the same URL, for
 * example after a configuration file was copied. Only one of them keeps it.
 */
static bool belongs_to_another(const struct url *u, const struct list *urls)
{
	for (size_t i = 0; i < urls->n; i++) {
		const struct url *other = urls->at[i];

		if (other->member == u->member || bytes_compare(other->text, u->text))
			continue;
		if (is_at_home(other) != is_at_home(u) ? is_at_home(other) :
							 other->member->id < u->member->id)
			return true;
	}
	return false;
}

/*
 * Whether @u may lead the client to the wrong member. @client is the host that the client connects
 * from. @own_home is the host of this node's Raft address.
 */
static bool may_mislead(const struct url *u, const struct list *urls, const char *client,
			const char *own_home)
{
	if (reach_of(u->host) == REACH_GLOBAL)
		return belongs_to_another(u, urls);
	if (reach_of(client) == REACH_LOOPBACK)
		client = own_home;
	if (!strcmp(client, u->home) || reach_of(u->home) == REACH_LOOPBACK)
		return false;
	return port_is_shared(u, urls);
}

static void members_respond(struct call *c, const struct outcome *o)
{
	struct header none = { .revision = NO_REVISION };
	struct member_answer answer = { .header = &none };
	const char *own_home = "", *client;
	struct arena *a = &c->memory;
	struct list urls = {};
	int port;

	replica_refresh_members();
	for (const struct raftko_member *p = etcd.members; p < etcd.members + etcd.n_members; p++) {
		const struct member *known = format_description(p->id);
		const char *home = host_split(a, p->address, &port);
		struct member *m = arena_get(a, sizeof(*m));

		m->id = p->id;
		m->is_learner = p->flags & RAFTKO_LEARNER;
		text_add(&m->peer_urls, a, arena_print(a, "udp://%s", p->address));
		list_add(&answer.members, a, m);
		/* Clients need this daemon's URLs even before they are in the log. */
		if (m->id == etcd.self.id) {
			known = &etcd.self;
			own_home = home;
		}
		if (!known || p->flags & RAFTKO_WITNESS)
			continue;
		m->name = known->name;
		for (size_t i = 0; i < known->client_urls.n; i++)
			list_add(&urls, a,
				 url_new(a, m, home, *(struct bytes *)known->client_urls.at[i]));
	}
	client = host_split(a, c->stream->client->peer, &port);
	for (size_t i = 0; i < urls.n; i++) {
		struct url *u = urls.at[i];

		if (!may_mislead(u, &urls, client, own_home))
			list_add(&u->member->client_urls, a, &u->text);
	}
	call_respond(c, (struct response){ &member_answer_message, &answer, o->failure });
}

/*
 * Skip the read barrier if this node cannot apply the log. The barrier would not complete, and
 * clients need the member list to find another node.
 */
void serve_members(struct call *c)
{
	const struct member_request *r = c->request;

	c->done = members_respond;
	if (r->linearizable && !serving_refusal(NEED_READS))
		call_read(c);
	else
		call_end(c, &(struct outcome){});
}
