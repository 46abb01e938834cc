// SPDX-License-Identifier: GPL-2.0
/*
 * sysfs_peer.c - /sys/class/raft/<group>/peers/<id>/: a directory for each member.
 *
 * The attributes show the group's published state.  sysfs.c triggers the creation and removal of
 * the directories.
 */
#include <linux/errno.h>
#include <linux/kobject.h>
#include <linux/ktime.h>
#include <linux/printk.h>
#include <linux/slab.h>
#include <linux/socket.h>
#include <linux/sysfs.h>

#include "group/raft_group.h"
#include "lib/address.h"
#include "raft_dev.h"

/**
 * struct raft_sysfs_peer - peers/<id>/
 * @kobj: the directory
 * @group: the group; valid while @kobj is in sysfs
 * @id: node id, constant
 */
struct raft_sysfs_peer {
	struct kobject kobj;
	struct raft_group *group;
	u32 id;
};

/**
 * struct raft_peer_view - the published state of one member
 * @pub: the published state of the whole group
 * @m: the member in the configuration
 * @st: the member's replication progress, or NULL if the member is this node
 * @heard: when the member's last message arrived, ktime ns; 0 if none has
 * @foreign: the wrong group id that the member sends, or 0
 * @key: id of the key that the member last used, 0 if none
 * @flow: congestion control state and transfer statistics for the member
 * @log_needed: the LogSize that would have let the member catch up after a snapshot, or 0
 */
struct raft_peer_view {
	const struct raft_published *pub;
	const struct raft_member *m;
	const struct raft_peer_status *st;
	u64 heard;
	u64 foreign;
	u32 key;
	struct raft_flow_status flow;
	u64 log_needed;
};

/**
 * struct raft_peer_attr - a sysfs attribute of a peer
 * @attr: name and mode
 * @show: prints the attribute's value
 */
struct raft_peer_attr {
	struct attribute attr;
	ssize_t (*show)(const struct raft_peer_view *v, char *buf);
};

#define RAFT_PEER_ATTR(_name)						\
static struct raft_peer_attr raft_peer_attr_##_name = {			\
	.attr = { .name = __stringify(_name), .mode = 0444 },		\
	.show = raft_peer_##_name,					\
}

static ssize_t raft_peer_address(const struct raft_peer_view *v, char *buf)
{
	struct raft_ioc_member m = { .id = v->m->id };

	if (raft_address_decode(&m, v->m->addr))
		return sysfs_emit(buf, "unknown\n");
	if (m.family == AF_INET)
		return sysfs_emit(buf, "%pI4:%u\n", m.addr, m.port);
	if (m.scope_id)
		return sysfs_emit(buf, "[%pI6c%%%u]:%u\n", m.addr, m.scope_id,
				  m.port);
	return sysfs_emit(buf, "[%pI6c]:%u\n", m.addr, m.port);
}
RAFT_PEER_ATTR(address);

static bool raft_peer_led(const struct raft_peer_view *v)
{
	return v->pub->st.role == RAFT_LEADER;
}

/* Only a leader knows match indexes; other nodes show 0.  Its own match is its durable index. */
static ssize_t raft_peer_match(const struct raft_peer_view *v, char *buf)
{
	u64 match = 0;

	if (raft_peer_led(v))
		match = v->st ? v->st->match : v->pub->st.durable;
	return sysfs_emit(buf, "%llu\n", match);
}
RAFT_PEER_ATTR(match);

static ssize_t raft_peer_next(const struct raft_peer_view *v, char *buf)
{
	u64 next = 0;

	if (raft_peer_led(v))
		next = v->st ? v->st->next : v->pub->st.last + 1;
	return sysfs_emit(buf, "%llu\n", next);
}
RAFT_PEER_ATTR(next);

static ssize_t raft_peer_state(const struct raft_peer_view *v, char *buf)
{
	const char *word = "unknown";

	if (!v->st)
		word = "self";
	else if (raft_peer_led(v))
		word = raft_progress_name(v->st->state);
	return sysfs_emit(buf, "%s\n", word);
}
RAFT_PEER_ATTR(state);

static ssize_t raft_peer_active(const struct raft_peer_view *v, char *buf)
{
	return sysfs_emit(buf, "%d\n",
			  raft_peer_led(v) && (!v->st || v->st->active));
}
RAFT_PEER_ATTR(active);

static ssize_t raft_peer_heard_ms(const struct raft_peer_view *v, char *buf)
{
	if (!v->st)
		return sysfs_emit(buf, "0\n");
	if (!v->heard)
		return sysfs_emit(buf, "-1\n");
	return sysfs_emit(buf, "%llu\n",
			  div_u64(ktime_get_ns() - v->heard, NSEC_PER_MSEC));
}
RAFT_PEER_ATTR(heard_ms);

static ssize_t raft_peer_learner(const struct raft_peer_view *v, char *buf)
{
	return sysfs_emit(buf, "%d\n", !!(v->m->flags & RAFT_MEMBER_LEARNER));
}
RAFT_PEER_ATTR(learner);

static ssize_t raft_peer_flags(const struct raft_peer_view *v, char *buf)
{
	u32 flags = v->m->flags;

	return sysfs_emit(buf, "%s%s%s%s\n",
			  flags & RAFT_MEMBER_WITNESS ? "witness" :
			  flags & RAFT_MEMBER_LEARNER ? "learner" : "voter",
			  flags & RAFT_MEMBER_OLD ? " old" : "",
			  flags & RAFT_MEMBER_GONE ? " gone" : "",
			  flags & RAFT_MEMBER_PROMOTE ? " promote" : "");
}
RAFT_PEER_ATTR(flags);

/* Only the leader learns its peers' priorities.  This node's own is among the group's settings. */
static ssize_t raft_peer_priority(const struct raft_peer_view *v, char *buf)
{
	u32 priority = 0;

	if (v->st && raft_peer_led(v))
		priority = v->st->priority;
	return sysfs_emit(buf, "%u\n", priority);
}
RAFT_PEER_ATTR(priority);

/* Shows 0 if the peer has not reported its election timeout. */
static ssize_t raft_peer_election_timeout_ms(const struct raft_peer_view *v,
					     char *buf)
{
	u64 ns = v->st ? v->st->election_timeout : 0;

	return sysfs_emit(buf, "%llu\n", div_u64(ns, NSEC_PER_MSEC));
}
RAFT_PEER_ATTR(election_timeout_ms);

static ssize_t raft_peer_full(const struct raft_peer_view *v, char *buf)
{
	return sysfs_emit(buf, "%d\n", raft_peer_led(v) && v->st && v->st->full);
}
RAFT_PEER_ATTR(full);

static ssize_t raft_peer_other_group(const struct raft_peer_view *v, char *buf)
{
	return sysfs_emit(buf, "0x%016llx\n", v->foreign);
}
RAFT_PEER_ATTR(other_group);

static ssize_t raft_peer_key(const struct raft_peer_view *v, char *buf)
{
	int len = raft_sysfs_key(buf, 0, v->st ? v->key : v->pub->keys.id[0]);

	return len + sysfs_emit_at(buf, len, "\n");
}
RAFT_PEER_ATTR(key);

#define RAFT_PEER_NUMBER(_name, _field)						\
static ssize_t raft_peer_##_name(const struct raft_peer_view *v, char *buf)	\
{										\
	return sysfs_emit(buf, "%llu\n", (u64)v->_field);			\
}										\
RAFT_PEER_ATTR(_name)

RAFT_PEER_NUMBER(rtt_ns, flow.rtt);
RAFT_PEER_NUMBER(window_bytes, flow.window);
RAFT_PEER_NUMBER(sent_bytes, flow.sent);
RAFT_PEER_NUMBER(resent_bytes, flow.resent);
RAFT_PEER_NUMBER(snapshot_acked, flow.snapshot_acked);
RAFT_PEER_NUMBER(snapshot_total, flow.snapshot_total);
RAFT_PEER_NUMBER(log_size_needed, log_needed);

static struct attribute *raft_peer_attrs[] = {
	&raft_peer_attr_address.attr,
	&raft_peer_attr_match.attr,
	&raft_peer_attr_next.attr,
	&raft_peer_attr_state.attr,
	&raft_peer_attr_active.attr,
	&raft_peer_attr_heard_ms.attr,
	&raft_peer_attr_learner.attr,
	&raft_peer_attr_flags.attr,
	&raft_peer_attr_priority.attr,
	&raft_peer_attr_election_timeout_ms.attr,
	&raft_peer_attr_other_group.attr,
	&raft_peer_attr_full.attr,
	&raft_peer_attr_key.attr,
	&raft_peer_attr_rtt_ns.attr,
	&raft_peer_attr_window_bytes.attr,
	&raft_peer_attr_sent_bytes.attr,
	&raft_peer_attr_resent_bytes.attr,
	&raft_peer_attr_snapshot_acked.attr,
	&raft_peer_attr_snapshot_total.attr,
	&raft_peer_attr_log_size_needed.attr,
	NULL
};
ATTRIBUTE_GROUPS(raft_peer);

/* Fill in @v for node @id.  Returns false for an ex-member whose directory is not removed yet. */
static bool raft_peer_find(struct raft_peer_view *v, u32 id)
{
	const struct raft_published *pub = v->pub;
	u32 i;

	for (i = 0; i < pub->conf.n; i++)
		if (pub->conf.m[i].id == id)
			v->m = &pub->conf.m[i];
	for (i = 0; i < pub->st.n_peers && i < RAFT_MAX_NODES; i++) {
		if (pub->st.peers[i].id != id)
			continue;
		v->st = &pub->st.peers[i];
		v->flow = pub->peer_flow[i];
		v->log_needed = pub->peer_log_needed[i];
		v->heard = pub->peer_heard[i];
		v->foreign = pub->peer_foreign[i];
		v->key = pub->peer_key[i];
	}
	return v->m;
}

static ssize_t raft_peer_show(struct kobject *kobj, struct attribute *attr,
			      char *buf)
{
	struct raft_sysfs_peer *p =
		container_of(kobj, struct raft_sysfs_peer, kobj);
	struct raft_peer_attr *a =
		container_of(attr, struct raft_peer_attr, attr);
	struct raft_published *pub = raft_sysfs_published(p->group);
	struct raft_peer_view v = { .pub = pub };
	ssize_t len = -ENODEV;

	if (!pub)
		return -ENOMEM;
	if (raft_peer_find(&v, p->id))
		len = a->show(&v, buf);
	kfree(pub);
	return len;
}

static const struct sysfs_ops raft_peer_ops = {
	.show = raft_peer_show,
};

static void raft_peer_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct raft_sysfs_peer, kobj));
	raft_sysfs_gone();
}

static const struct kobj_type raft_peer_type = {
	.release = raft_peer_release,
	.sysfs_ops = &raft_peer_ops,
	.default_groups = raft_peer_groups,
};

static int raft_peer_add(struct raft_sysfs_peers *ps,
			 struct raft_sysfs_peer **place, u32 id)
{
	struct raft_sysfs_peer *p = kzalloc(sizeof(*p), GFP_KERNEL);
	int err;

	if (!p)
		return -ENOMEM;
	p->group = ps->group;
	p->id = id;
	raft_sysfs_born();
	err = kobject_init_and_add(&p->kobj, &raft_peer_type, ps->dir, "%u",
				   id);
	if (err) {
		kobject_put(&p->kobj);
		return err;
	}
	*place = p;
	return 0;
}

static void raft_peer_del(struct raft_sysfs_peer **place)
{
	struct raft_sysfs_peer *p = *place;

	*place = NULL;
	kobject_del(&p->kobj);
	kobject_put(&p->kobj);
}

static bool raft_peer_is_member(const struct raft_membership *c, u32 id)
{
	u32 i;

	for (i = 0; i < c->n; i++)
		if (c->m[i].id == id)
			return true;
	return false;
}

/* Return the slot that holds the directory of node @id, or NULL.  An @id of 0 finds a free slot. */
static struct raft_sysfs_peer **raft_peer_place(struct raft_sysfs_peers *ps,
						u32 id)
{
	u32 i;

	for (i = 0; i < RAFT_NODES_MAX; i++)
		if ((ps->peer[i] ? ps->peer[i]->id : 0) == id)
			return &ps->peer[i];
	return NULL;
}

/**
 * raft_sysfs_peers_follow() - add and remove directories to match a configuration
 * @ps: the peers/ directory
 * @c: the configuration
 *
 * Waits for processes that read a file of a removed member.
 *
 * Context: the group's notify work, or setup before that work can run.  May sleep.
 */
void raft_sysfs_peers_follow(struct raft_sysfs_peers *ps,
			     const struct raft_membership *c)
{
	int err = ps->dir ? 0 : -ENOMEM;
	u32 i;

	for (i = 0; i < RAFT_NODES_MAX; i++)
		if (ps->peer[i] && !raft_peer_is_member(c, ps->peer[i]->id))
			raft_peer_del(&ps->peer[i]);
	for (i = 0; i < c->n && !err; i++)
		if (!raft_peer_place(ps, c->m[i].id))
			err = raft_peer_add(ps, raft_peer_place(ps, 0),
					    c->m[i].id);
	/* Not fatal: the group does not need these directories, and raftctl uses ioctls. */
	if (err)
		pr_warn("%s: sysfs does not show all members (error %d); raftctl status does\n",
			ps->group->params.ioc.name, err);
}

/**
 * raft_sysfs_peers_add() - create peers/, with a directory for each current member
 * @ps: the structure to initialize
 * @g: the group
 * @parent: the directory of the group
 *
 * Context: process, may sleep.
 */
void raft_sysfs_peers_add(struct raft_sysfs_peers *ps, struct raft_group *g,
			  struct kobject *parent)
{
	ps->group = g;
	ps->dir = kobject_create_and_add("peers", parent);
	raft_sysfs_peers_follow(ps, &g->pub.conf);
}

/**
 * raft_sysfs_peers_del() - remove peers/
 * @ps: the peers/ directory; raft_sysfs_peers_follow() must no longer be called on it
 *
 * Context: process, may sleep.
 */
void raft_sysfs_peers_del(struct raft_sysfs_peers *ps)
{
	u32 i;

	for (i = 0; i < RAFT_NODES_MAX; i++)
		if (ps->peer[i])
			raft_peer_del(&ps->peer[i]);
	if (!ps->dir)
		return;
	kobject_del(ps->dir);
	kobject_put(ps->dir);
}
