// SPDX-License-Identifier: GPL-2.0
/*
 * netlink.c - the keeper's rtnetlink requests.  Errors are negative errnos.
 *
 * A keeper adds an address as deprecated and with a short lifetime.  That distinguishes it from the
 * machine's own addresses, and keeps IPv6 from choosing it as a source.
 */
#include "node.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>
#include <net/if_arp.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "retry.h"

#define DUMP_TRIES	10
#define LIFETIME_S	60
/* A high metric, so that the machine's own routes to the network stay separate and preferred. */
#define ROUTE_METRIC	65535

struct request {
	struct nlmsghdr head;
	union {
		struct ifaddrmsg addr;
		struct rtmsg route;
		struct ifinfomsg link;
	};
	char attributes[128];
};

typedef void (*reply_fn)(const struct nlmsghdr *h, void *arg);

struct address_query {
	const struct lead_address *address;
	unsigned int ifindex;
	struct lead_survey *survey;
};

struct link_query {
	lead_link_fn fn;
	void *arg;
};

static struct nlmsghdr buf[32768 / sizeof(struct nlmsghdr)];

static void attribute_add(struct request *r, unsigned short type, const void *data, size_t len)
{
	struct rtattr head = { .rta_len = RTA_LENGTH(len), .rta_type = type };
	char *end = (char *)r + r->head.nlmsg_len;

	memcpy(end, &head, sizeof(head));
	memcpy(end + sizeof(head), data, len);
	r->head.nlmsg_len += RTA_SPACE(len);
}

static uint32_t network_of(const void *ipv4, unsigned int prefix)
{
	uint32_t addr;

	memcpy(&addr, ipv4, sizeof(addr));
	return addr & htonl((uint32_t)(~0ULL << (32 - prefix)));
}

/* Compare one address from an RTM_GETADDR dump with the floating IP, and update the survey. */
static void survey_add(const struct nlmsghdr *h, void *arg)
{
	const struct address_query *query = arg;
	const struct lead_address *a = query->address;
	struct lead_survey *survey = query->survey;
	const struct ifaddrmsg *ifa = NLMSG_DATA(h);
	bool here = ifa->ifa_index == query->ifindex, kept = false, contains;
	const struct ifa_cacheinfo *life;
	const struct rtattr *attr;
	const void *local = NULL;
	int len = IFA_PAYLOAD(h);

	for (attr = IFA_RTA(ifa); RTA_OK(attr, len); attr = RTA_NEXT(attr, len)) {
		if (attr->rta_type == IFA_LOCAL || (attr->rta_type == IFA_ADDRESS && !local))
			local = RTA_DATA(attr);
		if (attr->rta_type == IFA_CACHEINFO) {
			life = RTA_DATA(attr);
			kept = ifa->ifa_flags & IFA_F_DEPRECATED && life->ifa_valid <= LIFETIME_S;
		}
	}
	if (!local || ifa->ifa_family != a->family)
		return;
	if (!memcmp(local, a->addr, lead_address_size(a))) {
		if (here && kept) {
			survey->prefix = ifa->ifa_prefixlen;
			survey->ahead = !survey->has_own;
		}
		survey->foreign |= !kept && (here || ifa->ifa_scope != RT_SCOPE_LINK);
		return;
	}
	contains = !kept && lead_address_matches(a, local, ifa->ifa_prefixlen);
	survey->in_network |= contains && here;
	if (contains && !here && ifa->ifa_scope == RT_SCOPE_UNIVERSE)
		survey->elsewhere = ifa->ifa_index;
	if (a->family == AF_INET && here && !kept) {
		survey->has_own |= ifa->ifa_scope == RT_SCOPE_UNIVERSE &&
				   !(ifa->ifa_flags & IFA_F_SECONDARY);
		survey->routed |= contains && ifa->ifa_prefixlen <= a->prefix;
	}
}

/* Read up to the acknowledgment or the end of a dump.  -EAGAIN means an inconsistent dump. */
static int replies_read(int fd, reply_fn fn, void *arg)
{
	const struct nlmsghdr *h;
	ssize_t n;

	while ((n = RETRY_EINTR(recv(fd, buf, sizeof(buf), 0))) >= 0) {
		for (h = buf; NLMSG_OK(h, n); h = NLMSG_NEXT(h, n)) {
			if (h->nlmsg_flags & NLM_F_DUMP_INTR)
				return -EAGAIN;
			if (h->nlmsg_type == NLMSG_ERROR || h->nlmsg_type == NLMSG_DONE)
				return *(const int *)NLMSG_DATA(h);
			if (fn)
				fn(h, arg);
		}
	}
	return -errno;
}

static int request_send(struct request *r, reply_fn fn, void *arg)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	int ret;

	if (fd < 0)
		return -errno;
	r->head.nlmsg_flags |= NLM_F_REQUEST | NLM_F_ACK;
	ret = send(fd, r, r->head.nlmsg_len, 0) < 0 ? -errno : replies_read(fd, fn, arg);
	close(fd);
	return ret;
}

static struct request address_request(const struct lead_address *a, int type, uint8_t prefix)
{
	struct request r = {
		.head = { .nlmsg_len = NLMSG_LENGTH(sizeof(r.addr)), .nlmsg_type = type },
		.addr = {
			.ifa_family = a->family,
			.ifa_prefixlen = prefix,
			.ifa_index = if_nametoindex(a->interface),
		},
	};

	if (type != RTM_GETADDR) {
		attribute_add(&r, IFA_LOCAL, a->addr, lead_address_size(a));
		attribute_add(&r, IFA_ADDRESS, a->addr, lead_address_size(a));
	}
	return r;
}

/*
 * Add the floating address, or renew its lifetime.  Fail if the interface's index has changed,
 * because the kernel's gate deletes the address only from the original interface.  If @route is
 * set, an IPv6 address also gets a route to its subnet.
 */
int lead_netlink_add(const struct lead_address *a, uint8_t prefix, bool route)
{
	struct request r = address_request(a, RTM_NEWADDR, prefix);
	struct ifa_cacheinfo life = { .ifa_valid = LIFETIME_S };
	uint32_t metric = ROUTE_METRIC, flags = IFA_F_NODAD | (route ? 0 : IFA_F_NOPREFIXROUTE);

	if (r.addr.ifa_index != a->ifindex)
		return -ENODEV;
	r.head.nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
	attribute_add(&r, IFA_CACHEINFO, &life, sizeof(life));
	if (a->family == AF_INET6) {
		attribute_add(&r, IFA_FLAGS, &flags, sizeof(flags));
		attribute_add(&r, IFA_RT_PRIORITY, &metric, sizeof(metric));
	}
	return request_send(&r, NULL, NULL);
}

int lead_netlink_delete(const struct lead_address *a, uint8_t prefix)
{
	struct request r = address_request(a, RTM_DELADDR, prefix);
	int ret = request_send(&r, NULL, NULL);

	return ret == -EADDRNOTAVAIL || ret == -ENODEV ? 0 : ret;
}

/* Add or delete the route to an IPv4 address's network.  The kernel deletes it with the address. */
int lead_netlink_route(const struct lead_address *a, bool add)
{
	uint32_t network = network_of(a->addr, a->prefix), metric = ROUTE_METRIC;
	struct request r = {
		.head = {
			.nlmsg_len = NLMSG_LENGTH(sizeof(r.route)),
			.nlmsg_type = add ? RTM_NEWROUTE : RTM_DELROUTE,
			.nlmsg_flags = add ? NLM_F_CREATE | NLM_F_APPEND : 0,
		},
		.route = {
			.rtm_family = AF_INET,
			.rtm_dst_len = a->prefix,
			.rtm_table = RT_TABLE_MAIN,
			.rtm_protocol = RTPROT_KERNEL,
			.rtm_scope = RT_SCOPE_LINK,
			.rtm_type = RTN_UNICAST,
		},
	};
	int ret;

	if (a->link.table)
		attribute_add(&r, RTA_TABLE, &a->link.table, sizeof(a->link.table));
	attribute_add(&r, RTA_DST, &network, sizeof(network));
	attribute_add(&r, RTA_PREFSRC, a->addr, lead_address_size(a));
	attribute_add(&r, RTA_OIF, &a->ifindex, sizeof(a->ifindex));
	attribute_add(&r, RTA_PRIORITY, &metric, sizeof(metric));
	ret = request_send(&r, NULL, NULL);
	return ret == -EEXIST || ret == -ESRCH || ret == -ENETDOWN ? 0 : ret;
}

int lead_netlink_survey(const struct lead_address *a, struct lead_survey *survey)
{
	struct request r = address_request(a, RTM_GETADDR, 0);
	struct address_query query = { a, r.addr.ifa_index, survey };
	int ret, tries = DUMP_TRIES;

	r.head.nlmsg_flags = NLM_F_DUMP;
	do {
		memset(survey, 0, sizeof(*survey));
		ret = request_send(&r, survey_add, &query);
	} while (ret == -EAGAIN && --tries);
	return ret;
}

static const struct rtattr *attribute_find(const struct rtattr *attr, int len, int type)
{
	for (; RTA_OK(attr, len); attr = RTA_NEXT(attr, len))
		if ((attr->rta_type & NLA_TYPE_MASK) == type)
			return attr;
	return NULL;
}

static void route_parse(const struct nlmsghdr *h, void *prefix)
{
	const struct rtmsg *rtm = NLMSG_DATA(h);
	const struct rtattr *metric = attribute_find(RTM_RTA(rtm), RTM_PAYLOAD(h), RTA_PRIORITY);

	if (!metric || *(const uint32_t *)RTA_DATA(metric) < ROUTE_METRIC)
		*(uint8_t *)prefix = rtm->rtm_dst_len;
}

/* Does the machine have a route to @host that wins against the route to the network of @a? */
bool lead_netlink_has_better_route(const struct lead_address *a, const uint8_t *host)
{
	struct request r = {
		.head = { .nlmsg_len = NLMSG_LENGTH(sizeof(r.route)), .nlmsg_type = RTM_GETROUTE },
		.route = { .rtm_family = a->family, .rtm_flags = RTM_F_FIB_MATCH },
	};
	uint8_t prefix = 0;

	attribute_add(&r, RTA_DST, host, lead_address_size(a));
	request_send(&r, route_parse, &prefix);
	return prefix >= a->prefix;
}

static const struct rtattr *nested(const struct rtattr *outer, int type)
{
	return outer ? attribute_find(RTA_DATA(outer), RTA_PAYLOAD(outer), type) : NULL;
}

static void attribute_copy(void *to, size_t size, const struct rtattr *attr)
{
	if (attr)
		memcpy(to, RTA_DATA(attr), MIN(size, RTA_PAYLOAD(attr)));
}

/* Read IFLA_LINKINFO: the interface's kind, and its place in a bridge or a VRF. */
static void link_info_parse(struct lead_link *link, const struct rtattr *info)
{
	const struct rtattr *port = nested(info, IFLA_INFO_SLAVE_DATA), *table = NULL;
	uint8_t state = BR_STATE_FORWARDING;
	char master[sizeof(link->kind)] = "";

	attribute_copy(link->kind, sizeof(link->kind) - 1, nested(info, IFLA_INFO_KIND));
	attribute_copy(master, sizeof(master) - 1, nested(info, IFLA_INFO_SLAVE_KIND));
	if (!strcmp(master, "bridge"))
		attribute_copy(&state, sizeof(state), nested(port, IFLA_BRPORT_STATE));
	else if (!strcmp(master, "vrf"))
		table = nested(port, IFLA_VRF_PORT_TABLE);
	else if (!strcmp(link->kind, "vrf"))
		table = nested(nested(info, IFLA_INFO_DATA), IFLA_VRF_TABLE);
	attribute_copy(&link->table, sizeof(link->table), table);
	link->blocked = state != BR_STATE_FORWARDING;
}

static void link_parse(const struct nlmsghdr *h, void *arg)
{
	const struct ifinfomsg *ifi = NLMSG_DATA(h);
	const struct rtattr *all = IFLA_RTA(ifi);
	const struct link_query *query = arg;
	struct lead_link link = {
		.ifindex = ifi->ifi_index,
		.ethernet = ifi->ifi_type == ARPHRD_ETHER,
		.resolves = ifi->ifi_type == ARPHRD_ETHER && !(ifi->ifi_flags & IFF_NOARP),
		.running = ifi->ifi_flags & IFF_RUNNING,
	};
	int n = IFLA_PAYLOAD(h);

	link_info_parse(&link, attribute_find(all, n, IFLA_LINKINFO));
	attribute_copy(link.name, sizeof(link.name) - 1, attribute_find(all, n, IFLA_IFNAME));
	attribute_copy(link.mac, sizeof(link.mac), attribute_find(all, n, IFLA_ADDRESS));
	if (strcmp(link.kind, "veth") && !attribute_find(all, n, IFLA_LINK_NETNSID))
		attribute_copy(&link.lower, sizeof(link.lower), attribute_find(all, n, IFLA_LINK));
	query->fn(&link, query->arg);
}

static struct request link_request(unsigned int ifindex)
{
	struct request r = {
		.head = { .nlmsg_len = NLMSG_LENGTH(sizeof(r.link)), .nlmsg_type = RTM_GETLINK },
		.link.ifi_index = ifindex,
	};

	return r;
}

static void link_store(const struct lead_link *link, void *to)
{
	memcpy(to, link, sizeof(*link));
}

/* After an error, @link is all zero. */
int lead_netlink_link(unsigned int ifindex, struct lead_link *link)
{
	struct link_query query = { link_store, link };
	struct request r = link_request(ifindex);

	memset(link, 0, sizeof(*link));
	return request_send(&r, link_parse, &query);
}

/* Call @fn at least once per port of @bridge (0: per link).  @fn must not send netlink requests. */
int lead_netlink_links(unsigned int bridge, lead_link_fn fn, void *arg)
{
	struct link_query query = { fn, arg };
	struct request r = link_request(0);
	int ret, tries = DUMP_TRIES;

	r.head.nlmsg_flags = NLM_F_DUMP;
	attribute_add(&r, IFLA_MASTER, &bridge, sizeof(bridge));
	do
		ret = request_send(&r, link_parse, &query);
	while (ret == -EAGAIN && --tries);
	return ret;
}

/* Returns a non-blocking socket that gets a message for each change of a link or an address. */
int lead_netlink_subscribe(void)
{
	struct sockaddr_nl groups = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
	};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

	return fd < 0 || bind(fd, (void *)&groups, sizeof(groups)) ? -errno : fd;
}

/*
 * Read the pending events of lead_netlink_subscribe(), and call @fn for each state that a link has
 * been in.  Returns true if there was any event.
 */
bool lead_netlink_events(int fd, lead_link_fn fn, void *arg)
{
	struct link_query query = { fn, arg };
	const struct nlmsghdr *h;
	bool any = false;
	ssize_t n;

	while ((n = recv(fd, buf, sizeof(buf), 0)) >= 0 || errno == ENOBUFS) {
		any = true;
		for (h = buf; n > 0 && NLMSG_OK(h, n); h = NLMSG_NEXT(h, n))
			if (h->nlmsg_type == RTM_NEWLINK)
				link_parse(h, &query);
	}
	return any;
}
