// SPDX-License-Identifier: GPL-2.0
/*
 * netns.c - the groups of a network namespace: start, find, stop.
 *
 * This file keeps the list of groups, and orders the setup and teardown of a group's parts.  It
 * runs in system calls and in the namespace cleanup worker, and never accesses the core.
 *
 * A running group pins the module.  RAFT_IOC_STOP or namespace cleanup stops it in this order:
 *   raft_group_detach()    refuses requests, wakes callers, stops stepping the core
 *   raft_gate_stop()       deletes the floating IP addresses
 *   debugfs, sysfs         are removed
 *   raft_group_leave()     stops the owner thread and its sockets, if no other group uses them
 *   raft_group_close()     waits for disks: the snapshots, then the log
 *   name, module           the name becomes reusable, and the module is unpinned
 *   raft_group_put()       open files may read applied entries until the last reference is dropped
 *
 * Namespace cleanup releases the name first, and leaves closing the files to a separate worker.  It
 * must not wait for a disk, because that would hold up the cleanup and creation of other
 * namespaces.
 */
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <net/netns/generic.h>

#include "group/raft_group.h"
#include "raft_dev.h"

/**
 * struct raft_netns - the module's state in one network namespace
 * @lock: protects @groups and the state of the groups in it; taken before any other lock
 * @groups: list of the groups, linked by raft_group.node
 * @owners: the threads that these groups share; has a lock of its own
 */
struct raft_netns {
	struct mutex lock;	/* see above */
	struct list_head groups;
	struct raft_owners owners;
};

static unsigned int netns_id __read_mostly;
static struct workqueue_struct *netns_wq;	/* closes groups; may block on disk I/O */

static struct raft_netns *netns_of(const struct net *net)
{
	return net_generic(net, netns_id);
}

/* Add @g to @ns.  Its name and id must be unique, even among starting and stopping groups. */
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

static void netns_set_state(struct raft_netns *ns, struct raft_group *g,
			    enum raft_group_state state)
{
	unsigned int running = 0;
	struct raft_group *it;

	lockdep_assert_held(&ns->lock);
	g->state = state;
	list_for_each_entry(it, &ns->groups, node)
		running += it->state == RAFT_GROUP_RUNNING;
	list_for_each_entry(it, &ns->groups, node)
		WRITE_ONCE(it->has_neighbour, it->state == RAFT_GROUP_RUNNING && running > 1);
}

/*
 * Would a program of @g attach to another group if it restarted while @g is stopped?  That only
 * causes a warning, because a script may switch groups in this way on purpose.
 */
bool raft_netns_is_ambiguous(const struct raft_group *g)
{
	return READ_ONCE(g->has_neighbour) && atomic_read(&g->unnamed_files);
}

static void netns_warn_of_unnamed(struct raft_netns *ns)
{
	struct raft_group *g;

	lockdep_assert_held(&ns->lock);
	list_for_each_entry(g, &ns->groups, node)
		if (raft_netns_is_ambiguous(g))
			pr_warn("%s: a program uses this group without naming it, and may get another group when it restarts: give it its group's name, or /dev/raft-NAME/log\n",
				g->params.ioc.name);
}

static int group_begin(struct raft_netns *ns, struct raft_group *g,
		       const struct raft_group_params *files)
{
	int err;

	err = raft_group_open(g, &ns->owners, files);
	if (err)
		return err;
	/* The device must exist when the group's uevents start programs. */
	if (net_eq(g->net, &init_net))
		raft_group_device_add(g->params.ioc.name);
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

/* Release all of the group's resources that belong to the network namespace. */
static void group_leave(struct raft_group *g)
{
	raft_group_detach(g);
	raft_gate_stop(g);
	raft_debugfs_del(g);
	raft_sysfs_del(g);
	raft_group_leave(g);
}

/* Close the snapshots and the log.  This waits for disk I/O without a time limit. */
static void group_close(struct raft_group *g)
{
	raft_group_close(g);
	pr_info("%s: node %u stopped\n", g->params.ioc.name,
		g->params.ioc.node_id);
}

/**
 * raft_netns_start - start a node of a group in a network namespace
 * @net: the namespace, which the caller keeps alive
 * @params: validated parameters, with defaults filled in.  The group takes its own references to
 *	the files, and takes ownership of the keys
 *
 * Context: a process.  Sleeps until the log is recovered.
 * Return: 0; -EEXIST if @net has a group with this name or id; -ENOMEM; or an error from
 *	raft_group_open().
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
	/* The caller's open /dev/raft already pins the module, so this cannot fail. */
	__module_get(THIS_MODULE);
	mutex_lock(&ns->lock);
	netns_set_state(ns, g, RAFT_GROUP_RUNNING);
	netns_warn_of_unnamed(ns);
	mutex_unlock(&ns->lock);
	return 0;

err_unlink:
	netns_unlink(ns, g);
err_put:
	raft_group_put(g);
	return err;
}

/* Find the running group called @name.  Without a name, find the only running group. */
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
	return !named && found && found->params.ioc.flags & RAFT_START_NAMED_ONLY ? NULL : found;
}

/**
 * raft_netns_find - look for a group
 * @net: network namespace, which the caller keeps alive
 * @name: name of the group; NULL or "" selects the only group
 *
 * Context: may sleep.
 * Return: a reference to the group.  NULL if no group matches, or if several do because no name was
 *	given.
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

/*
 * Mark a running group as stopping, and return it for the caller to stop.  On failure, return an
 * ERR_PTR() with one of the errors listed for raft_netns_stop().
 */
static struct raft_group *netns_claim(struct raft_netns *ns, const char *name)
{
	struct raft_group *g;
	int err;

	mutex_lock(&ns->lock);
	g = netns_lookup(ns, name);
	err = g ? raft_fence_close(g) : -ENODEV;
	if (!err)
		netns_set_state(ns, g, RAFT_GROUP_STOPPING);
	mutex_unlock(&ns->lock);
	return err ? ERR_PTR(err) : g;
}

/*
 * Mark the last running group of a dying namespace as stopping, and return it, or NULL if there is
 * none.  No fence can be armed in such a namespace.
 */
static struct raft_group *netns_claim_last(struct raft_netns *ns)
{
	struct raft_group *g = NULL, *it;

	mutex_lock(&ns->lock);
	list_for_each_entry(it, &ns->groups, node)
		if (it->state == RAFT_GROUP_RUNNING)
			g = it;
	if (g)
		netns_set_state(ns, g, RAFT_GROUP_STOPPING);
	mutex_unlock(&ns->lock);
	return g;
}

/**
 * raft_netns_stop - stop a group
 * @net: network namespace, which the caller keeps alive
 * @name: name of the group; NULL or "" selects the only group
 *
 * Callers that wait for an answer get -ECANCELED.  When this returns the log is closed
 * and the name and the port are free.
 *
 * Context: sleeps until disk writes in flight have finished.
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

/* Finish stopping a group of a destroyed namespace.  raft_netns_exit() waits for this work. */
static void end_work(struct work_struct *work)
{
	struct raft_group *g = container_of(work, struct raft_group, end);

	group_close(g);
	raft_group_put(g);
	module_put(THIS_MODULE);
}

/*
 * No process is left in the namespace, so no group can be started there.  Our sockets do not pin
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
 * raft_netns_init - register the per-namespace state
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
 * Context: module exit.  No group is running, because a running group pins the module.
 */
void raft_netns_exit(void)
{
	unregister_pernet_subsys(&netns_ops);
	destroy_workqueue(netns_wq);
}
