// SPDX-License-Identifier: GPL-2.0
/*
 * survivors.c - tracks the processes of a service that have outlived SIGKILL.
 *
 * A process that is blocked on a disk cannot be killed, and may still write. The next leader must
 * not start the service beside it. Such a process can outlive raftctl, and even its group, so the
 * module watches its control group. A watch belongs to the group's name in its network namespace,
 * and therefore survives a restart of the node. It ends when the control group is empty.
 */
#include <linux/cgroup.h>
#include <linux/list.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <linux/string.h>

#include "raft_group.h"
#include "survivors.h"

#ifdef CONFIG_CGROUPS

struct survivor_watch {
	struct list_head node;
	struct cgroup *cgroup;
	u64 net_cookie;
	char name[RAFT_NAME_LEN];
};

static DEFINE_SPINLOCK(survivors_lock);
static LIST_HEAD(survivor_watches);

static void survivor_watch_end(struct survivor_watch *w)
{
	list_del(&w->node);
	cgroup_put(w->cgroup);
	kfree(w);
}

/* Return the watch of @g, or NULL. End all finished watches, since a stopped group never looks. */
static struct survivor_watch *survivor_watch_find(const struct raft_group *g)
{
	struct survivor_watch *w, *next, *found = NULL;

	lockdep_assert_held(&survivors_lock);
	list_for_each_entry_safe(w, next, &survivor_watches, node) {
		if (!cgroup_is_populated(w->cgroup))
			survivor_watch_end(w);
		else if (w->net_cookie == g->net_cookie && !strcmp(w->name, g->params.ioc.name))
			found = w;
	}
	return found;
}

/**
 * raft_survivors_watch - watch a control group whose processes have been killed
 * @g: the group, which may have stopped; its previous watch ends
 * @cgroup_fd: the caller's descriptor of the control group's directory
 *
 * Return: 0; -EINVAL if @cgroup_fd is no control group of version 2; -ENOMEM.
 */
int raft_survivors_watch(const struct raft_group *g, int cgroup_fd)
{
	struct survivor_watch *w = kzalloc(sizeof(*w), GFP_KERNEL), *old;

	if (!w)
		return -ENOMEM;
	w->cgroup = cgroup_get_from_fd(cgroup_fd);
	if (IS_ERR(w->cgroup)) {
		kfree(w);
		return -EINVAL;
	}
	w->net_cookie = g->net_cookie;
	strscpy(w->name, g->params.ioc.name, sizeof(w->name));
	spin_lock(&survivors_lock);
	old = survivor_watch_find(g);
	/* Add before ending the old watch: readers test for an empty list without the lock. */
	list_add(&w->node, &survivor_watches);
	if (old)
		survivor_watch_end(old);
	/* The caller may reuse an empty control group at once, for processes that are alive. */
	if (!cgroup_is_populated(w->cgroup))
		survivor_watch_end(w);
	spin_unlock(&survivors_lock);
	return 0;
}

/* Does the watched control group of @g still have processes? */
bool raft_survivors_remain(const struct raft_group *g)
{
	bool remain;

	if (likely(list_empty(&survivor_watches)))
		return false;
	spin_lock(&survivors_lock);
	remain = survivor_watch_find(g);
	spin_unlock(&survivors_lock);
	return remain;
}

/* End all watches when the module is unloaded. */
void raft_survivors_exit(void)
{
	struct survivor_watch *w, *next;

	list_for_each_entry_safe(w, next, &survivor_watches, node)
		survivor_watch_end(w);
}

#endif /* CONFIG_CGROUPS */
