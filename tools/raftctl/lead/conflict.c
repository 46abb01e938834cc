// SPDX-License-Identifier: GPL-2.0
/*
 * conflict.c - warns if a machine other than the holder answers for an address of the service.
 *
 * The holder probes, and reports the result in the log.  A conflict changes nothing else: the other
 * machine may be about to give the address up, and moving the service would not help.
 */
#include "keeper.h"

#include <arpa/inet.h>
#include <poll.h>
#include <string.h>

#define PROBE_PAUSE_MS	10000
/* Consecutive probes needed to raise or clear a conflict, since one probe may lose a packet. */
#define PROBES_TO_BEGIN	2
#define PROBES_TO_END	3
#define MAC_TEXT_LEN	18

static const char *mac_text(const uint8_t *m, char text[MAC_TEXT_LEN])
{
	snprintf(text, MAC_TEXT_LEN, "%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2], m[3], m[4],
		 m[5]);
	return text;
}

/* Set @conflict to "ADDRESS,MAC" of the first answer, or to "". */
static void first_answer(const struct lead_node *node, const struct lead_probe *p,
			 char conflict[LEAD_CONFLICT_MAX])
{
	char addr[INET6_ADDRSTRLEN], mac[MAC_TEXT_LEN];
	unsigned int i = 0;

	while (i < node->n_addresses && !p->answers[i].n)
		i++;
	*conflict = '\0';
	if (i < node->n_addresses)
		snprintf(conflict, LEAD_CONFLICT_MAX, "%s,%s",
			 inet_ntop(node->addresses[i].family, node->addresses[i].addr, addr,
				   sizeof(addr)), mac_text(p->answers[i].mac[0], mac));
}

/*
 * Check whether another local program, such as keepalived, has added a floating address.  Network
 * probes cannot detect a conflict on this machine itself.
 */
static void note_own_machine(const struct lead_node *node, struct lead_probe *p)
{
	const struct lead_address *a;
	struct lead_answers *found;
	struct lead_survey survey;

	lead_for_each_address(node, a) {
		found = &p->answers[a - node->addresses];
		if (found->n || lead_netlink_survey(a, &survey) || !survey.foreign)
			continue;
		memcpy(found->mac[found->n++], found->link.mac, sizeof(found->link.mac));
		lead_tell("another program on this machine has added %s too", a->text);
	}
}

/* Update @l->conflict from the holder's @report, and warn once.  Returns true if it changed. */
bool lead_conflict_note(struct lead *l, const struct lead_report *report)
{
	const char *mac = report ? strchr(report->conflict, ',') : NULL;
	char text[LEAD_TEXT_MAX] = "";

	if (mac)
		snprintf(text, sizeof(text),
			 "address conflict: besides node %u, the machine %s answers for %.*s",
			 report->node, mac + 1, (int)(mac - report->conflict), report->conflict);
	if (!strcmp(text, l->conflict))
		return false;
	strcpy(l->conflict, text);
	if (*text)
		ctl_warn("%s: %s", l->node.snap.st.name, text);
	return true;
}

/* Delay the first probe after a start: the previous holder's packets may still be in flight. */
void lead_conflict_reset(struct lead *l)
{
	memset(&l->probe, 0, sizeof(l->probe));
	l->probe.due = lead_clock() + LEAD_PROBE_STEP_MS * RAFT_NS_PER_MS;
	lead_conflict_note(l, NULL);
}

/* On the holder: advance the probe.  Returns true if the conflict in @l->record has changed. */
bool lead_conflict_poll(struct lead *l)
{
	struct lead_report *report = &l->record.report;
	struct lead_probe *p = &l->probe;
	char found[LEAD_CONFLICT_MAX];

	if (!l->node.n_addresses || lead_clock() < p->due)
		return false;
	p->due = lead_clock() + LEAD_PROBE_STEP_MS * RAFT_NS_PER_MS;
	if (!lead_probe_step(&l->node, p))
		return false;
	note_own_machine(&l->node, p);
	first_answer(&l->node, p, found);
	p->streak = strcmp(found, report->conflict) ? p->streak + 1 : 0;
	if (!p->streak || *report->conflict)
		p->due = lead_clock() + PROBE_PAUSE_MS * RAFT_NS_PER_MS;
	if (p->streak < (*report->conflict ? PROBES_TO_END : PROBES_TO_BEGIN))
		return false;
	p->streak = 0;
	strcpy(report->conflict, found);
	if (!*found)
		lead_tell("no other machine answers for the addresses any more");
	lead_conflict_note(l, report);
	lead_notify(l);
	return true;
}

/* Returns the id of the other node that may have the service, or 0. */
static uint32_t other_holder(const struct lead *l)
{
	const struct raft_ioc_status *st = &l->node.snap.st;
	uint32_t id = l->log.claim && !l->log.released ? l->log.node : 0;

	if (!l->log.claim && lead_log_holder(l) != LEAD_HOLDER_NONE)
		id = st->leader;
	return id == st->node_id ? 0 : id;
}

static void answers_judge(const struct lead *l, const struct lead_address *a,
			  const struct lead_answers *found, uint32_t holder)
{
	bool same = l->log.traits.stop_ms && l->log.traits.addresses == l->record.traits.addresses;
	char mac[MAC_TEXT_LEN], second[MAC_TEXT_LEN];

	if (found->n > 1)
		ctl_warn("--address %s: address conflict: the machines %s and %s both answer for it",
			 a->text, mac_text(found->mac[0], mac), mac_text(found->mac[1], second));
	else if (found->n && !holder)
		ctl_warn("--address %s: address conflict: the machine %s already answers for it",
			 a->text, mac_text(found->mac[0], mac));
	else if (found->n && !same && l->log.traits.stop_ms)
		ctl_warn("--address %s: the machine %s answers for it: a conflict, unless that is node %u",
			 a->text, mac_text(found->mac[0], mac), holder);
	else if (!found->n && !found->gateway && found->asked && holder && same &&
		 lead_log_holder(l) == LEAD_HOLDER_RUNNING)
		ctl_warn("--address %s: node %u has it, but does not answer here: is %s the right interface?",
			 a->text, holder, a->interface);
}

/*
 * For --enable: probe the floating addresses once, and warn if a machine answers that does not run
 * the service.
 */
void lead_conflict_warn(struct lead *l)
{
	uint32_t holder = other_holder(l);
	struct lead_probe p = { };
	unsigned int i;

	if (!l->node.n_addresses)
		return;
	while (!lead_probe_step(&l->node, &p))
		poll(NULL, 0, LEAD_PROBE_STEP_MS);
	/* The service may have started meanwhile. */
	lead_log_read(l);
	for (i = 0; i < l->node.n_addresses; i++)
		answers_judge(l, &l->node.addresses[i], &p.answers[i], holder ?: other_holder(l));
}
