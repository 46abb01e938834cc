// SPDX-License-Identifier: GPL-2.0
/*
 * sniff.c - captures the module's traffic on an interface, and prints packet statistics.
 *
 *   module-sniff IFACE PORT
 *	counts IP packets of UDP port PORT until SIGTERM, then prints
 *	"packets N fragments N largest BYTES df N datagrams N": all packets,
 *	IP fragments, the largest packet including its IP header, packets with
 *	Don't Fragment (implied by IPv6), and the module's datagrams in the packets
 *
 * Only the first IP fragment has a port number, so all UDP fragments are counted.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/udp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Documentation/internals/wire.rst: the datagram header, and the offset of its length field. */
#define HEADER		56
#define LENGTH_AT	6

static volatile sig_atomic_t over;
static unsigned long packets, fragments, largest, df, datagrams;

static void end(int sig)
{
	(void)sig;
	over = 1;
}

static bool has_port(const unsigned char *udp, size_t len, unsigned int port)
{
	return len >= 4 && (unsigned int)(udp[2] << 8 | udp[3]) == port;
}

/* Counts a packet of @len bytes, its IP header included. */
static void count(size_t len, bool fragment, bool uncut)
{
	packets++;
	fragments += fragment;
	df += uncut;
	if (len > largest)
		largest = len;
}

static void count_datagrams(const unsigned char *udp, size_t len)
{
	size_t at = sizeof(struct udphdr);

	while (at + HEADER <= len) {
		datagrams++;
		at += HEADER + (size_t)(udp[at + LENGTH_AT] | udp[at + LENGTH_AT + 1] << 8);
	}
}

static void see_ip4(const unsigned char *buf, size_t len, unsigned int port)
{
	struct iphdr h;
	bool fragment;
	size_t head;

	if (len < sizeof(h))
		return;
	memcpy(&h, buf, sizeof(h));
	head = h.ihl * 4u;
	fragment = ntohs(h.frag_off) & (IP_MF | IP_OFFMASK);
	if (h.protocol != IPPROTO_UDP || head > len ||
	    (!fragment && !has_port(buf + head, len - head, port)))
		return;
	count(ntohs(h.tot_len), fragment, ntohs(h.frag_off) & IP_DF);
	if (!fragment)
		count_datagrams(buf + head, len - head);
}

static void see_ip6(const unsigned char *buf, size_t len, unsigned int port)
{
	struct ip6_hdr h;

	if (len < sizeof(h))
		return;
	memcpy(&h, buf, sizeof(h));
	if (h.ip6_nxt == IPPROTO_FRAGMENT) {
		count(sizeof(h) + ntohs(h.ip6_plen), true, true);
	} else if (h.ip6_nxt == IPPROTO_UDP &&
		   has_port(buf + sizeof(h), len - sizeof(h), port)) {
		count(sizeof(h) + ntohs(h.ip6_plen), false, true);
		count_datagrams(buf + sizeof(h), len - sizeof(h));
	}
}

int main(int argc, char **argv)
{
	struct sockaddr_ll from = {
		.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL),
	};
	struct sigaction sa = { .sa_handler = end };
	static unsigned char buf[65536 + 64];
	int fd, room = 64 << 20;
	socklen_t len;
	ssize_t n;

	if (argc != 3)
		return 2;
	sigaction(SIGTERM, &sa, NULL);
	/* With a protocol here, bind() would stop the capture for an RCU grace period. */
	fd = socket(AF_PACKET, SOCK_DGRAM, 0);
	from.sll_ifindex = (int)if_nametoindex(argv[1]);
	if (fd < 0 || !from.sll_ifindex ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof(room)) ||
	    bind(fd, (struct sockaddr *)&from, sizeof(from))) {
		perror(argv[1]);
		return 1;
	}
	for (;;) {
		len = sizeof(from);
		/* After SIGTERM, drain the packets that are still queued. */
		n = recvfrom(fd, buf, sizeof(buf), over ? MSG_DONTWAIT : 0,
			     (struct sockaddr *)&from, &len);
		if (n < 0 && errno != EINTR)
			break;
		if (n < 0)
			continue;
		if (from.sll_protocol == htons(ETH_P_IP))
			see_ip4(buf, (size_t)n, (unsigned int)atoi(argv[2]));
		else if (from.sll_protocol == htons(ETH_P_IPV6))
			see_ip6(buf, (size_t)n, (unsigned int)atoi(argv[2]));
	}
	printf("packets %lu fragments %lu largest %lu df %lu datagrams %lu\n",
	       packets, fragments, largest, df, datagrams);
	return 0;
}
