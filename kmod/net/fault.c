// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - dropping, delaying and duplicating messages, in debug builds only.
 *
 * Each group has a list of rules, which apply at the sender before fragmentation.  The oldest
 * matching rule wins.  Runs in the owner thread.  dev/fault.c parses the commands.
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
 * struct fault_msg - a message that a rule holds back
 * @node: entry in fault_rule.held, in sending order
 * @m: the message without its entries
 * @enc: the encoded message; holds references to its payloads
 * @data: storage for @enc.head
 */
struct fault_msg {
	struct list_head node;
	struct raft_msg m;
	struct raft_encoded enc;
	u8 data[];
};

/**
 * struct fault_rule - a rule that drops or holds matching messages
 * @node: entry in raft_faults.rules, oldest first
 * @name: name of a hold rule, or "" for a drop rule
 * @type: enum raft_msg_type, 0 for any
 * @to: node id, 0 for any
 * @left: number of messages still to match, or U32_MAX for no limit
 * @over: the rule was released, and no longer matches
 * @held: the messages held back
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
 * @rules: list of struct fault_rule
 * @n_rules: length of @rules
 * @down: ids of the nodes to which all messages are dropped; 0 marks a free slot
 * @paused: the group's owner thread is paused
 */
struct raft_faults {
	struct list_head rules;
	u32 n_rules;
	u32 down[RAFT_MAX_PEERS];
	bool paused;
};

/* Allocate an empty set of faults.  May sleep. */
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

/* Free the faults of a link that is no longer in use.  May sleep. */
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

/* Return the slot of @id in @f->down, or NULL.  An @id of 0 finds a free slot. */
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
		return;		/* the message is lost, so the test will fail */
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

/* Apply the rules to an outgoing message.  Returns true if it is dropped or held. */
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
 * raft_net_drop - add a rule that drops or holds outgoing messages
 * @link: the group
 * @name: name under which to hold the messages, or "" to drop them
 * @type: enum raft_msg_type, 0 for any
 * @to: node id of the receiver, 0 for any
 * @count: number of messages to match, or 0 for no limit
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
 * raft_net_undrop - remove all drop rules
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
 * raft_net_release - send the messages that a rule has held
 * @link: the group
 * @name: name of the hold rule
 * @release: true to end an active rule; false to resend the messages of a released rule
 *
 * The messages bypass all rules, and raft_net_cut().
 *
 * Return: 0, or -ENOENT if there is no such rule.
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
 * raft_net_cut - drop all messages to a node, before any rule applies
 * @link: the group
 * @id: node id, not 0; the node need not be a member yet
 * @cut: true to start dropping, false to stop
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

/* Pause or resume the group's owner thread.  The group's clock keeps running. */
void raft_net_pause(struct raft_link *link, bool pause)
{
	link->faults->paused = pause;
}

bool raft_net_paused(const struct raft_link *link)
{
	return link->faults->paused;
}

/* Print the group's active faults to @m. */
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
