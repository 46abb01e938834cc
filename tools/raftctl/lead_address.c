// SPDX-License-Identifier: GPL-2.0
/*
 * lead_address.c - the IP addresses that move along with the service.
 *
 * An address outlives the processes of a service, so the keeper owns it: it is added before the
 * command starts, and is gone before another node is told that the service has stopped.  The
 * kernel drops it by itself if nobody renews it, because keeper and guard may both be dead.
 *
 * For the kernel it is deprecated.  So it never becomes the source of other packets of this
 * machine.
 *
 * Runs in the keeper and in the guard.  It must never wait for anything but the kernel.
 */
#include "lead.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <linux/if_arp.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define LIFETIME_S	60
/* Renewed and announced again after pauses that grow: the first packets may get lost. */
#define PAUSE_MS	1000
#define PAUSE_MS_MAX	10000

static size_t addr_size(const struct lead_address *a)
{
	return a->family == AF_INET ? 4 : 16;
}

/**
 * lead_address_parse() - an option --address
 * @l: the service, which gets one more
 * @text: ADDRESS/LENGTH%INTERFACE
 *
 * Return: CTL_OK, or CTL_USAGE, which has been said.
 */
int lead_address_parse(struct lead *l, const char *text)
{
	const char *slash = strchr(text, '/'), *percent = strchr(text, '%');
	struct lead_address *a = &l->addresses[l->n_addresses];
	char addr[INET6_ADDRSTRLEN] = "", len[8] = "";
	uint64_t prefix;

	if (l->n_addresses == LEAD_ADDRESSES_MAX)
		return ctl_usage("--address \"%s\" is too much, expected %u at most", text,
				 LEAD_ADDRESSES_MAX);
	if (slash && percent > slash && slash - text < (int)sizeof(addr) &&
	    percent - slash <= (int)sizeof(len)) {
		memcpy(addr, text, slash - text);
		memcpy(len, slash + 1, percent - slash - 1);
		a->family = strchr(addr, ':') ? AF_INET6 : AF_INET;
	}
	if (!*addr || inet_pton(a->family, addr, a->addr) != 1 ||
	    raft_u64_parse(len, &prefix) || !prefix || prefix > 8 * addr_size(a))
		return ctl_usage("--address is \"%s\", expected one such as 192.0.2.10/24%%eth0",
				 text);
	if (strlen(percent + 1) >= sizeof(a->interface))
		return ctl_usage("--address is \"%s\", but there is no interface \"%s\" here", text,
				 percent + 1);
	a->prefix = prefix;
	strcpy(a->interface, percent + 1);
	l->n_addresses++;
	return CTL_OK;
}

/* --- the kernel has it --- */

/* A request to the kernel with room for its attributes. */
struct request {
	struct nlmsghdr head;
	struct ifaddrmsg addr;
	char attributes[128];
};

static void attribute_add(struct request *r, unsigned short type, const void *data, size_t len)
{
	struct rtattr *a = (void *)((char *)r + NLMSG_ALIGN(r->head.nlmsg_len));

	a->rta_type = type;
	a->rta_len = RTA_LENGTH(len);
	memcpy(RTA_DATA(a), data, len);
	r->head.nlmsg_len = NLMSG_ALIGN(r->head.nlmsg_len) + RTA_ALIGN(a->rta_len);
}

/* Return: 0 or a negative errno. */
static int request_send(struct request *r)
{
	struct {
		struct nlmsghdr head;
		struct nlmsgerr error;
		char rest[512];
	} answer = { };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	int ret;

	if (fd < 0)
		return -errno;
	r->head.nlmsg_flags |= NLM_F_REQUEST | NLM_F_ACK;
	if (send(fd, r, r->head.nlmsg_len, 0) < 0 || recv(fd, &answer, sizeof(answer), 0) < 0)
		ret = -errno;
	else
		ret = answer.error.error;
	close(fd);
	return ret;
}

/* @type: RTM_NEWADDR, RTM_DELADDR */
static int address_request(const struct lead_address *a, int type)
{
	struct ifa_cacheinfo life = { .ifa_valid = LIFETIME_S };
	struct request r = {
		.head = {
			.nlmsg_len = NLMSG_LENGTH(sizeof(r.addr)),
			.nlmsg_type = type,
		},
		.addr = {
			.ifa_family = a->family,
			.ifa_prefixlen = a->prefix,
			.ifa_index = if_nametoindex(a->interface),
			.ifa_flags = a->family == AF_INET6 ? IFA_F_NODAD : 0,
		},
	};

	attribute_add(&r, IFA_LOCAL, a->addr, addr_size(a));
	attribute_add(&r, IFA_ADDRESS, a->addr, addr_size(a));
	if (type == RTM_NEWADDR) {
		r.head.nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
		attribute_add(&r, IFA_CACHEINFO, &life, sizeof(life));
	}
	return request_send(&r);
}

/* --- the neighbours hear of it --- */

/* Return: whether the interface has an Ethernet address. */
static bool mac_get(const struct lead_address *a, uint8_t mac[ETH_ALEN])
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq r = { };
	int ret;

	strcpy(r.ifr_name, a->interface);
	ret = ioctl(fd, SIOCGIFHWADDR, &r);
	close(fd);
	memcpy(mac, r.ifr_hwaddr.sa_data, ETH_ALEN);
	return !ret && r.ifr_hwaddr.sa_family == ARPHRD_ETHER;
}

static void arp_announce(const struct lead_address *a, const uint8_t mac[ETH_ALEN])
{
	struct {
		struct arphdr head;
		uint8_t from_mac[ETH_ALEN], from[4], to_mac[ETH_ALEN], to[4];
	} __attribute__((packed)) arp = {
		.head = {
			.ar_hrd = htons(ARPHRD_ETHER),
			.ar_pro = htons(ETH_P_IP),
			.ar_hln = ETH_ALEN,
			.ar_pln = 4,
			.ar_op = htons(ARPOP_REQUEST),
		},
	};
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ARP),
		.sll_ifindex = if_nametoindex(a->interface),
		.sll_halen = ETH_ALEN,
		.sll_addr = { 0xff, 0xff, 0xff, 0xff, 0xff, 0xff },
	};
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	memcpy(arp.from_mac, mac, ETH_ALEN);
	memcpy(arp.from, a->addr, 4);
	memcpy(arp.to, a->addr, 4);
	sendto(fd, &arp, sizeof(arp), MSG_DONTWAIT, (void *)&to, sizeof(to));
	close(fd);
}

static void neighbor_announce(const struct lead_address *a, const uint8_t mac[ETH_ALEN])
{
	struct {
		struct nd_neighbor_advert head;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} na = {
		.head = {
			.nd_na_type = ND_NEIGHBOR_ADVERT,
			.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE,
		},
		.option = { .nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1 },
	};
	struct sockaddr_in6 from = { .sin6_family = AF_INET6 }, all = {
		.sin6_family = AF_INET6,
		.sin6_scope_id = if_nametoindex(a->interface),
	};
	int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	int hops = 255;

	memcpy(&na.head.nd_na_target, a->addr, 16);
	memcpy(na.mac, mac, ETH_ALEN);
	memcpy(&from.sin6_addr, a->addr, 16);
	inet_pton(AF_INET6, "ff02::1", &all.sin6_addr);
	setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops));
	if (!bind(fd, (void *)&from, sizeof(from)))
		sendto(fd, &na, sizeof(na), MSG_DONTWAIT, (void *)&all, sizeof(all));
	close(fd);
}

/* Nobody answers it, and a lost one is followed by the next. */
static void address_announce(const struct lead_address *a)
{
	uint8_t mac[ETH_ALEN];

	if (!mac_get(a, mac))
		return;
	if (a->family == AF_INET)
		arp_announce(a, mac);
	else
		neighbor_announce(a, mac);
}

/* --- for the service --- */

/**
 * lead_address_check() - are the interfaces there?  Only a keeper needs them, --cleanup does not
 * @l: the service
 *
 * Return: CTL_OK, or CTL_USAGE, which has been said.
 */
int lead_address_check(const struct lead *l)
{
	const struct lead_address *a;

	for (a = l->addresses; a < l->addresses + l->n_addresses; a++)
		if (!if_nametoindex(a->interface))
			return ctl_usage("--address: there is no interface \"%s\" here",
					 a->interface);
	return CTL_OK;
}

/**
 * lead_address_add() - have the addresses here, before the command starts
 * @l: the service
 *
 * Return: CTL_OK, or CTL_FAILED, which has been said.
 */
int lead_address_add(struct lead *l)
{
	const struct lead_address *a;
	int ret;

	for (a = l->addresses; a < l->addresses + l->n_addresses; a++) {
		l->right->adding = true;
		ret = l->right->lost ? -ESTALE : address_request(a, RTM_NEWADDR);
		l->right->adding = false;
		/* The command is killed, or does not start. */
		if (ret == -ESTALE)
			break;
		if (ret) {
			lead_tell(l, "an address cannot be added to %s: %s", a->interface,
				  strerror(-ret));
			return CTL_FAILED;
		}
		address_announce(a);
	}
	l->renew_pause_ms = PAUSE_MS;
	l->renew_at = raft_clock_ns() + PAUSE_MS * RAFT_NS_PER_MS;
	return CTL_OK;
}

/**
 * lead_address_renew() - keep the addresses, while the right lasts
 * @l: the service
 */
void lead_address_renew(struct lead *l)
{
	uint32_t pause = 2 * l->renew_pause_ms;

	if (!l->n_addresses || raft_clock_ns() < l->renew_at)
		return;
	lead_address_add(l);
	l->renew_pause_ms = pause < PAUSE_MS_MAX ? pause : PAUSE_MS_MAX;
	l->renew_at = raft_clock_ns() + l->renew_pause_ms * RAFT_NS_PER_MS;
}

/**
 * lead_address_remove() - have none of the addresses here
 * @l: the service
 *
 * Return: false if one may still be there, which has been said.
 */
bool lead_address_remove(struct lead *l)
{
	const struct lead_address *a;
	bool gone = true;
	int ret;

	for (a = l->addresses; a < l->addresses + l->n_addresses; a++) {
		ret = address_request(a, RTM_DELADDR);
		if (!ret || ret == -EADDRNOTAVAIL || ret == -ENODEV)
			continue;
		lead_tell(l, "an address cannot be removed from %s: %s", a->interface,
			  strerror(-ret));
		gone = false;
	}
	return gone;
}
