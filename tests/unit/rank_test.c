// SPDX-License-Identifier: GPL-2.0
/*
 * rank_test.c - the rank of raftctl lead, together with the core's choice of a leader.  TAP.
 *
 * Three cores get their fitness from three modelled keepers, for every combination of faults.
 */
#include <string.h>

#include "../../tools/raftctl/lead/rank.h"
#include "tap.h"
#include "tests/core_cluster.h"

#define SECOND		(1000 * CASE_MS)
#define OUTAGE_MAX	15	/* seconds: enough to try every node */
#define SETTLED		200	/* seconds */
#define DAY		(24 * 3600)
#define START_BYTES	24576
#define RESERVE		(3000 << 10)	/* log bytes reserved for keepers by default */

/* Node faults.  If the service is a program, CHECK makes it fail soon after it starts. */
enum { LINK = 1, CHECK = 2, HOOK = 4, ABSENT = 8 };

struct keeper {
	unsigned int faults;
	u32 priority;
	unsigned int start_takes;	/* seconds until a start succeeds or fails */
	unsigned int lasts;		/* with CHECK: seconds for which the program then runs */
	u64 started_at;
	struct lead_facts facts;
	struct lead_history history;
	u8 fitness;
};

static struct world {
	struct case_cluster *cores;
	struct keeper keepers[CASE_NODES];
	struct keeper *leader;
	struct keeper *last_holder;
	bool has_command;
	bool hooks_only;
	u64 now;		/* seconds */
	u64 log_room;
	unsigned int busy;	/* remaining ticks in which the cores run */
	unsigned int moves;
	u64 claim;
	bool given_up;
	void *allocs[64];
	unsigned int n_allocs;
} w;

#define for_each_keeper(k)	for ((k) = w.keepers; (k) < w.keepers + CASE_NODES; (k)++)

static void *alloc(struct raft_case_env *env, size_t bytes)
{
	(void)env;
	if (w.n_allocs == ARRAY_SIZE(w.allocs))
		abort();
	return w.allocs[w.n_allocs++] = calloc(1, bytes);
}

static void *payload(struct raft_case_env *env)
{
	return alloc(env, RAFT_CONFIG_BYTES);
}

static void world_free(void)
{
	while (w.n_allocs)
		free(w.allocs[--w.n_allocs]);
}

/* Node 1 leads.  A @slope of 1 or -1 gives the nodes rising or falling priorities. */
static void world_new(bool has_command, int slope)
{
	static struct raft_case_env env = { alloc, payload, (void *)"rank" };
	struct raft_config cfg;
	int i;

	world_free();
	w = (struct world) { .has_command = has_command, .now = 1000, .log_room = UINT64_MAX };
	w.cores = case_led_by_1(&env);
	w.leader = w.keepers;
	for (i = 0; i < CASE_NODES; i++) {
		cfg = case_config(i + 1);
		cfg.heartbeat = cfg.election_timeout / 2;
		cfg.priority = 10 + slope * i;
		CASE_EXPECT(w.cores, !raft_reconfigure(w.cores->nodes[i].r, &cfg));
		w.keepers[i].priority = cfg.priority;
	}
}

static enum lead_holder holder_state(void)
{
	if (!w.leader->facts.serves)
		return LEAD_HOLDER_NONE;
	if (w.leader->fitness != RAFT_FIT)
		return LEAD_HOLDER_UNFIT;
	return w.leader->facts.starting ? LEAD_HOLDER_STARTING : LEAD_HOLDER_RUNNING;
}

static void service_start(struct keeper *k)
{
	k->facts.serves = true;
	k->facts.claimed = true;
	k->facts.starting = true;
	k->started_at = w.now;
	w.moves += w.last_holder && w.last_holder != k;
	w.last_holder = k;
	w.claim++;
	w.given_up = false;
	if (w.log_room != UINT64_MAX)
		w.log_room -= min(w.log_room, (u64)START_BYTES);
}

static void service_stop(struct keeper *k, bool failed)
{
	struct lead_facts *f = &k->facts;
	enum lead_ending orderly = f->no_link || f->sick ? LEAD_LEFT_UNFIT : LEAD_ENDED;

	w.given_up = k == w.leader;
	f->serves = false;
	f->failing = false;
	f->starting = false;
	lead_history_stopped(&k->history, f, failed ? LEAD_FAILED : orderly);
}

/* A hook or a program fails one tick after the start, unless the start takes longer. */
static void service_run(struct keeper *k)
{
	if (w.now < k->started_at + k->start_takes)
		return;
	if (w.has_command && (k->faults & (CHECK | HOOK)) == CHECK &&
	    w.now >= k->started_at + k->start_takes + k->lasts) {
		service_stop(k, true);
		return;
	}
	k->facts.failing = k->faults & HOOK;
	k->facts.starting &= k->facts.failing;
}

static void keeper_tick(struct keeper *k)
{
	struct lead_facts *f = &k->facts;
	const struct keeper *other;

	f->now = w.now * SECOND;
	f->has_command = w.has_command;
	f->has_address = !w.hooks_only;
	f->n_nodes = CASE_NODES;
	f->n_keepers = 0;
	for_each_keeper(other)
		f->n_keepers += !(other->faults & ABSENT);
	f->given_up = w.given_up;
	f->leader_saw_work = w.leader->history.has_worked;
	f->no_link = k->faults & LINK;
	f->sick = !w.has_command && k->faults & CHECK;
	f->log_room = w.log_room;
	f->holder = k == w.leader ? LEAD_HOLDER_NONE : holder_state();
	f->claimed &= k == w.leader;
	if (f->serves && k != w.leader)
		service_stop(k, f->failing);
	else if (f->serves)
		service_run(k);
	else if (k == w.leader && f->now >= lead_restart_at(&k->history, f))
		service_start(k);
	f->claim = w.claim;
	lead_history_observe(&k->history, f);
}

static void keeper_report(struct keeper *k)
{
	enum lead_rank rank = lead_rank(&k->history, &k->facts).rank;
	struct raft_event ev = { .type = RAFT_EV_FITNESS };

	ev.fitness = rank == LEAD_FIT ? RAFT_FIT : raft_unfit(rank);
	if (ev.fitness == k->fitness)
		return;
	k->fitness = ev.fitness;
	case_step(w.cores, &w.cores->nodes[k - w.keepers], &ev);
	w.busy = 3;
}

static void cores_tick(void)
{
	struct case_cluster *c = w.cores;
	struct raft_event ev = { .type = RAFT_EV_TICK };
	int i;

	c->now += 50 * CASE_MS;
	for (i = 0; i < CASE_NODES; i++)
		if (c->now >= c->nodes[i].up.deadline || c->nodes[i].up.flags & RAFT_UP_AGAIN)
			case_step(c, &c->nodes[i], &ev);
	case_settle(c);
}

/* Idle cores would take most of the test's time, so they run only while they may have work. */
static bool cores_are_busy(void)
{
	const struct keeper *k, *l = w.leader;

	for_each_keeper(k)
		if (raft_rank(k->fitness) > raft_rank(l->fitness) ||
		    (k->fitness == l->fitness && k->priority > l->priority))
			w.busy = 3;
	return w.busy;
}

/* Advance the keepers and the cores by one tick.  Returns the elapsed seconds. */
static unsigned int world_tick(void)
{
	unsigned int i, seconds = w.busy ? 1 : 10;
	struct keeper *k;

	w.now += seconds;
	for_each_keeper(k) {
		if (k->faults & ABSENT)
			continue;
		keeper_tick(k);
		keeper_report(k);
	}
	if (!cores_are_busy())
		return seconds;
	w.busy--;
	for (i = 0; i < 4; i++)
		cores_tick();
	w.leader = &w.keepers[(case_status(w.cores, 1)->leader ?: w.leader - w.keepers + 1) - 1];
	return seconds;
}

static bool some_node_lacks(unsigned int faults)
{
	const struct keeper *k;

	for_each_keeper(k)
		if (!(k->faults & (faults | ABSENT)))
			return true;
	return false;
}

/* Run for @seconds.  Returns the longest time without a holder that is free of @faults. */
static unsigned int longest_outage(unsigned int seconds, unsigned int faults)
{
	unsigned int outage = 0, longest = 0;
	u64 end = w.now + seconds;

	while (w.now < end) {
		bool served = w.leader->facts.serves && !(w.leader->faults & faults);
		unsigned int passed = world_tick();

		outage = served ? 0 : outage + passed;
		longest = max(longest, outage);
	}
	return longest;
}

enum { SERVES, CHECK_WINS, LINK_WINS, SETTLES, RECOVERS, PROPERTIES };

static const char *const properties[] = {
	"if a node can serve, one does",
	"among nodes with working links, a passing check wins",
	"an address is on a node with a working link",
	"after each node was tried, the service moves rarely",
	"the service recovers when the faults end",
};

static unsigned int judged[PROPERTIES], broken[PROPERTIES];

static void judge(int property, bool good)
{
	const struct keeper *k;

	judged[property]++;
	if (good || broken[property]++ > 2)
		return;
	printf("# %s: %s, %u moves;", properties[property], w.has_command ? "program" : "address",
	       w.moves);
	for_each_keeper(k)
		printf(" faults %u priority %u rank %u;", k->faults, k->priority,
		       raft_rank(k->fitness));
	putchar('\n');
}

static void try_faults(void)
{
	struct keeper *k = w.keepers;
	bool same = k[0].faults == k[1].faults && k[1].faults == k[2].faults;
	bool can_pass = some_node_lacks(LINK | CHECK);
	unsigned int i, moves, outage;

	if (some_node_lacks(LINK | CHECK | HOOK)) {
		judge(SERVES, longest_outage(SETTLED, LINK | CHECK | HOOK) <= OUTAGE_MAX);
		return;
	}
	if (!some_node_lacks(0))
		return;
	outage = longest_outage(SETTLED, can_pass ? LINK | CHECK : LINK);
	if (!w.has_command && some_node_lacks(LINK))
		judge(can_pass ? CHECK_WINS : LINK_WINS, outage <= OUTAGE_MAX);
	moves = w.moves;
	/* Run for longer than a keeper's longest pause between retries. */
	longest_outage(320, 0);
	judge(SETTLES, w.has_command ? w.moves <= moves + 2 * CASE_NODES :
				       w.moves <= moves + CASE_NODES &&
				       (!same || moves <= CASE_NODES));
	for_each_keeper(k)
		k->faults &= ABSENT;
	longest_outage(60, 0);
	/* A pause may just have ended, so that a preferred node is taking the service back. */
	for (i = 0; i < 3 && w.busy; i++)
		world_tick();
	judge(RECOVERS, holder_state() == LEAD_HOLDER_RUNNING);
}

static void test_combinations(void)
{
	const unsigned int states = ABSENT + 1;
	unsigned int n, kind;
	int slope;

	for (kind = 0; kind < 2; kind++) {
		for (slope = -1; slope <= 1; slope++) {
			for (n = 0; n < states * states * states; n++) {
				world_new(kind, slope);
				w.keepers[0].faults = n % states;
				w.keepers[1].faults = n / states % states;
				w.keepers[2].faults = n / states / states;
				try_faults();
			}
		}
	}
	for (n = 0; n < PROPERTIES; n++) {
		printf("# %u combinations\n", judged[n]);
		ok(judged[n] && !broken[n], properties[n]);
	}
}

/* Run until the hook has failed on all nodes.  Returns a standby. */
static struct keeper *all_tried(bool has_command)
{
	struct keeper *k;

	world_new(has_command, -1);
	for_each_keeper(k)
		k->faults = HOOK;
	longest_outage(SETTLED, 0);
	return w.keepers + (w.leader == w.keepers);
}

static void test_another_try(void)
{
	struct keeper *k = all_tried(true);

	k->faults = 0;
	longest_outage(320, 0);
	ok(w.leader == k, "a program reaches a standby that was repaired");
	k = all_tried(false);
	k->faults = 0;
	longest_outage(300 - SETTLED, 0);
	ok(w.leader == k, "so does an address within 5 minutes, although its hook never worked");
	all_tried(false);
	longest_outage(3600, 0);
	ok(w.moves <= 8, "a hook that fails everywhere moves an address a few times in an hour");
	longest_outage(DAY, 0);
	w.moves = 0;
	longest_outage(DAY, 0);
	ok(w.moves && w.moves <= CASE_NODES, "later it tries each node once a day");
	k = w.keepers + (w.leader == w.keepers);
	k->faults = 0;
	w.leader->history.has_worked = true;
	longest_outage(320, 0);
	ok(w.leader == k, "retries are frequent if any keeper has seen the service work");
	k = all_tried(false);
	k->faults = LINK;
	longest_outage(10, 0);
	k->faults = 0;
	longest_outage(OUTAGE_MAX, 0);
	ok(w.leader == k, "a standby is tried again when its link returns");
	all_tried(false);
	for_each_keeper(k)
		k->faults = 0;
	longest_outage(SETTLED, 0);
	ok(w.leader == w.keepers, "the preferred node gets the service back after the outage");
}

/* Inject @fault on all nodes, and repair node 1 after the failover.  Returns the longest outage. */
static unsigned int outage_with_broken_standbys(unsigned int fault)
{
	struct keeper *k;

	for_each_keeper(k)
		k->faults = fault;
	while (w.leader == w.keepers)
		world_tick();
	world_tick();
	w.keepers[0].faults = 0;
	return longest_outage(SETTLED, fault);
}

static void test_broken_standbys(void)
{
	world_new(true, 0);
	ok(outage_with_broken_standbys(CHECK) < 60, "a program returns from broken standbys");
	world_new(false, 0);
	w.hooks_only = true;
	ok(outage_with_broken_standbys(HOOK) < 60, "a service of hooks alone returns");
	world_new(false, 0);
	longest_outage(60, 0);
	ok(outage_with_broken_standbys(HOOK) < 60, "an address returns if its hook has worked");

	world_new(true, -1);
	w.keepers[0].faults = CHECK;
	w.keepers[1].start_takes = 500;
	longest_outage(490, 0);
	ok(w.moves == 1, "another try does not interrupt a slow start");
}

/* Count the starts in a day on a preferred node that fails with @fault after @start_takes. */
static unsigned int starts_of_broken_favorite(bool has_command, unsigned int fault,
					      unsigned int start_takes)
{
	world_new(has_command, -1);
	w.keepers[0].faults = fault;
	w.keepers[0].start_takes = start_takes;
	longest_outage(DAY, 0);
	return (w.moves + 1) / 2;
}

static void test_broken_favorite(void)
{
	struct keeper *k = w.keepers;

	ok(starts_of_broken_favorite(false, HOOK, 0) < 16,
	   "a preferred node with a failing hook rarely takes a working address");
	ok(starts_of_broken_favorite(true, CHECK, 0) < 16,
	   "a preferred node with a failing program rarely takes a working service");
	ok(starts_of_broken_favorite(true, CHECK, 600) < 6,
	   "it does so more rarely if its start takes long to fail");
	k->faults = 0;
	k->start_takes = 0;
	k[1].faults = LINK;
	k[2].faults = LINK;
	ok(longest_outage(400, LINK) <= OUTAGE_MAX, "a long pause does not delay a failover");
	k[1].faults = 0;
	k->faults = CHECK;
	longest_outage(20, 0);
	k->faults = 0;
	longest_outage(60, 0);
	ok(w.leader == k, "a node on which the service has worked starts with a short pause again");

	world_new(true, -1);
	k->faults = CHECK;
	k->lasts = 30;
	longest_outage(DAY, 0);
	ok(w.moves < 32, "a preferred node whose program soon dies rarely takes a working service");
}

static void set_all_faults(unsigned int faults)
{
	struct keeper *k;

	for_each_keeper(k)
		k->faults = faults;
}

/* All programs fail for @seconds, three times.  Are all nodes fit 5 minutes after the last time? */
static bool fit_after_outages(int slope, unsigned int start_takes, unsigned int lasts,
			      unsigned int seconds)
{
	struct keeper *k;
	int i;

	world_new(true, slope);
	for_each_keeper(k) {
		k->start_takes = start_takes;
		k->lasts = lasts;
	}
	for (i = 0; i < 3; i++) {
		longest_outage(start_takes + 400, 0);
		set_all_faults(CHECK);
		longest_outage(seconds, 0);
		set_all_faults(0);
	}
	longest_outage(300, 0);
	for_each_keeper(k) {
		if (k->fitness == RAFT_FIT)
			continue;
		printf("# slope %d, start %u s, run %u s, outage %u s: a pause of %llu s\n", slope,
		       start_takes, lasts, seconds, k->history.pause_ms / 1000ULL);
		return false;
	}
	return true;
}

static void test_shared_outage(void)
{
	bool glimpse = true, brief = true, slow = true;
	unsigned int seconds;
	struct keeper *k;
	int slope;

	for (slope = -1; slope <= 1; slope++) {
		for (seconds = 20; seconds < 6000; seconds *= 2) {
			glimpse &= fit_after_outages(slope, 0, 2, seconds);
			brief &= fit_after_outages(slope, 0, 30, seconds);
			slow &= fit_after_outages(slope, 60, 0, seconds);
		}
	}
	ok(glimpse, "all nodes are fit within 5 minutes of a shared outage");
	ok(brief, "also if each program ran for half a minute");
	ok(slow, "also if each start took a minute to fail");

	world_new(true, -1);
	set_all_faults(CHECK);
	for_each_keeper(k)
		k->start_takes = 600;
	longest_outage(3600, 0);
	w.keepers[2].faults = 0;
	longest_outage(3 * 620, 0);
	ok(w.keepers[2].history.has_worked, "two broken preferred nodes leave the third its turn");
}

static void test_scarce_log(void)
{
	struct keeper *k;
	int i;

	world_new(false, -1);
	w.log_room = 1 << 20;
	for (i = 0; i < 500; i++) {
		k = w.leader;
		k->faults = LINK;
		longest_outage(10, 0);
		k->faults = 0;
		longest_outage(10, 0);
	}
	ok(w.moves > 20 && w.log_room > 8 * START_BYTES, "flapping links leave room in the log");
	w.leader->faults = LINK;
	ok(longest_outage(SETTLED, LINK) < 100, "a lasting fault still moves the service");

	world_new(false, 0);
	w.log_room = 3 * START_BYTES;
	longest_outage(10, 0);
	w.leader->faults = LINK;
	ok(longest_outage(SETTLED, LINK) <= OUTAGE_MAX, "the first failover is never delayed");
}

/* The holder has @fault for 10 s, and then @rest seconds pass.  Did the service move? */
static bool flap(unsigned int fault, unsigned int rest)
{
	struct keeper *k = w.leader;
	bool moved;

	k->faults = fault;
	world_tick();
	longest_outage(10, 0);
	moved = w.leader != k;
	k->faults = 0;
	longest_outage(rest, 0);
	return moved;
}

static bool reserve_lasts_a_week(bool has_command, unsigned int rest)
{
	world_new(has_command, -1);
	/* Keepers delay starts only in the last quarter of the reserve, so begin there. */
	w.log_room = RESERVE / 4;
	while (w.now < 7 * DAY)
		flap(has_command ? CHECK : LINK, rest);
	printf("# a fault every %u s: %llu starts, %llu bytes left\n", rest,
	       (unsigned long long)w.claim, (unsigned long long)w.log_room);
	return w.log_room > START_BYTES;
}

static void test_reserve(void)
{
	bool prompt = true;
	int i;

	world_new(false, 0);
	w.log_room = RESERVE;
	for (i = 0; i < 30; i++)
		prompt &= flap(LINK, 20);
	ok(prompt, "30 failovers use the reserve without delay");
	ok(reserve_lasts_a_week(true, 600) && reserve_lasts_a_week(false, 3600) &&
	   reserve_lasts_a_week(false, 120), "a week of flapping does not spend the reserve");
	longest_outage(3600, 0);
	ok(flap(LINK, 3600) && flap(LINK, 0), "after that, occasional failovers are not delayed");

	world_new(true, 0);
	w.log_room = RESERVE;
	set_all_faults(CHECK);
	longest_outage(7 * DAY, 0);
	ok(w.log_room > START_BYTES, "a week of failed starts does not spend it either");
	set_all_faults(0);
	while (holder_state() != LEAD_HOLDER_RUNNING)
		world_tick();
	longest_outage(300, 0);
	ok(flap(LINK, 0), "the standbys are ready 5 minutes after the service is back");
}

static void test_standby_hook(void)
{
	const struct lead_history h = { };
	const struct lead_facts standby = { .now = DAY * SECOND, .standby_failed = true };
	const struct lead_facts failing = { .now = DAY * SECOND, .serves = true, .failing = true };
	struct lead_facts sick = standby;
	enum lead_rank rank = lead_rank(&h, &standby).rank;

	sick.sick = true;
	ok(rank < LEAD_FIT, "a failed --standby makes the node unfit");
	ok(rank > lead_rank(&h, &failing).rank && rank > lead_rank(&h, &sick).rank,
	   "but the node still takes over from a failing or sick one");
}

int main(void)
{
	test_standby_hook();
	test_combinations();
	test_another_try();
	test_broken_standbys();
	test_broken_favorite();
	test_shared_outage();
	test_scarce_log();
	test_reserve();
	world_free();
	return tap_done();
}
