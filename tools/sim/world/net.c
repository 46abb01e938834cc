// SPDX-License-Identifier: GPL-2.0
/*
 * net.c - message delivery and network faults.
 *
 * A message on a cut link is lost. Otherwise the first matching drop or hold rule takes it. Any
 * other message may be lost, duplicated or delayed at random. Links are FIFO unless reordering is
 * enabled. If datagrams are simulated, datagram.c applies the random faults to each datagram
 * instead.
 */
#include <stdlib.h>

#include "world.h"

#define CLASSES	4

static const u32 class_size[CLASSES] = { 0, 8, 64, RAFT_MAX_BATCH };
static struct sim_msg *spare[CLASSES];

/**
 * sim_msg_new() - memory for a message, or for entries that are read from a disk
 * @n_entries: number of entries, at most
 *
 * Return: a message with one reference; its entries are not filled in.
 */
struct sim_msg *sim_msg_new(u32 n_entries)
{
	struct sim_msg *msg;
	u32 c = 0;

	while (class_size[c] < n_entries)
		c++;
	msg = spare[c];
	if (msg)
		spare[c] = msg->next;
	else
		msg = sim_alloc(sizeof(*msg) + class_size[c] *
				sizeof(msg->e[0]));
	msg->refs = 1;
	msg->class = c;
	msg->next = NULL;
	return msg;
}

/**
 * sim_msg_put() - drop a reference to a message
 * @msg: message
 */
void sim_msg_put(struct sim_msg *msg)
{
	u32 i;

	if (--msg->refs)
		return;
	for (i = 0; i < msg->m.n_entries; i++)
		if (msg->e[i].payload)
			raft_payload_put(msg->e[i].payload);
#ifdef __SANITIZE_ADDRESS__
	free(msg);
#else
	msg->next = spare[msg->class];
	spare[msg->class] = msg;
#endif
}

static struct sim_msg *msg_copy(struct sim *s, struct sim_node *from,
				const struct raft_msg *m)
{
	bool entries = m->type == RAFT_MSG_APPEND ||
		       m->type == RAFT_MSG_FORWARD ||
		       m->type == RAFT_MSG_SNAPSHOT;
	struct sim_msg *msg;
	u32 i;

	msg = sim_msg_new(entries ? m->n_entries : 0);
	msg->m = *m;
	if (!entries)
		msg->m.n_entries = 0;
	if (m->type == RAFT_MSG_SNAPSHOT) {
		msg->e[0] = raft_msg_chunk(m);
		msg->e[0].payload = sim_snapshot_part(s, from, m);
	}
	for (i = 0; i < msg->m.n_entries && m->type != RAFT_MSG_SNAPSHOT; i++) {
		raft_msg_entry(from->r, m, i, &msg->e[i]);
		msg->e[i].flags = 0;
		if (msg->e[i].payload)
			raft_payload_get(msg->e[i].payload);
	}
	msg->m.entries = msg->e;
	return msg;
}

static void fly(struct sim *s, struct sim_msg *msg, bool may_reorder)
{
	struct sim_net *net = &s->net;
	u64 *floor = &net->floor[msg->m.from][msg->m.to];
	struct sim_event ev = { .kind = SIM_DELIVER, .msg = msg };
	u64 delay = net->delay_min;

	if (net->delay_max > net->delay_min)
		delay = sim_range(s, net->delay_min, net->delay_max);
	ev.time = s->now + delay;
	if (may_reorder && sim_chance(s, net->reorder)) {
		/* Delay the message so that later ones overtake it. */
		ev.time += sim_range(s, 1, 4 * net->delay_max + 1000000);
	} else {
		ev.time = max(ev.time, *floor);
		*floor = ev.time;
	}
	msg->refs++;
	sim_schedule(s, &ev);
}

static bool matches(const struct sim_rule *rule, const struct raft_msg *m)
{
	return (!rule->limited || rule->left) &&
	       (!rule->msg || rule->msg == m->type) &&
	       (!rule->from || rule->from == m->from) &&
	       (!rule->to || rule->to == m->to);
}

/* Returns true if a drop or hold took the message. */
static bool taken(struct sim *s, struct sim_msg *msg)
{
	struct sim_rule *rule;

	for (rule = s->net.rules; rule; rule = rule->next)
		if (matches(rule, &msg->m))
			break;
	if (!rule)
		return false;
	if (rule->limited)
		rule->left--;
	if (!rule->name) {
		sim_trace_msg(s, "drop", &msg->m);
		return true;
	}
	sim_trace_msg(s, "hold", &msg->m);
	msg->refs++;
	*rule->last = msg;
	rule->last = &msg->next;
	return true;
}

/**
 * sim_send() - a message leaves a node
 * @s: simulation
 * @from: sender
 * @m: message from the core's latest step
 */
void sim_send(struct sim *s, struct sim_node *from, const struct raft_msg *m)
{
	struct sim_msg *msg;

	s->count->messages++;
	s->count->quiet += !!(m->flags & RAFT_MSG_QUIET);
	if (s->net.cut[m->from][m->to]) {
		s->count->lost++;
		sim_trace_msg(s, "cut ", m);
		return;
	}
	msg = msg_copy(s, from, m);
	/* If the snapshot is damaged, its last bytes cannot be read. */
	if (m->type == RAFT_MSG_SNAPSHOT && m->chunk.len && !msg->e[0].payload) {
		sim_msg_put(msg);
		return;
	}
	if (taken(s, msg)) {
		sim_msg_put(msg);
		return;
	}
	if (s->net.datagrams) {
		sim_trace_msg(s, "send", m);
		sim_datagram_send(s, msg);
	} else if (sim_chance(s, s->net.loss)) {
		s->count->lost++;
		sim_trace_msg(s, "lose", m);
	} else {
		sim_trace_msg(s, "send", m);
		fly(s, msg, true);
		if (sim_chance(s, s->net.dup)) {
			sim_trace_msg(s, "twice", m);
			fly(s, msg, true);
		}
	}
	sim_msg_put(msg);
}

/**
 * sim_deliver() - a message arrives
 * @s: simulation
 * @msg: the message; the caller keeps its reference
 */
void sim_deliver(struct sim *s, struct sim_msg *msg)
{
	struct sim_node *n = s->by_id[msg->m.to];
	struct sim_item item = { .type = RAFT_EV_MESSAGE, .msg = msg };

	if (!n || !n->running || n->failed)
		return;
	if (n->paused && n->inbox_msgs >= SIM_SOCKET_BUFFER) {
		s->count->lost++;
		sim_trace_msg(s, "full", &msg->m);
		return;
	}
	sim_trace_msg(s, "recv", &msg->m);
	sim_item(s, n, &item);
}

/**
 * sim_link() - cut or restore one direction of a link
 * @s: simulation
 * @from: sender
 * @to: receiver
 * @up: true to restore, false to cut
 */
void sim_link(struct sim *s, u32 from, u32 to, bool up)
{
	s->net.cut[from][to] = !up;
}

/**
 * sim_isolate() - cut all links of a node
 * @s: simulation
 * @id: the node
 */
void sim_isolate(struct sim *s, u32 id)
{
	u32 i;

	for (i = 1; i <= SIM_MAX_ID; i++) {
		if (i == id)
			continue;
		sim_link(s, i, id, false);
		sim_link(s, id, i, false);
	}
}

/**
 * sim_rule_add() - add a rule that drops or holds messages
 * @s: simulation
 * @name: name of a hold, or NULL for a drop
 * @msg: enum raft_msg_type, 0 for any
 * @from: sender, 0 for any
 * @to: receiver, 0 for any
 * @count: number of messages, 0 for no limit
 *
 * Return: the rule, which comes after all others.
 */
struct sim_rule *sim_rule_add(struct sim *s, const char *name, u8 msg, u32 from,
			      u32 to, u32 count)
{
	struct sim_rule *rule = sim_alloc(sizeof(*rule));
	struct sim_rule **end = &s->net.rules;

	rule->name = name;
	rule->msg = msg;
	rule->from = from;
	rule->to = to;
	rule->limited = count;
	rule->left = count;
	rule->last = &rule->first;
	while (*end)
		end = &(*end)->next;
	*end = rule;
	return rule;
}

static struct sim_rule *named(struct sim_rule *rule, const char *name)
{
	while (rule && (!rule->name || strcmp(rule->name, name)))
		rule = rule->next;
	return rule;
}

/**
 * sim_rule_find() - the latest hold of that name
 * @s: simulation
 * @name: name of the hold
 *
 * Return: the hold, NULL if there is none.
 */
struct sim_rule *sim_rule_find(struct sim *s, const char *name)
{
	return named(s->net.rules, name) ?: named(s->net.ended, name);
}

/**
 * sim_replay() - deliver the messages of a hold once more
 * @s: simulation
 * @rule: the hold
 *
 * They arrive at once and in order, even over links that were cut later.
 */
void sim_replay(struct sim *s, struct sim_rule *rule)
{
	struct sim_msg *msg;

	for (msg = rule->first; msg && !s->failed[0]; msg = msg->next)
		sim_deliver(s, msg);
}

/**
 * sim_hold_end() - a hold takes no more messages
 * @s: simulation
 * @rule: the hold, which may have ended before; keeps its messages for sim_replay()
 */
void sim_hold_end(struct sim *s, struct sim_rule *rule)
{
	struct sim_rule **at = &s->net.rules;

	if (rule->ended)
		return;
	while (*at != rule)
		at = &(*at)->next;
	*at = rule->next;
	rule->ended = true;
	rule->next = s->net.ended;
	s->net.ended = rule;
}

/**
 * sim_release() - end a hold and deliver its messages
 * @s: simulation
 * @rule: the hold; keeps the messages for sim_replay()
 */
void sim_release(struct sim *s, struct sim_rule *rule)
{
	sim_hold_end(s, rule);
	sim_replay(s, rule);
}

static void rule_free(struct sim_rule *rule)
{
	struct sim_msg *msg;

	while ((msg = rule->first)) {
		rule->first = msg->next;
		msg->next = NULL;
		sim_msg_put(msg);
	}
	free(rule);
}

/**
 * sim_heal() - restore all links and remove all drop rules
 * @s: simulation
 */
void sim_heal(struct sim *s)
{
	struct sim_rule **at = &s->net.rules;
	struct sim_rule *rule;

	memset(s->net.cut, 0, sizeof(s->net.cut));
	while ((rule = *at)) {
		if (rule->name) {
			at = &rule->next;
			continue;
		}
		*at = rule->next;
		rule_free(rule);
	}
}

static void rules_free(struct sim_rule *rule)
{
	struct sim_rule *next;

	for (; rule; rule = next) {
		next = rule->next;
		rule_free(rule);
	}
}

/**
 * sim_net_free() - free the transport state and all rules
 * @s: simulation
 */
void sim_net_free(struct sim *s)
{
	u32 i;

	for (i = 1; i <= SIM_MAX_ID; i++)
		sim_datagram_forget(s, i);
	rules_free(s->net.rules);
	rules_free(s->net.ended);
}
