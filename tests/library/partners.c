// SPDX-License-Identifier: GPL-2.0
/*
 * partners.c - adds RAFT_IOC_COMPARE and a clock to the test group, for the replica on node 1.
 */
#include "partners.h"

struct rko_note notes[4];
struct raft_ioc_compare told;

static const struct rko_log *test_log;
static struct rko_log log_with_notes;
static uint64_t clock_ms;

static int digest_of_sum(void *state, uint64_t *value)
{
	*value = ((struct sum *)state)->sum;
	return 0;
}

static int call_with_notes(struct raftko *r, unsigned long request, void *arg)
{
	struct raft_ioc_compare *call = arg;

	if (request != RAFT_IOC_COMPARE)
		return test_log->call(r, request, arg);
	told = *call;
	memcpy(&notes[1], call->word, sizeof(call->word));
	call->speaks = true;
	for (int node = 2; node <= 3; node++) {
		call->notes[node - 1].node = notes[node].run ? node : 0;
		memcpy(call->notes[node - 1].word, &notes[node], sizeof(notes[node]));
	}
	return 0;
}

/* The test's clock is ahead of the real one, so after the first call, no other causes a round. */
void rounds(int n)
{
	while (n--) {
		clock_ms += 1000;
		nodes[1].r->now = clock_ms;
		rko_drift_poll(nodes[1].r);
	}
}

/* Open the replica, without running it.  The notes of the others stay. */
struct raftko *open_with_partners(void)
{
	struct raftko *r;

	machine.digest = digest_of_sum;
	r = start(1);
	test_log = r->log;
	log_with_notes = *test_log;
	log_with_notes.call = call_with_notes;
	log_with_notes.verify_state = NULL;
	r->log = &log_with_notes;
	r->drift.checks.stop = RKO_NEVER;
	clock_ms = rko_now() + 1000000;
	return r;
}

/* Run the replica's first round, while the others are silent. */
struct raftko *start_with_partners(void)
{
	struct raftko *r = open_with_partners();

	memset(notes, 0, sizeof(notes));
	rounds(1);
	return r;
}

/* The replica of @node begins a run after the index @base. */
void begin_run(int node, uint64_t base, uint64_t kind)
{
	kind |= notes[1].kind & (RKO_NOTE_HISTORY | RKO_NOTE_VERSION | RKO_NOTE_HAS_DIGEST);
	notes[node] = (struct rko_note){ (notes[node].run | 1) + 2, kind, base, base };
}

/* Nodes 2 and 3 add @off2 and @off3 to node 1's digest.  With -1, that node has no digest yet. */
void compare_at(uint64_t index, int off2, int off3)
{
	const struct rko_note *own = &nodes[1].r->drift.own;

	for (int node = 2; node <= 3; node++) {
		notes[node].check = index;
		notes[node].digest = 0;
	}
	rounds(1);
	CHECK(own->check == index && own->digest);
	notes[2].digest = off2 < 0 ? 0 : own->digest + off2;
	notes[3].digest = off3 < 0 ? 0 : own->digest + off3;
	rounds(1);
}

/* The same, after one more command. */
void compare(int off2, int off3)
{
	CHECK(call(nodes[1].r, "1", 0, 0) > 0);
	compare_at(nodes[1].r->applied, off2, off3);
}
