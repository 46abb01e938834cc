// SPDX-License-Identifier: GPL-2.0
/*
 * vacancy.c - before creating a group, check that no running group has this machine as a member.
 *
 * A reinstalled machine has no file that names its old group, but the other members still send to
 * it. Raw sockets see those datagrams even if the module has the port open for another group.
 */
#include "join.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "format/frag.h"

/*
 * How long to listen for an old group's datagrams. With the default election timeout, even a group
 * without a leader sends vote requests at least every two seconds.
 */
#define LISTEN_MS	2200

struct listener {
	const char *name;
	uint16_t port;
	uint64_t known[16384];	/* Ids of the groups that belong on this machine. */
	size_t n_known;
};

static int raw_open(int family, uint16_t port)
{
	/* Match the UDP destination port. Only an IPv4 raw socket has an IP header to skip. */
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | (family == AF_INET ? BPF_B | BPF_MSH : BPF_IMM), 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct udphdr, dest)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT16_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog filter = { ARRAY_SIZE(code), code };
	int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_UDP);

	/* Ignore errors: the filter only keeps unrelated traffic from filling the buffer. */
	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
	return fd;
}

static void known_add(struct listener *l, uint64_t group_id)
{
	if (l->n_known < ARRAY_SIZE(l->known))
		l->known[l->n_known++] = group_id;
}

static int running_add(const char *group, void *listener)
{
	struct ctl_snapshot snap;

	if (!ctl_look(group, &snap))
		known_add(listener, snap.st.group_id);
	return CTL_OK;
}

static bool is_known(struct listener *l, uint64_t group_id)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < l->n_known; i++)
		if (l->known[i] == group_id)
			return true;
	if (!setup_conf_find_other(l->name, group_id, 0, path))
		return false;
	known_add(l, group_id);
	return true;
}

static int caller_explain(const struct listener *l, const struct raft_frag *f,
			  const struct raft_ioc_member *source)
{
	char address[RAFT_ADDR_STRLEN];

	ctl_warn("%s: a running group counts this machine as its node %u: node %u calls from %s, with the Id 0x%016llx",
		 l->name, f->to, f->from, ctl_address_text(source, address),
		 (unsigned long long)f->group);
	ctl_warn("%s: to return to that group, use raftctl join with its token.  To replace that group, first stop all its nodes.  If it is unrelated, add --force",
		 l->name);
	return CTL_FAILED;
}

static int packet_check(struct listener *l, int fd)
{
	struct raft_ioc_member source;
	struct sockaddr_storage sa;
	socklen_t sa_len = sizeof(sa);
	u8 buf[2 * RAFT_DATAGRAM_MAX];
	struct udphdr udp;
	struct raft_frag f;
	ssize_t at, len = recvfrom(fd, buf, sizeof(buf), 0, (struct sockaddr *)&sa, &sa_len);

	if (len <= 0)
		return CTL_OK;
	at = (sa.ss_family == AF_INET ? (buf[0] & 0xf) * 4 : 0) + sizeof(udp);
	if (at >= len)
		return CTL_OK;
	memcpy(&udp, buf + at - sizeof(udp), sizeof(udp));
	if (ntohs(udp.dest) != l->port)
		return CTL_OK;
	source = setup_address_from((struct sockaddr *)&sa, ntohs(udp.source));
	len = min_t(ssize_t, len, at + RAFT_DATAGRAM_MAX);
	/*
	 * One packet may carry messages of several groups. Ignore messages without a receiver id,
	 * which come from machines that ask to join.
	 */
	for (; at < len && !raft_frag_parse(buf + at, len - at, &f); at += f.size)
		if (f.to && !is_known(l, f.group))
			return caller_explain(l, &f, &source);
	return CTL_OK;
}

/* Fail if @port gets traffic for a group that is neither running nor otherwise configured here. */
static int calls_check(const char *name, uint16_t port)
{
	struct listener l = { .name = name, .port = port };
	struct pollfd p[2] = { { .events = POLLIN }, { .events = POLLIN } };
	int code = CTL_OK;
	uint64_t now, end;

	if (!access(RAFT_DEVICE, R_OK))
		ctl_each_group(running_add, &l);
	p[0].fd = raw_open(AF_INET, port);
	if (p[0].fd < 0) {
		ctl_warn("%s: warning: cannot check whether another group calls this machine: %s",
			 name, strerror(errno));
		return CTL_OK;
	}
	p[1].fd = raw_open(AF_INET6, port);
	end = raft_clock_ns() + LISTEN_MS * RAFT_NS_PER_MS;
	while (!code && (now = raft_clock_ns()) < end)
		if (poll(p, 2, (end - now) / RAFT_NS_PER_MS + 1) > 0)
			code = packet_check(&l, p[0].fd) ?: packet_check(&l, p[1].fd);
	close(p[0].fd);
	if (p[1].fd >= 0)
		close(p[1].fd);
	return code;
}

/*
 * Fail if one of the old members reports a leader. Listening is not enough: the members send
 * nothing to a node that has moved or was removed, but they still answer its queries.
 */
static int leader_check(const struct raft_conf *conf, const struct raft_membership *old)
{
	struct raft_ioc_member members[RAFT_NODES_MAX], *m = members;
	struct join j = { .listen.port = ctl_own_address(conf)->port };
	unsigned int n = stored_members_list(conf, old, members);
	char address[RAFT_ADDR_STRLEN];
	struct join_reply reply = { };

	if (setup_token_from_conf(conf, &j.token))
		return CTL_OK;
	for (; m < members + n && !reply.group.leader; m++)
		if (m->id != conf->node)
			join_send_query(&j, m, &reply);
	raft_keyring_wipe(&j.token.ring);
	if (!reply.group.leader)
		return CTL_OK;
	ctl_warn("%s: the old group has a quorum: node %u at %s says that node %u leads.  To replace that group, first stop all its nodes",
		 conf->name, reply.group.sender, ctl_address_text(m - 1, address),
		 reply.group.leader);
	return CTL_FAILED;
}

/*
 * Fail if an old group is still running. Unless @port is 0, listen there for Raft datagrams from a
 * group that counts this machine as a member. Unless @old is NULL, also ask the members in @old
 * whether they have a leader.
 */
int setup_vacancy_check(const struct raft_conf *conf, uint16_t port,
			const struct raft_membership *old)
{
	return (port ? calls_check(conf->name, port) : CTL_OK) ?:
	       old ? leader_check(conf, old) : CTL_OK;
}
