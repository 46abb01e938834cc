// SPDX-License-Identifier: GPL-2.0
/*
 * gate_address.c - deletes the addresses of a gate from their interfaces.
 *
 * The kernel exports no function for this, so the module sends RTM_DELADDR as a program would. A
 * worker sends it, because the process that closes the file may be exiting or lack CAP_NET_ADMIN.
 */
#include <linux/delay.h>
#include <linux/if_addr.h>
#include <linux/net.h>
#include <linux/rtnetlink.h>
#include <linux/workqueue.h>

#include "gate.h"

#define RETRY_MS	100

struct deletion {
	struct work_struct work;
	const struct raft_gate *gate;
	int err;
};

static int request_deletion(struct socket *sock, const struct raft_ioc_address *a)
{
	size_t len = a->family == AF_INET ? 4 : 16;
	struct {
		struct nlmsghdr head;
		struct ifaddrmsg ifa;
		struct rtattr local;
		u8 addr[16];
	} request = {
		.head = {
			.nlmsg_len = NLMSG_LENGTH(sizeof(request.ifa)) + RTA_LENGTH(len),
			.nlmsg_type = RTM_DELADDR,
			.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK,
		},
		.ifa = {
			.ifa_family = a->family,
			.ifa_prefixlen = a->prefix,
			.ifa_index = a->ifindex,
		},
		.local = { .rta_len = RTA_LENGTH(len), .rta_type = IFA_LOCAL },
	};
	struct {
		struct nlmsghdr head;
		int error;
	} ack;
	/* Without a destination, netlink checks the socket's file, which a kernel socket lacks. */
	struct sockaddr_nl kernel = { .nl_family = AF_NETLINK };
	struct msghdr out = { .msg_name = &kernel, .msg_namelen = sizeof(kernel) }, in = {};
	struct kvec vec = { &request, request.head.nlmsg_len };
	int ret;

	memcpy(request.addr, a->addr, len);
	ret = kernel_sendmsg(sock, &out, &vec, 1, vec.iov_len);
	if (ret < 0)
		return ret;
	vec = (struct kvec) { &ack, sizeof(ack) };
	ret = kernel_recvmsg(sock, &in, &vec, 1, sizeof(ack), MSG_DONTWAIT);
	if (ret < 0)
		return ret;
	return ret == sizeof(ack) && ack.head.nlmsg_type == NLMSG_ERROR ? ack.error : -EPROTO;
}

static int delete_address(struct net *net, const struct raft_ioc_address *a)
{
	struct socket *sock;
	int err;

	err = sock_create_kern(net, AF_NETLINK, SOCK_RAW, NETLINK_ROUTE, &sock);
	if (err)
		return err;
	do
		err = request_deletion(sock, a);
	while (!err);
	sock_release(sock);
	/* The address, the interface or the address family does not exist. */
	if (err == -EADDRNOTAVAIL || err == -ENODEV || err == -ENXIO || err == -EOPNOTSUPP)
		return 0;
	return err;
}

static void deletion_work(struct work_struct *work)
{
	struct deletion *d = container_of(work, struct deletion, work);
	u32 i = 0;
	int err;

	while (i < d->gate->n_addresses) {
		err = delete_address(d->gate->net, &d->gate->addresses[i].ioc);
		/* All of these mean that memory is short. */
		if (err == -ENOMEM || err == -ENOBUFS || err == -ENFILE) {
			msleep(RETRY_MS);
			continue;
		}
		d->err = d->err ?: err;
		i++;
	}
}

/* Returns 0 once none of the addresses is left, or a negative errno. May sleep. */
int raft_gate_delete_addresses(const struct raft_gate *gate)
{
	struct deletion d = { .gate = gate };

	INIT_WORK_ONSTACK(&d.work, deletion_work);
	queue_work(system_long_wq, &d.work);
	flush_work(&d.work);
	destroy_work_on_stack(&d.work);
	return d.err;
}
