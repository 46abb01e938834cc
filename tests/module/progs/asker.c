// SPDX-License-Identifier: GPL-2.0
/*
 * asker.c - a client that records which machines answer for the addresses of address.sh.
 *
 *	module-asker MILLISECONDS KIND...
 *
 * In each round it sends one request of each KIND, and prints "CLOCK KIND NODE" for each answer.
 * CLOCK is the start of the round in ms, and NODE is the last byte of the sender's MAC address.
 *
 *	ping	an ordinary echo request, which goes where the client's neighbour cache says
 *	echo	an echo request to all machines
 *	arp	an ARP probe, whose answers do not update the neighbour cache
 *	nd	a neighbour solicitation for the IPv6 address
 */
#include <arpa/inet.h>
#include <err.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CLIENT		"10.88.0.4"
#define SERVICE		"10.88.0.100"
#define SERVICE6	"fd88::100"

enum { ID_PING = 1, ID_ECHO };

union packet {
	struct ether_arp arp;
	struct {
		struct iphdr ip;
		struct icmphdr icmp;
	};
	struct {
		struct ip6_hdr ip6;
		struct nd_neighbor_advert na;
	};
};

static struct sockaddr_ll link_addr = { .sll_family = AF_PACKET };
static int link_fd, icmp_fd, icmp6_fd;
static uint16_t sequence;

static uint16_t checksum(const void *data, size_t len)
{
	const uint8_t *b = data;
	uint32_t sum = 0;

	for (; len; len -= 2, b += 2)
		sum += b[0] << 8 | b[1];
	return htons(~(sum % 0xffff));
}

static void broadcast(uint16_t protocol, const void *data, size_t len)
{
	struct sockaddr_ll to = link_addr;

	to.sll_protocol = htons(protocol);
	memset(to.sll_addr, 0xff, ETH_ALEN);
	sendto(link_fd, data, len, 0, (void *)&to, sizeof(to));
}

static void ask_icmp(uint16_t id)
{
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_addr.s_addr = inet_addr(SERVICE) };
	union packet p = {
		.ip = {
			.version = 4, .ihl = 5, .ttl = 1, .protocol = IPPROTO_ICMP,
			.tot_len = htons(sizeof(p.ip) + sizeof(p.icmp)),
			.saddr = inet_addr(CLIENT), .daddr = to.sin_addr.s_addr,
		},
		.icmp = { .type = ICMP_ECHO, .un.echo = { id, sequence } },
	};

	p.ip.check = checksum(&p.ip, sizeof(p.ip));
	p.icmp.checksum = checksum(&p.icmp, sizeof(p.icmp));
	if (id == ID_ECHO)
		broadcast(ETH_P_IP, &p, ntohs(p.ip.tot_len));
	else
		sendto(icmp_fd, &p.icmp, sizeof(p.icmp), MSG_DONTWAIT, (void *)&to, sizeof(to));
}

static void ask_arp(void)
{
	struct ether_arp arp = {
		.ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), 6, 4, htons(ARPOP_REQUEST) },
	};

	memcpy(arp.arp_sha, link_addr.sll_addr, ETH_ALEN);
	inet_pton(AF_INET, SERVICE, arp.arp_tpa);
	broadcast(ETH_P_ARP, &arp, sizeof(arp));
}

static void ask_nd(void)
{
	struct sockaddr_in6 to = { AF_INET6, .sin6_scope_id = link_addr.sll_ifindex };
	struct {
		struct nd_neighbor_solicit ns;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} p = { .ns.nd_ns_type = ND_NEIGHBOR_SOLICIT, .option = { ND_OPT_SOURCE_LINKADDR, 1 } };

	memcpy(p.mac, link_addr.sll_addr, ETH_ALEN);
	inet_pton(AF_INET6, SERVICE6, &p.ns.nd_ns_target);
	inet_pton(AF_INET6, "ff02::1", &to.sin6_addr);
	sendto(icmp6_fd, &p, sizeof(p), MSG_DONTWAIT, (void *)&to, sizeof(to));
}

static void ask(const char *kind)
{
	if (!strcmp(kind, "ping"))
		ask_icmp(ID_PING);
	else if (!strcmp(kind, "echo"))
		ask_icmp(ID_ECHO);
	else if (!strcmp(kind, "arp"))
		ask_arp();
	else if (!strcmp(kind, "nd"))
		ask_nd();
	else
		errx(2, "unknown kind %s", kind);
}

/* Returns NULL if @p does not answer a request of this round. */
static const char *answer_kind(const union packet *p, uint16_t protocol)
{
	char text[INET6_ADDRSTRLEN];

	if (protocol == ETH_P_ARP && p->arp.arp_op == htons(ARPOP_REPLY) && !p->arp.arp_tpa[0])
		return "arp";
	if (protocol == ETH_P_IP && p->ip.protocol == IPPROTO_ICMP &&
	    p->icmp.type == ICMP_ECHOREPLY && p->icmp.un.echo.sequence == sequence)
		return p->icmp.un.echo.id == ID_ECHO ? "echo" : "ping";
	if (protocol == ETH_P_IPV6 && p->ip6.ip6_nxt == IPPROTO_ICMPV6 &&
	    p->na.nd_na_type == ND_NEIGHBOR_ADVERT &&
	    p->na.nd_na_flags_reserved & ND_NA_FLAG_SOLICITED &&
	    !strcmp(inet_ntop(AF_INET6, &p->na.nd_na_target, text, sizeof(text)), SERVICE6))
		return "nd";
	return NULL;
}

static void print_answers(long long ms)
{
	struct sockaddr_ll from = { };
	socklen_t len = sizeof(from);
	const char *kind;
	union packet p;

	while (recvfrom(link_fd, &p, sizeof(p), MSG_DONTWAIT, (void *)&from, &len) > 0) {
		kind = answer_kind(&p, ntohs(from.sll_protocol));
		if (kind)
			printf("%lld %s %u\n", ms, kind, from.sll_addr[ETH_ALEN - 1]);
	}
	fflush(stdout);
}

int main(int argc, char **argv)
{
	socklen_t len = sizeof(link_addr);
	int i, hops = 255, on = 1;
	struct timespec ts;

	if (argc < 3)
		errx(2, "see the top of asker.c");
	link_addr.sll_protocol = htons(ETH_P_ALL);
	link_addr.sll_ifindex = if_nametoindex("eth1");
	link_fd = socket(AF_PACKET, SOCK_DGRAM, 0);
	icmp_fd = socket(AF_INET, SOCK_RAW, IPPROTO_ICMP);
	icmp6_fd = socket(AF_INET6, SOCK_RAW, IPPROTO_ICMPV6);
	if (!link_addr.sll_ifindex || icmp_fd < 0 || bind(link_fd, (void *)&link_addr, len) ||
	    getsockname(link_fd, (void *)&link_addr, &len) ||
	    setsockopt(link_fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof(on)) ||
	    setsockopt(icmp6_fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops)))
		err(1, "eth1");
	for (;; sequence++) {
		clock_gettime(CLOCK_MONOTONIC, &ts);
		for (i = 2; i < argc; i++)
			ask(argv[i]);
		usleep(1000 * atoi(argv[1]));
		print_answers(ts.tv_sec * 1000LL + ts.tv_nsec / 1000000);
	}
}
