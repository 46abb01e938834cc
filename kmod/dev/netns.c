// SPDX-License-Identifier: GPL-2.0
/*
 * netns.c - the groups of a network namespace: start, find, stop.
 *
 * Owns the list of groups, and the order in which the parts of a group begin and end.  Processes
 * enter, and the worker that ends namespaces.  Never touches a core.
 *
 * A group that runs pins the module.  RAFT_IOC_STOP ends it, or the end of its namespace:
 *   raft_group_detach()    refuses requests, wakes callers, steps the core no more
 *   raft_gate_stop()       deletes the addresses of a service
 *   debugfs, sysfs         are removed
 *   raft_group_leave()     the last group of a thread ends the thread and its sockets
 *   raft_group_close()     waits for disks: the snapshots, then the log
 *   name, module           both are free
 *   raft_group_put()       open files may read applied entries up to here
 *
 * A namespace that ends frees the name before the files are closed.  The kernel ends one namespace
 * after the other, and makes none meanwhile.  So a worker waits for the disks.
 */
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/**
 * struct raft_netns - a network namespace
 * @lock: protects @groups and the state of the groups in it; taken before any other lock
 * @groups: struct raft_group.node
 * @owners: the threads that these groups share; has a lock of its own
 */
struct raft_netns {
	struct mutex lock;	/* see above */
	struct list_head groups;
	struct raft_owners owners;
};

static unsigned int netns_id __read_mostly;
static struct workqueue_struct *netns_wq;	/* waits for disks, however long */

static struct raft_netns *netns_of(const struct net *net)
{
	return net_generic(net, netns_id);
}

/* Name and id are unique in a namespace, also of a group that starts or stops. */
static int netns_link(struct raft_netns *ns, struct raft_group *g)
{
	const struct raft_ioc_start *ioc = &g->params.ioc;
	struct raft_group *other;
	int err = 0;

	mutex_lock(&ns->lock);
	list_for_each_entry(other, &ns->groups, node) {
		if (other->params.ioc.group_id == ioc->group_id ||
		    !strcmp(other->params.ioc.name, ioc->name))
			err = -EEXIST;
	}
	if (!err)
		list_add_tail(&g->node, &ns->groups);
	mutex_unlock(&ns->lock);
	return err;
}

static void netns_unlink(struct raft_netns *ns, struct raft_group *g)
{
	mutex_lock(&ns->lock);
	list_del_init(&g->node);
	mutex_unlock(&ns->lock);
}

static int group_begin(struct raft_netns *ns, struct raft_group *g,
		       const struct raft_group_params *files)
{
	int err;

	err = raft_group_open(g, &ns->owners, files);
	if (err)
		return err;
	err = raft_sysfs_add(g);
	if (err) {
		raft_group_close(g);
		raft_group_leave(g);
		return err;
	}
	raft_debugfs_add(g);
	raft_group_attach(g);
	return 0;
}

/* After this the group uses nothing of the namespace. */
static void group_leave(struct raft_group *g)
{
	raft_group_detach(g);
	raft_gate_stop(g);
	raft_debugfs_del(g);
	raft_sysfs_del(g);
	raft_group_leave(g);
}

/* Takes as long as the disks do. */
static void group_close(struct raft_group *g)
{
	raft_group_close(g);
	pr_info("%s: node %u stopped\n", g->params.ioc.name,
		g->params.ioc.node_id);
}

/**
 * raft_netns_start - start a node of a group in a network namespace
 * @net: the namespace, which the caller keeps alive
 * @params: checked, defaults filled in; the group takes references of its own on the files,
 *	and the keys
 *
 * Context: a process, may sleep as long as the recovery of the log takes.
 * Return: 0; -EEXIST a group of this name or id is here; and what raft_group_open() says.
 */
int raft_netns_start(struct net *net, struct raft_group_params *params)
{
	struct raft_netns *ns = netns_of(net);
	struct raft_group *g;
	int err;

	g = raft_group_new(net, params);
	if (!g)
		return -ENOMEM;
	err = netns_link(ns, g);
	if (err)
		goto err_put;
	err = group_begin(ns, g, params);
	if (err)
		goto err_unlink;
	/* We are in a call of an open /dev/raft, so this cannot fail. */
	__module_get(THIS_MODULE);
	mutex_lock(&ns->lock);
	g->state = RAFT_GROUP_RUNNING;
	mutex_unlock(&ns->lock);
	return 0;

err_unlink:
	netns_unlink(ns, g);
err_put:
	raft_group_put(g);
	return err;
}

/* The one of that name, or the only one. */
static struct raft_group *netns_lookup(struct raft_netns *ns, const char *name)
{
	struct raft_group *g, *found = NULL;
	bool named = name && *name;

	lockdep_assert_held(&ns->lock);
	list_for_each_entry(g, &ns->groups, node) {
		if (g->state != RAFT_GROUP_RUNNING)
			continue;
		if (named && strcmp(g->params.ioc.name, name))
			continue;
		if (found)
			return NULL;
		found = g;
	}
	return found;
}

/**
 * raft_netns_find - look for a group
 * @net: network namespace, which the caller keeps alive
 * @name: its name; NULL or "" for the only one
 *
 * Context: may sleep.
 * Return: the group, referenced, or NULL if there is none, or more than one and
 *	no name.
 */
struct raft_group *raft_netns_find(struct net *net, const char *name)
{
	struct raft_netns *ns = netns_of(net);
	struct raft_group *g;

	mutex_lock(&ns->lock);
	g = netns_lookup(ns, name);
	if (g)
		kref_get(&g->ref);
	mutex_unlock(&ns->lock);
	return g;
}

/* Takes a group out of RUNNING; the caller ends it.  Or ERR_PTR(), as raft_netns_stop() says. */
static struct raft_group *netns_claim(struct raft_netns *ns, const char *name)
{
	struct raft_group *g;
	int err;

	mutex_lock(&ns->lock);
	g = netns_lookup(ns, name);
	err = g ? raft_fence_close(g) : -ENODEV;
	if (!err)
		g->state = RAFT_GROUP_STOPPING;
	mutex_unlock(&ns->lock);
	return err ? ERR_PTR(err) : g;
}

/* The same for the last group of a namespace that ends, where no fence is armed.  Or NULL. */
static struct raft_group *netns_claim_last(struct raft_netns *ns)
{
	struct raft_group *g = NULL, *it;

	mutex_lock(&ns->lock);
	list_for_each_entry(it, &ns->groups, node)
		if (it->state == RAFT_GROUP_RUNNING)
			g = it;
	if (g)
		g->state = RAFT_GROUP_STOPPING;
	mutex_unlock(&ns->lock);
	return g;
}

/**
 * raft_netns_stop - stop a group
 * @net: network namespace, which the caller keeps alive
 * @name: its name; NULL or "" for the only one
 *
 * Callers that wait for an answer get -ECANCELED.  When this returns the log is closed
 * and the name and the port are free.
 *
 * Context: may sleep as long as a write in flight takes.
 * Return: 0; -ENODEV: no such group, or somebody else is stopping it; -EBUSY: its fence is armed.
 */
int raft_netns_stop(struct net *net, const char *name)
{
	struct raft_netns *ns = netns_of(net);
	struct raft_group *g = netns_claim(ns, name);

	if (IS_ERR(g))
		return PTR_ERR(g);
	group_leave(g);
	group_close(g);
	netns_unlink(ns, g);
	raft_group_put(g);
	module_put(THIS_MODULE);
	return 0;
}

static int __net_init netns_init(struct net *net)
{
	struct raft_netns *ns = netns_of(net);

	mutex_init(&ns->lock);
	INIT_LIST_HEAD(&ns->groups);
	mutex_init(&ns->owners.lock);
	INIT_LIST_HEAD(&ns->owners.list);
	return 0;
}

/* The namespace is gone.  raft_netns_exit() waits until this has returned. */
static void end_work(struct work_struct *work)
{
	struct raft_group *g = container_of(work, struct raft_group, end);

	group_close(g);
	raft_group_put(g);
	module_put(THIS_MODULE);
}

/*
 * No process is left in the namespace, so no group can be started there.  Our sockets do not hold
 * the namespace, and must be closed before its devices are removed.
 */
static void __net_exit netns_pre_exit(struct net *net)
{
	struct raft_netns *ns = netns_of(net);
	struct raft_group *g;

	while ((g = netns_claim_last(ns))) {
		group_leave(g);
		netns_unlink(ns, g);
		INIT_WORK(&g->end, end_work);
		queue_work(netns_wq, &g->end);
	}
}

static void __net_exit netns_exit(struct net *net)
{
	struct raft_netns *ns = netns_of(net);

	WARN_ON_ONCE(!list_empty(&ns->groups) || !list_empty(&ns->owners.list));
}

static struct pernet_operations netns_ops = {
	.init = netns_init,
	.pre_exit = netns_pre_exit,
	.exit = netns_exit,
	.id = &netns_id,
	.size = sizeof(struct raft_netns),
};

/**
 * raft_netns_init - make the lists of all namespaces
 *
 * Context: module init.
 * Return: 0 or -ENOMEM.
 */
int raft_netns_init(void)
{
	int err;

	netns_wq = alloc_workqueue("raft_end", WQ_UNBOUND | WQ_FREEZABLE, 0);
	if (!netns_wq)
		return -ENOMEM;
	err = register_pernet_subsys(&netns_ops);
	if (err)
		destroy_workqueue(netns_wq);
	return err;
}

/**
 * raft_netns_exit - undo raft_netns_init()
 *
 * Context: module exit; no group runs, for a group pins the module.
 */
void raft_netns_exit(void)
{
	unregister_pernet_subsys(&netns_ops);
	destroy_workqueue(netns_wq);
}
