// SPDX-License-Identifier: GPL-2.0
/*
 * gate.c - silences a service's IP addresses when the leader lease ends.
 *
 * Each publication copies the end of the lease into the gate, and gate_filter.c compares it with
 * the clock for each packet. Closing the gate therefore needs no timer, thread or process.
 *
 * An address must never exist without its gate. The gate belongs to an open file, so it outlasts a
 * process that is frozen just before it adds or announces the address. When the file is closed,
 * the kernel deletes the address, and only then removes the gate.
 *
 * The timing argument is in Documentation/internals/failover.rst.
 */
#include <linux/module.h>
#include <linux/slab.h>
#include <net/ipv6.h>
#include <net/net_namespace.h>

#include "lib/clock.h"
#include "raft_group.h"

/* Serializes the installation and removal of all gates. Taken before the RTNL and pub_lock. */
static DEFINE_MUTEX(gate_mutex);

/* No code runs when a lease expires, so a lapse is counted at the gate's next update. */
static void count_lapse(struct raft_group *g, u64 now)
{
	struct raft_gate *gate = g->gate;

	if (!gate->leased || gate->lapsed || gate->open_until > now)
		return;
	gate->lapsed = true;
	WRITE_ONCE(g->gate_stats.lapses, g->gate_stats.lapses + 1);
}

/* Called after each change of @g->pub, under pub_lock. */
void raft_gate_follow(struct raft_group *g)
{
	struct raft_gate *gate = g->gate;
	u64 lease, now;

	if (!gate)
		return;
	now = raft_clock_ns();
	count_lapse(g, now);
	lease = raft_lease_end(g, gate->term);
	if (lease) {
		WRITE_ONCE(gate->open_until, lease);
	} else if (gate->leased) {
		/* A lease that has expired leaves no time to drain. */
		WRITE_ONCE(gate->open_until, now < gate->open_until ? now + gate->drain_ns : 0);
	}
	gate->leased = lease;
	gate->lapsed &= lease <= now;
}

void raft_gate_status(struct raft_group *g, struct raft_ioc_status *s)
{
	spin_lock(&g->pub_lock);
	s->gate_lapses = g->gate_stats.lapses;
	s->gate_dropped = g->gate_stats.dropped;
	if (g->gate)
		s->gate_dropped += atomic_long_read(&g->gate->dropped);
	spin_unlock(&g->pub_lock);
}

static void fill_gate(struct raft_gate *gate, const struct raft_ioc_gate *ioc)
{
	u32 i;

	gate->term = ioc->term;
	gate->drain_ns = (u64)ioc->drain_ms * NSEC_PER_MSEC;
	gate->n_addresses = ioc->n_addresses;
	for (i = 0; i < gate->n_addresses; i++) {
		struct raft_gate_address *a = &gate->addresses[i];

		a->gate = gate;
		a->ioc = ioc->addresses[i];
		memcpy(&a->key, a->ioc.addr, sizeof(a->key));
		if (a->ioc.family == AF_INET)
			ipv6_addr_set_v4mapped(a->key.s6_addr32[0], &a->key);
		else if (ipv6_addr_type(&a->key) & IPV6_ADDR_LINKLOCAL)
			a->scope = a->ioc.ifindex;
	}
}

static void set_gate(struct raft_group *g, struct raft_gate *gate)
{
	lockdep_assert_held(&gate_mutex);
	spin_lock(&g->pub_lock);
	if (g->gate) {
		count_lapse(g, raft_clock_ns());
		WRITE_ONCE(g->gate->open_until, 0);
		g->gate_stats.dropped += atomic_long_read(&g->gate->dropped);
	}
	g->gate = gate;
	raft_gate_follow(g);
	spin_unlock(&g->pub_lock);
}

static int install_error(struct raft_group *g, u64 term)
{
	int err = 0;

	spin_lock(&g->pub_lock);
	if (g->gate)
		err = -EBUSY;
	else if (raft_lease_end(g, term) <= raft_clock_ns())
		err = -ESTALE;
	spin_unlock(&g->pub_lock);
	return raft_group_ended(g) ?: err;
}

static void free_gate(struct raft_gate *gate)
{
	if (gate->net)
		put_net(gate->net);
	kfree(gate);
}

/**
 * raft_gate_install - put addresses behind a gate
 * @g: the group
 * @holder: an open file of @g, which keeps the memory of @g->net allocated
 * @ioc: validated arguments
 *
 * Context: may sleep.
 * Return: 0, or an error listed at struct raft_ioc_gate.
 */
int raft_gate_install(struct raft_group *g, const void *holder, const struct raft_ioc_gate *ioc)
{
	struct raft_gate *gate = kzalloc(sizeof(*gate), GFP_KERNEL_ACCOUNT);
	int err = -ECANCELED;

	if (!gate)
		return -ENOMEM;
	fill_gate(gate, ioc);
	gate->holder = holder;
	gate->net = maybe_get_net(g->net);
	mutex_lock(&gate_mutex);
	if (gate->net)
		err = install_error(g, ioc->term) ?: raft_gate_filter_add(gate);
	if (!err)
		set_gate(g, gate);
	mutex_unlock(&gate_mutex);
	if (err)
		free_gate(gate);
	return err;
}

/*
 * Delete the addresses of a group that is being stopped and has already given up its lease. The
 * gate stays until its file is closed, and a failed deletion is repeated then. May sleep.
 */
void raft_gate_stop(struct raft_group *g)
{
	/*
	 * A namespace that is ending has no gate. It must not wait for the mutex either, because
	 * the holder of the mutex may be waiting for the namespace's cleanup.
	 */
	if (!check_net(g->net))
		return;
	mutex_lock(&gate_mutex);
	if (g->gate)
		raft_gate_delete_addresses(g->gate);
	mutex_unlock(&gate_mutex);
}

/* If @holder installed the gate, delete the addresses and remove the gate. May sleep. */
void raft_gate_release(struct raft_group *g, const void *holder)
{
	struct raft_gate *gate;
	int err;

	spin_lock(&g->pub_lock);
	gate = g->gate && g->gate->holder == holder ? g->gate : NULL;
	spin_unlock(&g->pub_lock);
	if (!gate)
		return;
	mutex_lock(&gate_mutex);
	set_gate(g, NULL);
	err = raft_gate_delete_addresses(gate);
	if (err) {
		/* Leaking a closed gate is better than having two nodes answer. */
		__module_get(THIS_MODULE);
		pr_err("%s: cannot delete the service's address (error %d). It stays blocked on this machine until a reboot\n",
		       g->params.ioc.name, err);
	} else {
		raft_gate_filter_del(gate);
		free_gate(gate);
	}
	mutex_unlock(&gate_mutex);
}
