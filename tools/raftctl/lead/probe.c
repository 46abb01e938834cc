// SPDX-License-Identifier: GPL-2.0
/*
 * probe.c - finds the other machines that answer for the addresses of the service.
 *
 * No probe has a floating address as its source, so no probe attracts traffic.  IPv4 uses the ARP
 * probe of RFC 5227.  IPv6 solicits from a link-local address: the answer to an unspecified source
 * would go to all nodes, and redirect the clients.
 *
 * A cloud's gateway answers for every address.  So after an answer, a second step asks for two more
 * addresses of the same network, the decoys.  A machine that answers for both is a gateway.
 */
#include "keeper.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>

#define DECOYS		2
/* The distance between decoy addresses.  It is odd, so its multiples reach every host number. */
#define DECOY_STRIDE	85
/* The most packets to read in one step, so that a flood cannot hold up the keeper. */
#define PACKETS_MAX	1024

struct solicitation {
	struct ip6_hdr ip6;
	struct nd_neighbor_solicit ns;
	struct nd_opt_hdr option;
	uint8_t mac[ETH_ALEN];
};

union answer {
	struct ether_arp arp;
	struct {
		struct ip6_hdr ip6;
		struct nd_neighbor_advert na;
	};
};

/* The sockets for IPv4 and IPv6.  Closing one takes an RCU grace period, so they stay open. */
static int sockets[2] = { -1, -1 };

static uint16_t protocol_of(int family)
{
	return htons(family == AF_INET ? ETH_P_ARP : ETH_P_IPV6);
}

/* The socket receives only ARP replies, or only neighbour advertisements. */
static int socket_for(int family)
{
	bool v6 = family == AF_INET6;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 6),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, v6 ? IPPROTO_ICMPV6 : 0, 0, 3),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, v6 ? sizeof(struct ip6_hdr) : 7),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, v6 ? ND_NEIGHBOR_ADVERT : ARPOP_REPLY, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, sizeof(union answer)),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog filter = { sizeof(code) / sizeof(*code), code };

	if (sockets[v6] < 0) {
		sockets[v6] = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
				     protocol_of(family));
		setsockopt(sockets[v6], SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
	}
	return sockets[v6];
}

static void packet_send(int family, const struct lead_link *link, const uint8_t mac[ETH_ALEN],
			const void *packet, size_t len)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET,
		.sll_protocol = protocol_of(family),
		.sll_ifindex = link->ifindex,
		.sll_halen = ETH_ALEN,
	};

	memcpy(to.sll_addr, mac, ETH_ALEN);
	sendto(socket_for(family), packet, len, 0, (void *)&to, sizeof(to));
}

static void arp_ask(const struct lead_link *link, const uint8_t *addr)
{
	static const uint8_t all[ETH_ALEN] = { 0xff, 0xff, 0xff, 0xff, 0xff, 0xff };
	struct ether_arp arp = {
		.arp_hrd = htons(ARPHRD_ETHER),
		.arp_pro = htons(ETH_P_IP),
		.arp_hln = ETH_ALEN,
		.arp_pln = 4,
		.arp_op = htons(ARPOP_REQUEST),
	};

	memcpy(arp.arp_sha, link->mac, ETH_ALEN);
	memcpy(arp.arp_tpa, addr, 4);
	packet_send(AF_INET, link, all, &arp, sizeof(arp));
}

/*
 * The ICMPv6 checksum also covers the source and destination addresses, which directly precede the
 * ICMPv6 message in @s.
 */
static uint16_t icmp6_checksum(const struct solicitation *s)
{
	const uint8_t *b = (const uint8_t *)s + offsetof(struct ip6_hdr, ip6_src);
	uint32_t sum = IPPROTO_ICMPV6 + ntohs(s->ip6.ip6_plen);

	for (; b < (const uint8_t *)(s + 1); b += 2)
		sum += b[0] << 8 | b[1];
	return htons(~(sum % 0xffff));
}

static void neighbor_ask(const struct lead_link *link, const uint8_t *addr)
{
	const uint8_t *m = link->mac, group[] = { 0x33, 0x33, 0xff, addr[13], addr[14], addr[15] };
	struct solicitation s = {
		.ip6.ip6_src.s6_addr = { 0xfe, 0x80, [8] = m[0] ^ 2, m[1], m[2], 0xff, 0xfe,
					 m[3], m[4], m[5] },
		.ip6.ip6_dst.s6_addr = { 0xff, 2, [11] = 1, 0xff, addr[13], addr[14], addr[15] },
		.ns.nd_ns_type = ND_NEIGHBOR_SOLICIT,
		.option = { .nd_opt_type = ND_OPT_SOURCE_LINKADDR, .nd_opt_len = 1 },
	};

	s.ip6.ip6_vfc = 6 << 4;
	s.ip6.ip6_plen = htons(sizeof(s) - sizeof(s.ip6));
	s.ip6.ip6_nxt = IPPROTO_ICMPV6;
	s.ip6.ip6_hlim = 255;
	memcpy(&s.ns.nd_ns_target, addr, 16);
	memcpy(s.mac, m, ETH_ALEN);
	s.ns.nd_ns_cksum = icmp6_checksum(&s);
	packet_send(AF_INET6, link, group, &s, sizeof(s));
}

static void ask(const struct lead_address *a, const struct lead_link *link, const uint8_t *addr)
{
	if (a->family == AF_INET)
		arp_ask(link, addr);
	else
		neighbor_ask(link, addr);
}

static bool is_floating(const struct lead_node *node, const uint8_t addr[16])
{
	const struct lead_address *a;

	lead_for_each_address(node, a)
		if (!memcmp(a->addr, addr, sizeof(a->addr)))
			return true;
	return false;
}

/*
 * Compute decoy number @n, an address that is probed to recognize gateways.  It differs from @a
 * only in the last byte, and lies in the same subnet unless that has fewer than 8 addresses.
 */
static void decoy_of(const struct lead_node *node, const struct lead_address *a, int n,
		     uint8_t decoy[16])
{
	unsigned int last = lead_address_size(a) - 1, bits = 8 * (last + 1) - a->prefix;
	unsigned int i, host, mask = bits < 3 || bits > 8 ? 0xff : (1 << bits) - 1;

	memcpy(decoy, a->addr, 16);
	for (i = 1; i <= mask && n >= 0; i++) {
		host = (a->addr[last] + i * DECOY_STRIDE) & mask;
		decoy[last] = (a->addr[last] & ~mask) | host;
		n -= host && host != mask && !is_floating(node, decoy);
	}
}

/*
 * Record that @mac has answered for @addr.  Only a reply for the floating address itself, in the
 * probe's first step, adds a machine to the list.
 */
static void answer_note(const struct lead_node *node, struct lead_probe *p, unsigned int i,
			const uint8_t *mac, const void *addr)
{
	const struct lead_address *a = &node->addresses[i];
	struct lead_answers *found = &p->answers[i];
	unsigned int k = 0;
	uint8_t decoy[16];
	int n;

	while (k < found->n && memcmp(found->mac[k], mac, ETH_ALEN))
		k++;
	if (p->step == 1 && k == found->n && k < LEAD_ANSWERS_MAX &&
	    !memcmp(addr, a->addr, lead_address_size(a)))
		memcpy(found->mac[found->n++], mac, ETH_ALEN);
	for (n = 0; k < found->n && n < DECOYS; n++) {
		decoy_of(node, a, n, decoy);
		if (!memcmp(addr, decoy, lead_address_size(a)))
			found->decoys[k] |= 1 << n;
	}
}

static void answers_read(const struct lead_node *node, struct lead_probe *p, int family)
{
	bool v6 = family == AF_INET6;
	ssize_t n, least = v6 ? sizeof(union answer) : sizeof(struct ether_arp);
	unsigned int i, left = PACKETS_MAX;
	struct sockaddr_ll from;
	socklen_t len = sizeof(from);
	union answer packet;
	const void *addr = v6 ? packet.na.nd_na_target.s6_addr : packet.arp.arp_spa;

	while (left-- &&
	       (n = recvfrom(sockets[v6], &packet, sizeof(packet), 0, (void *)&from, &len)) >= 0)
		for (i = 0; n >= least && i < node->n_addresses; i++)
			if (node->addresses[i].family == family &&
			    (unsigned int)from.sll_ifindex == p->answers[i].link.ifindex)
				answer_note(node, p, i, from.sll_addr, addr);
}

static void answer_drop(struct lead_answers *found, unsigned int k)
{
	found->n--;
	memmove(found->mac[k], found->mac[found->n], ETH_ALEN);
	found->decoys[k] = found->decoys[found->n];
}

/* Linux answers ARP on every interface, so this machine may have answered its own probe. */
static void drop_own(const struct lead_link *link, void *arg)
{
	struct lead_answers *found = arg;
	unsigned int k = found->n;

	while (k--)
		if (!memcmp(found->mac[k], link->mac, ETH_ALEN))
			answer_drop(found, k);
}

static void drop_gateways(struct lead_answers *found)
{
	unsigned int k = found->n;

	while (k--) {
		if (found->decoys[k] == (1 << DECOYS) - 1) {
			answer_drop(found, k);
			found->gateway = true;
		}
	}
}

static void ask_addresses(const struct lead_node *node, struct lead_probe *p)
{
	const struct lead_address *a;
	struct lead_answers *found;

	memset(p->answers, 0, sizeof(p->answers));
	lead_for_each_address(node, a) {
		found = &p->answers[a - node->addresses];
		lead_netlink_link(if_nametoindex(a->interface), &found->link);
		found->asked = found->link.resolves && found->link.running &&
			       socket_for(a->family) >= 0;
		if (found->asked)
			ask(a, &found->link, a->addr);
	}
}

/* Returns false if no other machine has answered. */
static bool ask_decoys(const struct lead_node *node, struct lead_probe *p)
{
	const struct lead_address *a;
	struct lead_answers *found;
	bool asked = false;
	uint8_t decoy[16];
	int n;

	lead_for_each_address(node, a) {
		found = &p->answers[a - node->addresses];
		if (found->n)
			lead_netlink_links(0, drop_own, found);
		for (n = 0; found->n && n < DECOYS; n++) {
			decoy_of(node, a, n, decoy);
			ask(a, &found->link, decoy);
			asked = true;
		}
	}
	return asked;
}

/*
 * Take the next step of a probe, without blocking.  Returns true if @p->answers is complete.
 * Otherwise call again after LEAD_PROBE_STEP_MS.
 */
bool lead_probe_step(const struct lead_node *node, struct lead_probe *p)
{
	unsigned int i;

	answers_read(node, p, AF_INET);
	answers_read(node, p, AF_INET6);
	if (++p->step == 1) {
		ask_addresses(node, p);
		return false;
	}
	if (p->step == 2 && ask_decoys(node, p))
		return false;
	for (i = 0; i < node->n_addresses; i++)
		drop_gateways(&p->answers[i]);
	p->step = 0;
	return true;
}
