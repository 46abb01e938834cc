// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - a network that loses, keeps back and copies messages: debug builds only.
 *
 * Owns the rules of a group.  A rule acts at the sender, before there is a datagram.  Rules are
 * looked at in the order in which they were given, and the first that matches wins.  Runs in
 * the owner thread.  dev/fault.c has the words for it.
 */
#include <linux/list.h>
#include <linux/mm.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "lib/payload.h"
#include "internal.h"
#include "trace.h"

#define FAULT_RULES	64

/**
 * struct fault_msg - a message that is kept back
 * @node: in the order of sending
 * @m: the message without its entries
 * @enc: encoded, its head at @data, its payloads referenced
 * @data: see @enc
 */
struct fault_msg {
	struct list_head node;
	struct raft_msg m;
	struct raft_encoded enc;
	u8 data[];
};

/**
 * struct fault_rule - drop or hold
 * @node: in the order of the commands
 * @name: of a hold, "" for a drop
 * @type: enum raft_msg_type, 0 for any
 * @to: node id, 0 for any
 * @left: messages to match yet, U32_MAX for ever
 * @over: released: matches nothing any more
 * @held: messages that a hold has kept
 */
struct fault_rule {
	struct list_head node;
	char name[RAFT_FAULT_NAME];
	u8 type;
	u32 to;
	u32 left;
	bool over;
	struct list_head held;
};

/**
 * struct raft_faults - the faults of a group
 * @rules: struct fault_rule
 * @n_rules: how many
 * @down: nodes to which the link is down, 0 for a free place
 * @paused: the owner does nothing for the group
 */
struct raft_faults {
	struct list_head rules;
	u32 n_rules;
	u32 down[RAFT_MAX_PEERS];
	bool paused;
};

/* No faults.  May sleep. */
int raft_fault_init(struct raft_link *link)
{
	link->faults = kzalloc(sizeof(*link->faults), GFP_KERNEL);
	if (!link->faults)
		return -ENOMEM;
	INIT_LIST_HEAD(&link->faults->rules);
	return 0;
}

static void rule_free(struct raft_faults *f, struct fault_rule *rule)
{
	struct fault_msg *msg, *next;

	list_for_each_entry_safe(msg, next, &rule->held, node) {
		raft_payload_put(msg->enc.command);
		raft_payload_put(msg->enc.chunk);
		kvfree(msg);
	}
	list_del(&rule->node);
	kfree(rule);
	f->n_rules--;
}

/* Nobody uses the link any more.  May sleep. */
void raft_fault_free(struct raft_link *link)
{
	struct fault_rule *rule, *next;

	if (!link->faults)
		return;
	list_for_each_entry_safe(rule, next, &link->faults->rules, node)
		rule_free(link->faults, rule);
	kfree(link->faults);
	link->faults = NULL;
}

/* Where @id is among the links that are down; 0: a free place. */
static u32 *down_find(struct raft_faults *f, u32 id)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(f->down); i++)
		if (f->down[i] == id)
			return &f->down[i];
	return NULL;
}

static void keep_back(struct fault_rule *rule, const struct raft_msg *m,
		      const struct raft_encoded *enc)
{
	struct fault_msg *msg = kvmalloc(struct_size(msg, data, enc->head_len),
					 GFP_NOIO);

	if (!msg)
		return;		/* lost; a test that has no memory fails */
	msg->m = *m;
	msg->enc = *enc;
	memcpy(msg->data, enc->head, enc->head_len);
	msg->enc.head = msg->data;
	raft_payload_get(enc->command);
	raft_payload_get(enc->chunk);
	list_add_tail(&msg->node, &rule->held);
}

static void trace_dropped(const struct raft_link *link, const struct raft_msg *m)
{
	trace_raft_drop(link->name, link->node_id, RAFT_DROP_FAULT, m->type);
}

/* True if a message that leaves is lost or kept back. */
bool raft_fault_lost(struct raft_link *link, const struct raft_msg *m,
		     const struct raft_encoded *enc)
{
	struct raft_faults *f = link->faults;
	struct fault_rule *rule;

	if (down_find(f, m->to)) {
		trace_dropped(link, m);
		return true;
	}
	list_for_each_entry(rule, &f->rules, node) {
		if (rule->over || !rule->left ||
		    (rule->type && rule->type != m->type) ||
		    (rule->to && rule->to != m->to))
			continue;
		if (rule->left != U32_MAX)
			rule->left--;
		if (*rule->name)
			keep_back(rule, m, enc);
		else
			trace_dropped(link, m);
		return true;
	}
	return false;
}

/**
 * raft_net_drop - lose the next messages, or keep them back
 * @link: the group
 * @name: to find those that are kept back, or "" to lose them
 * @type: enum raft_msg_type, 0 for any
 * @to: node id of the receiver, 0 for any
 * @count: how many, 0 for all
 *
 * Return: 0, -ENOSPC with too many rules, -ENOMEM.
 */
int raft_net_drop(struct raft_link *link, const char *name, u8 type, u32 to,
		  u32 count)
{
	struct raft_faults *f = link->faults;
	struct fault_rule *rule;

	if (f->n_rules == FAULT_RULES)
		return -ENOSPC;
	rule = kzalloc(sizeof(*rule), GFP_NOIO);
	if (!rule)
		return -ENOMEM;
	strscpy(rule->name, name, sizeof(rule->name));
	rule->type = type;
	rule->to = to;
	rule->left = count ? count : U32_MAX;
	INIT_LIST_HEAD(&rule->held);
	list_add_tail(&rule->node, &f->rules);
	f->n_rules++;
	return 0;
}

/**
 * raft_net_undrop - lose no more messages
 * @link: the group
 */
void raft_net_undrop(struct raft_link *link)
{
	struct fault_rule *rule, *next;

	list_for_each_entry_safe(rule, next, &link->faults->rules, node)
		if (!*rule->name)
			rule_free(link->faults, rule);
}

/**
 * raft_net_release - send what was kept back
 * @link: the group
 * @name: of the messages
 * @release: true: and keep no more back; false: again, after their release
 *
 * Also over links that are down; rules do not see the messages a second time.
 *
 * Return: 0, or -ENOENT without such messages.
 */
int raft_net_release(struct raft_link *link, const char *name, bool release)
{
	struct fault_rule *rule;
	struct fault_msg *msg;

	list_for_each_entry(rule, &link->faults->rules, node) {
		/* A name may be used again after its release. */
		if (strcmp(rule->name, name) || rule->over == release)
			continue;
		rule->over = true;
		list_for_each_entry(msg, &rule->held, node)
			raft_send_encoded(link, &msg->m, &msg->enc);
		return 0;
	}
	return -ENOENT;
}

/**
 * raft_net_cut - lose all messages to a node, before a rule sees them
 * @link: the group
 * @id: node id, not 0; the node need not be a member yet
 * @cut: false: no more
 *
 * Return: 0, or -ENOSPC with too many such nodes.
 */
int raft_net_cut(struct raft_link *link, u32 id, bool cut)
{
	u32 *place = down_find(link->faults, id);

	if (!place && cut)
		place = down_find(link->faults, 0);
	if (place)
		*place = cut ? id : 0;
	return place || !cut ? 0 : -ENOSPC;
}

/**
 * raft_net_pause - stop the thread of a group, or let it go on
 * @link: the group
 * @pause: true to stop it; its clock runs on
 */
void raft_net_pause(struct raft_link *link, bool pause)
{
	link->faults->paused = pause;
}

/**
 * raft_net_paused - must the owner leave a group alone?
 * @link: the group
 *
 * Return: true if so.
 */
bool raft_net_paused(const struct raft_link *link)
{
	return link->faults->paused;
}

/**
 * raft_net_show_faults - list the faults in force
 * @link: the group
 * @m: where to
 */
void raft_net_show_faults(struct raft_link *link, struct seq_file *m)
{
	struct raft_faults *f = link->faults;
	struct fault_rule *rule;
	struct fault_msg *msg;
	u32 i, n;

	seq_puts(m, "links_down");
	for (i = 0; i < ARRAY_SIZE(f->down); i++)
		if (f->down[i])
			seq_printf(m, " %u", f->down[i]);
	seq_putc(m, '\n');
	list_for_each_entry(rule, &f->rules, node) {
		n = 0;
		list_for_each_entry(msg, &rule->held, node)
			n++;
		seq_printf(m, "%s %s type %u to %u left %u held %u%s\n",
			   *rule->name ? "hold" : "drop", rule->name,
			   rule->type, rule->to, rule->left, n,
			   rule->over ? " released" : "");
	}
}
