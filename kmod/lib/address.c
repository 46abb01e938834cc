// SPDX-License-Identifier: GPL-2.0
/*
 * address.c - validating and converting member addresses.
 *
 * Defines the format of the RAFT_ADDR_BYTES opaque bytes that the core stores for each member.
 * They come from the network or the disk, so they are validated like user input.  The functions
 * take no lock and modify only their arguments, so any thread can call them.
 */
#include <linux/errno.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/inetdevice.h>
#include <linux/socket.h>
#include <linux/string.h>
#include <net/ipv6.h>

#include "address.h"
#include "core/raft_core.h"
#include "../uapi/linux/raft.h"

/**
 * struct addr_wire - an address in a configuration
 * @family: ADDR_IP4 or ADDR_IP6, not AF_*, whose numbers are Linux's own
 * @port: UDP port
 * @scope_id: interface index of a link-local IPv6 address, else 0
 * @addr: in network byte order; IPv4 in the first four bytes
 */
struct addr_wire {
	__le16 family;
	__le16 port;
	__le32 scope_id;
	u8 addr[16];
};

static_assert(sizeof(struct addr_wire) == RAFT_ADDR_BYTES);

#define ADDR_IP4	4
#define ADDR_IP6	6

static const char *check_ipv4(const struct raft_ioc_member *m)
{
	__be32 addr;

	memcpy(&addr, m->addr, sizeof(addr));
	if (memchr_inv(m->addr + sizeof(addr), 0,
		       sizeof(m->addr) - sizeof(addr)))
		return "addr: bytes behind an IPv4 address are not 0";
	if (m->scope_id)
		return "scope_id: not 0 with IPv4";
	if (!m->addr[0] || ipv4_is_multicast(addr) || ipv4_is_lbcast(addr))
		return "addr: not a unicast address";
	return NULL;
}

static const char *check_ipv6(const struct raft_ioc_member *m)
{
	struct in6_addr addr;
	bool local;

	memcpy(&addr, m->addr, sizeof(addr));
	if (ipv6_addr_any(&addr) || ipv6_addr_is_multicast(&addr))
		return "addr: not a unicast address";
	if (ipv6_addr_v4mapped(&addr))
		return "addr: an IPv4 address in IPv6 (use AF_INET)";
	local = addr.s6_addr[0] == 0xfe && (addr.s6_addr[1] & 0xc0) == 0x80;
	if (local && !m->scope_id)
		return "scope_id: a link-local address needs its interface";
	if (!local && m->scope_id)
		return "scope_id: not 0 without a link-local address";
	if (m->scope_id > INT_MAX)
		return "scope_id: no such interface index";
	return NULL;
}

/**
 * raft_address_check() - validate the id, flags and address of one member
 * @m: the untrusted member
 *
 * Return: NULL, or an error message.
 */
const char *raft_address_check(const struct raft_ioc_member *m)
{
	if (!m->id)
		return "id: 0";
	if (m->flags & ~(RAFT_MEMBER_LEARNER | RAFT_MEMBER_WITNESS))
		return "flags: unknown flag";
	if (m->flags == (RAFT_MEMBER_LEARNER | RAFT_MEMBER_WITNESS))
		return "flags: a learner and a witness";
	if (!m->port)
		return "port: 0";
	if (m->family == AF_INET)
		return check_ipv4(m);
	if (m->family == AF_INET6)
		return check_ipv6(m);
	return "family: neither AF_INET nor AF_INET6";
}

/**
 * raft_address_encode() - encode a member's address for a configuration entry
 * @addr: output buffer of RAFT_ADDR_BYTES
 * @m: a validated member
 */
void raft_address_encode(u8 *addr, const struct raft_ioc_member *m)
{
	struct addr_wire w = {
		.family = cpu_to_le16(m->family == AF_INET6 ? ADDR_IP6 :
							      ADDR_IP4),
		.port = cpu_to_le16(m->port),
		.scope_id = cpu_to_le32(m->scope_id),
	};

	memcpy(w.addr, m->addr, sizeof(w.addr));
	memcpy(addr, &w, sizeof(w));
}

/**
 * raft_address_decode() - decode an address from a configuration entry
 * @m: receives the address, or zeros if it is invalid; the caller must have set @m->id
 * @addr: the encoded address, RAFT_ADDR_BYTES long
 *
 * Return: 0, or -EINVAL if the address is invalid.
 */
int raft_address_decode(struct raft_ioc_member *m, const u8 *addr)
{
	struct addr_wire w;
	u32 id = m->id;

	memcpy(&w, addr, sizeof(w));
	memset(m, 0, sizeof(*m));
	m->id = id;
	switch (le16_to_cpu(w.family)) {
	case ADDR_IP4:
		m->family = AF_INET;
		break;
	case ADDR_IP6:
		m->family = AF_INET6;
		break;
	default:
		return -EINVAL;
	}
	m->port = le16_to_cpu(w.port);
	m->scope_id = le32_to_cpu(w.scope_id);
	memcpy(m->addr, w.addr, sizeof(m->addr));
	if (!raft_address_check(m))
		return 0;
	memset(m, 0, sizeof(*m));
	m->id = id;
	return -EINVAL;
}

/* Compare two encoded addresses. */
bool raft_address_equal(const u8 *a, const u8 *b)
{
	return !memcmp(a, b, RAFT_ADDR_BYTES);
}

/**
 * raft_address_sockaddr() - convert a member's address to a socket address
 * @ss: out: the socket address
 * @m: a member with an address
 *
 * Return: bytes of @ss in use, 0 if @m has no usable address.
 */
int raft_address_sockaddr(struct sockaddr_storage *ss,
			  const struct raft_ioc_member *m)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)ss;
	struct sockaddr_in *in = (struct sockaddr_in *)ss;

	memset(ss, 0, sizeof(*ss));
	switch (m->family) {
	case AF_INET:
		in->sin_family = AF_INET;
		in->sin_port = htons(m->port);
		memcpy(&in->sin_addr, m->addr, sizeof(in->sin_addr));
		return sizeof(*in);
	case AF_INET6:
		in6->sin6_family = AF_INET6;
		in6->sin6_port = htons(m->port);
		in6->sin6_scope_id = m->scope_id;
		memcpy(&in6->sin6_addr, m->addr, sizeof(in6->sin6_addr));
		return sizeof(*in6);
	default:
		return 0;
	}
}

/* The inverse of raft_address_sockaddr().  The id and the flags of the result are 0. */
struct raft_ioc_member raft_address_from_sockaddr(const struct sockaddr_storage *ss)
{
	const struct sockaddr_in6 *in6 = (const void *)ss;
	const struct sockaddr_in *in = (const void *)ss;
	struct raft_ioc_member m = { .family = ss->ss_family, .port = ntohs(in->sin_port) };

	if (m.family == AF_INET) {
		memcpy(m.addr, &in->sin_addr, sizeof(in->sin_addr));
	} else {
		memcpy(m.addr, &in6->sin6_addr, sizeof(m.addr));
		m.scope_id = in6->sin6_scope_id;
	}
	return m;
}
