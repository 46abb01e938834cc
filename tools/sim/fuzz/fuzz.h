/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fuzz.h - one random life of a random cluster.
 */
#ifndef _FUZZ_H
#define _FUZZ_H

#include "../world/world.h"

/* What a seed of the fuzzer is about: fuzz.c. */
enum sim_mode {
	SIM_ANY,		/* the seed says which */
	SIM_LIFE,
	SIM_UNEVEN,
	SIM_STAY,
	SIM_FULL,
	SIM_LONG,
	SIM_SLIPS,
	SIM_MODES
};

/* How to run a seed of the fuzzer. */
struct sim_life {
	enum sim_mode mode;
	u32 max_actions;	/* before the faults end */
	bool trace;
	bool remember;		/* the last lines of the trace */
	bool history_alone;	/* as in struct sim */
	const char *history;	/* file for it, or NULL */
};

#define FUZZ_HOLDS	4
#define FUZZ_CLIENTS	3

/**
 * struct fuzz - one seed that is run
 * @s: the world
 * @orders: tests order nodes to campaign
 * @uneven: nodes have settings and clocks of their own, which change
 * @full: logs fill up, and memory runs out
 * @lasts: one cluster lives for very long
 * @changes: members come and go
 * @transfers: the leadership is handed over
 * @reads: clients ask for read barriers
 * @sessions: clients have sessions
 * @few: only a bare majority is up
 * @stuck: with @few: none of these nodes can lead, because only the others have some entries
 * @snapshots: snapshots are taken, and logs compacted
 * @damage: entries on disk get damaged
 * @hopeless: ... on any number of disks, so the group may have to wait for ever
 * @evicts: entries are evicted from memory
 * @opened: the proposal that opened the session of each client, or NULL
 * @last: the last command of each client, or NULL
 * @rng: random numbers of the actions: fewer actions do not change the earlier ones
 * @n_actions: number of actions
 * @max_events: limit of the first phase
 * @holds: holds in use, which are replayed at random
 * @next_hold: next place in @holds
 */
struct fuzz {
	struct sim *s;
	bool orders;
	bool uneven;
	bool full;
	bool lasts;
	bool changes;
	bool transfers;
	bool reads;
	bool sessions;
	bool few;
	bool stuck;
	bool snapshots;
	bool damage;
	bool hopeless;
	bool evicts;
	struct sim_prop *opened[FUZZ_CLIENTS];
	struct sim_prop *last[FUZZ_CLIENTS];
	u64 rng;
	u32 n_actions;
	u64 max_events;
	struct sim_rule *holds[FUZZ_HOLDS];
	u32 next_hold;
};

/* fuzz.c */
bool fuzz_parse_seeds(const char *text, u64 *from, u64 *to);
int sim_fuzz_command(int argc, char **argv);
bool sim_fuzz_seed(u64 seed, const struct sim_life *life, char *why,
		   size_t size, struct sim_count *count);

/* fuzz_cluster.c */
void fuzz_begin(struct fuzz *f, u64 seed, const struct sim_life *life);
void fuzz_setup(struct fuzz *f);
void fuzz_weather(struct fuzz *f);
void fuzz_differ(struct fuzz *f, struct sim_node *n);

/* fuzz_actions.c */
bool fuzz_lacks(const struct sim *s, const struct sim_node *n);
u32 fuzz_bare(const struct sim *s, const struct sim_node *n, u32 *voters);
u64 fuzz_random(struct fuzz *f, u64 n);
void fuzz_act(struct fuzz *f, u32 nr);
void fuzz_life(struct fuzz *f, u32 max);
void fuzz_uneven(struct fuzz *f, u32 max);
void fuzz_full(struct fuzz *f, u32 max);
bool fuzz_percent(struct fuzz *f, u32 chance);
u64 fuzz_between(struct fuzz *f, u64 from, u64 to);

/* fuzz_total.c */
void fuzz_print_totals(const struct sim_count *c);
bool fuzz_lacks_subject(const struct sim_count *c, u32 modes);

/* fuzz_member.c */
void fuzz_change(struct fuzz *f, struct sim_node *n);
bool fuzz_is_lean(const struct sim_node *n);
bool fuzz_is_whole(const struct sim *s, const struct sim_node *n);
bool fuzz_may_lose(const struct sim *s, const struct sim_node *n);
void fuzz_replace(struct fuzz *f, struct sim_node *n);
void fuzz_log_config(const struct sim *s, const struct sim_node *n,
		     struct raft_membership *c);

/* fuzz_live.c */
void fuzz_end_faults(struct fuzz *f);
struct sim_node *fuzz_leader(const struct sim *s);
void fuzz_liveness(struct fuzz *f);
void fuzz_recover(struct fuzz *f);
void fuzz_must_add(struct fuzz *f, struct sim_node *n);
struct sim_node *fuzz_must_remove(struct fuzz *f, u32 k);

/* fuzz_stay.c */
void fuzz_stay(struct fuzz *f, u32 max);

/* fuzz_slips.c */
void fuzz_slips(struct fuzz *f, u32 max);

/* fuzz_long.c */
void fuzz_long(struct fuzz *f, u32 max);

/* cliffs.c */
int sim_cliffs_command(int argc, char **argv);

#endif /* _FUZZ_H */
