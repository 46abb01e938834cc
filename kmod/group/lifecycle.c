// SPDX-License-Identifier: GPL-2.0
/*
 * lifecycle.c - the life of one group, from its memory to its last reference.
 *
 * Owns how the parts of a group begin and end: its thread and sockets, the log, the
 * snapshots, the core.  Whoever starts a group calls, in this order: raft_group_new(),
 * _open(), _attach(), _detach(), _leave(), _close(), _put().  All of them may sleep.
 *
 * Never touches the core of a group that is attached to its owner.
 */
#include <linux/err.h>
#include <linux/mm.h>
#include <linux/mutex.h>
#include <linux/rcupdate.h>
#include <linux/slab.h>

#include "boot.h"
#include "compat.h"
#include "lib/thread.h"
#include "net/raft_net.h"
#include "owner.h"
#include "raft_group.h"
#include "snapshot/raft_snapshot.h"

static void group_release(struct kref *ref)
{
	struct raft_group *g = container_of(ref, struct raft_group, ref);
	struct raft_group_priv *p = g->priv;

	raft_watchers_free(&g->watchers);
	raft_boot_free(p);
	raft_evict_free(&p->evict);
	raft_snapshots_free(g->snapshots);
	raft_link_free(&p->link);
	raft_requests_free(&p->requests);
	kvfree(p);
	kvfree(g);
}

/**
 * raft_group_put - give a reference back
 * @g: the group, or NULL
 *
 * The last reference frees the log in memory.
 */
void raft_group_put(struct raft_group *g)
{
	if (g)
		kref_put(&g->ref, group_release);
}

/* What the network is to know of a group. */
static void fill_link(struct raft_group_priv *p)
{
	struct raft_group *g = p->g;
	struct raft_link *link = &p->link;

	link->wakeup = &p->wakeup;
	link->name = g->params.ioc.name;
	link->group_id = g->params.ioc.group_id;
	link->node_id = g->params.ioc.node_id;
	link->snapshots = g->params.ioc.flags & RAFT_START_SNAPSHOTS;
	link->listen = &g->listen;
	link->settings = &g->settings;
	link->st = &p->st;
	link->printk = &p->printk;
	link->refill = &p->refill;
}

/* What requests are to know of it. */
static void fill_requests(struct raft_group_priv *p)
{
	struct raft_requests *rq = &p->requests;
	struct raft_group *g = p->g;

	raft_requests_init(rq);
	rq->link = &p->link;
	rq->listen = &g->listen;
	rq->settings = &g->settings;
	rq->published = &g->pub.applied_serial;
	rq->lock = &g->pub_lock;
	rq->quota.wakeup = &p->wakeup;
	g->requests = rq;
}

/**
 * raft_group_new - make a group that has nothing yet
 * @net: its network namespace
 * @params: checked, defaults filled in; the group takes the keys
 *
 * Return: the group, for raft_group_put(); NULL without memory.
 */
struct raft_group *raft_group_new(struct net *net,
				  struct raft_group_params *params)
{
	struct raft_group_priv *p = kvzalloc(sizeof(*p), GFP_KERNEL_ACCOUNT);
	struct raft_group *g = kvzalloc(sizeof(*g), GFP_KERNEL_ACCOUNT);

	if (!g || !p) {
		kvfree(g);
		kvfree(p);
		return NULL;
	}
	kref_init(&g->ref);
	INIT_LIST_HEAD(&g->node);
	raft_watchers_init(&g->watchers);
	spin_lock_init(&g->pub_lock);
	raft_fence_init(g);
	raft_override_file_init(g);
	g->net = net;
	g->state = RAFT_GROUP_STARTING;
	g->params = *params;
	g->params.log = NULL;
	memset(g->params.snapshot, 0, sizeof(g->params.snapshot));
	g->params.keys = NULL;
	p->link.keys = params->keys;
	params->keys = NULL;
	g->floor = 1;
	g->window = 1;
	g->settings = params->ioc;
	g->listen = params->listen;
	g->priv = p;

	p->g = g;
	p->deadline = U64_MAX;
	raft_reports_init(&p->reports);
	raft_snapshot_policy_init(&p->policy);
	raft_evict_init(&p->evict);
	raft_printk_init(&p->printk);
	fill_link(p);
	fill_requests(p);
	return g;
}

static void group_put_owner(struct raft_group_priv *p)
{
	/* Pairs with rcu_read_lock() in raft_wakeup_signal(). */
	synchronize_rcu();
	mutex_lock(&p->owners->lock);
	raft_owner_put(p->owner);
	mutex_unlock(&p->owners->lock);
}

/* The thread of the port, with the sockets that this node and the given members need. */
static int group_get_owner(struct raft_group *g, struct raft_owners *owners)
{
	const struct raft_group_params *params = &g->params;
	u32 families = BIT(raft_family(params->listen.family));
	struct raft_group_priv *p = g->priv;
	struct raft_owner *o;
	int err;
	u32 i;

	for (i = 0; i < params->ioc.n_members; i++)
		families |= BIT(raft_family(params->members[i].family));
	mutex_lock(&owners->lock);
	o = raft_owner_get(g->net, &owners->list, params->listen.port, families);
	mutex_unlock(&owners->lock);
	if (IS_ERR(o))
		return PTR_ERR(o);
	p->owners = owners;
	p->owner = o;
	raft_wakeup_init(&p->wakeup, &o->thread, params->ioc.group_id);
	raft_timer_init(&p->timer, &p->wakeup);
	err = raft_link_init(&p->link, o->ep);
	if (err)
		group_put_owner(p);
	return err;
}

/* While one of the keys is none, the others protect nothing. */
static void tell_keys(struct raft_group *g)
{
	struct raft_keys_view *view = &g->pub.keys;
	bool plain;
	u32 i;

	raft_keys_status(&g->priv->link, view);
	plain = !view->n;
	for (i = 0; i < view->n; i++)
		plain |= !view->id[i];
	if (plain)
		pr_notice("%s: datagrams need no key: whoever can send to UDP port %u can do what a member can\n",
			  g->params.ioc.name, g->params.listen.port);
}

/**
 * raft_group_open - recover a group from its files
 * @g: the group, new
 * @owners: the threads of its namespace, one of which will serve it
 * @files: what it was made with, for the files
 *
 * Return: 0; -EADDRINUSE the port is taken by others; -EAFNOSUPPORT; -ENOMEM; and what
 *	raft_boot() says.
 */
int raft_group_open(struct raft_group *g, struct raft_owners *owners,
		    const struct raft_group_params *files)
{
	int err;

	err = group_get_owner(g, owners);
	if (err)
		return err;
	err = raft_boot(g->priv, files);
	if (!err) {
		tell_keys(g);
		return 0;
	}
	/* The files first: the log and the snapshots may be about to wake the thread. */
	raft_group_close(g);
	raft_group_leave(g);
	return err;
}

/**
 * raft_group_attach - have the owner serve a group
 * @g: the group, open; whoever is told of its changes has set up @g->notify
 */
void raft_group_attach(struct raft_group *g)
{
	struct raft_group_priv *p = g->priv;

	raft_thread_call(p->wakeup.thread, raft_owner_attach, p);
}

/**
 * raft_group_detach - nobody asks a group for anything new, and its core is not stepped
 * @g: the group; may have been detached before
 */
void raft_group_detach(struct raft_group *g)
{
	struct raft_group_priv *p = g->priv;

	raft_requests_close(&p->requests);
	raft_wakeup_close(&p->wakeup);
	raft_thread_call(p->wakeup.thread, raft_owner_detach, p);
	raft_async_write_close(&p->requests);
}

/**
 * raft_group_leave - leave the thread, and with the last group its sockets
 * @g: the group, detached or never attached
 *
 * Nothing of the namespace is used after this.
 */
void raft_group_leave(struct raft_group *g)
{
	struct raft_group_priv *p = g->priv;

	raft_printk_flush(&p->printk);
	raft_timer_stop(&p->timer);
	cancel_work_sync(&p->refill);
	group_put_owner(p);
}

/**
 * raft_group_take_wal - take the log away from a group
 * @g: the group, detached from its owner, or not attached yet
 *
 * Context: any but interrupts.
 * Return: the log, which the caller closes; NULL if there is none any more.
 */
struct raft_wal *raft_group_take_wal(struct raft_group *g)
{
	struct raft_wal *wal;

	spin_lock(&g->pub_lock);
	wal = g->wal;
	/* Open files may ask for the counters for as long as they like. */
	if (wal)
		raft_wal_stat(wal, &g->priv->wal_last);
	g->wal = NULL;
	spin_unlock(&g->pub_lock);
	return wal;
}

/* Everything that could still ask for the log has been told to go. */
static void group_close_log(struct raft_group *g)
{
	struct raft_group_priv *p = g->priv;
	struct raft_wal *wal = raft_group_take_wal(g);
	struct raft_hard_state hs = {};
	/* Before its first step the core may know of a cut that the log has not heard of. */
	bool stepped = g->pub.events;

	if (!wal)
		return;
	if (stepped) {
		raft_status(p->core, &p->st);
		hs.term = p->st.term;
		hs.vote = p->st.vote;
		hs.commit = p->st.commit;
	}
	raft_wal_close(wal, stepped ? &hs : NULL);
}

/**
 * raft_group_close - close the snapshots, then the log
 * @g: the group, detached or never attached
 *
 * Takes as long as the disks do.
 */
void raft_group_close(struct raft_group *g)
{
	raft_fetch_stop(&g->priv->fetch);
	raft_snapshot_policy_stop(&g->priv->policy);
	raft_snapshots_close(g->snapshots);
	raft_override_file_close(g);
	group_close_log(g);
}
