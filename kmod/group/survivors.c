// SPDX-License-Identifier: GPL-2.0
/*
 * survivors.c - tracks the processes and the disks of a service that have outlived SIGKILL.
 *
 * A process that is blocked on a disk cannot be killed, and may still write. A mount, or a write
 * through io_uring, can even outlive the last process. The next leader must not start the service
 * beside them. They can outlive raftctl, and even its group, so the module watches the service's
 * control group and disks. A watch belongs to the group's name in its network namespace, and
 * therefore survives a restart of the node. It ends when the control group is empty, and each disk
 * has been idle since.
 */
#include <linux/cgroup.h>
#include <linux/kdev_t.h>
#include <linux/list.h>
#include <linux/rcupdate.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <linux/string.h>

#include "compat.h"
#include "raft_group.h"
#include "survivors.h"

#ifdef CONFIG_CGROUPS

struct survivor_watch {
	struct list_head node;
	struct cgroup *cgroup;		/* NULL once it has been empty */
	struct raft_ioc_disks busy;	/* the disks that have not been idle since */
	u64 net_cookie;
	char name[RAFT_NAME_LEN];
};

static DEFINE_SPINLOCK(survivors_lock);
static LIST_HEAD(survivor_watches);

static void survivor_cgroup_set(struct survivor_watch *w, struct cgroup *cgroup)
{
	if (w->cgroup)
		cgroup_put(w->cgroup);
	w->cgroup = cgroup;
}

static void survivor_watch_end(struct survivor_watch *w)
{
	list_del(&w->node);
	survivor_cgroup_set(w, NULL);
	kfree(w);
}

static bool survivor_disk_is_busy(const struct raft_ioc_disk *disk)
{
	struct block_device *bdev;
	bool busy = false;

	rcu_read_lock();
	bdev = raft_bdev_find_rcu(new_decode_dev(disk->dev));
	if (bdev)
		busy = disk->flags & RAFT_DISK_RAW ? raft_bdev_is_writing(bdev) :
						     raft_bdev_is_claimed(bdev);
	rcu_read_unlock();
	return busy;
}

/* Does anything remain?  Forget what has ended, because a later user is not part of the service. */
static bool survivor_watch_update(struct survivor_watch *w)
{
	u32 i, n = 0;

	if (w->cgroup && cgroup_is_populated(w->cgroup))
		return true;
	survivor_cgroup_set(w, NULL);
	for (i = 0; i < w->busy.n_disks; i++)
		if (survivor_disk_is_busy(&w->busy.disks[i]))
			w->busy.disks[n++] = w->busy.disks[i];
	w->busy.n_disks = n;
	return n;
}

/* Return the watch of @g, or NULL. End all finished watches, since a stopped group never looks. */
static struct survivor_watch *survivor_watch_find(const struct raft_group *g)
{
	struct survivor_watch *w, *next, *found = NULL;

	lockdep_assert_held(&survivors_lock);
	list_for_each_entry_safe(w, next, &survivor_watches, node) {
		if (!survivor_watch_update(w))
			survivor_watch_end(w);
		else if (w->net_cookie == g->net_cookie && !strcmp(w->name, g->params.ioc.name))
			found = w;
	}
	return found;
}

/* Replace the watched @cgroup or @disks of @g, and keep the part whose argument is NULL. */
static int survivor_watch_set(const struct raft_group *g, struct cgroup *cgroup,
			      const struct raft_ioc_disks *disks)
{
	struct survivor_watch *spare = kzalloc(sizeof(*spare), GFP_KERNEL), *w;

	if (!spare)
		return -ENOMEM;
	spin_lock(&survivors_lock);
	w = survivor_watch_find(g);
	if (!w) {
		swap(w, spare);
		w->net_cookie = g->net_cookie;
		strscpy(w->name, g->params.ioc.name, sizeof(w->name));
		list_add(&w->node, &survivor_watches);
	}
	if (cgroup)
		survivor_cgroup_set(w, cgroup);
	if (disks)
		w->busy = *disks;
	/* The caller may reuse an empty control group at once, for processes that are alive. */
	if (!survivor_watch_update(w))
		survivor_watch_end(w);
	spin_unlock(&survivors_lock);
	kfree(spare);
	return 0;
}

/**
 * raft_survivors_watch - watch a control group whose processes have been killed
 * @g: the group, which may have stopped; its previous control group is no longer watched
 * @cgroup_fd: the caller's descriptor of the control group's directory
 *
 * Return: 0; -EINVAL if @cgroup_fd is no control group of version 2; -ENOMEM.
 */
int raft_survivors_watch(const struct raft_group *g, int cgroup_fd)
{
	struct cgroup *cgroup = cgroup_get_from_fd(cgroup_fd);
	int err;

	if (IS_ERR(cgroup))
		return -EINVAL;
	err = survivor_watch_set(g, cgroup, NULL);
	if (err)
		cgroup_put(cgroup);
	return err;
}

/* Watch the validated @disks instead of the previous ones of @g.  Returns 0 or -ENOMEM. */
int raft_survivors_watch_disks(const struct raft_group *g, const struct raft_ioc_disks *disks)
{
	return survivor_watch_set(g, NULL, disks);
}

/* Does the watched control group of @g still have processes, or is a watched disk still busy? */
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
