/* SPDX-License-Identifier: GPL-2.0 */
/*
 * check.h - the checker, which observes every step of the simulation and changes nothing.
 */
#ifndef _SIM_CHECK_H
#define _SIM_CHECK_H

#include "../state/state.h"

/* check.c: invariants of elections and logs */
struct check *check_new(void);
void check_free(struct check *c);
void check_boot(const struct sim *s, const struct sim_node *n);
void check_current(const struct sim_node *n);
void check_persist(const struct sim *s, const struct sim_node *n,
		   const struct raft_status *old, const struct raft_persist *p);
void check_sent(const struct sim *s, const struct sim_node *n, const struct raft_msg *m);
void check_disk(const struct sim *s, const struct sim_node *n,
		const struct raft_hard_state *hs);
void check_step(const struct sim *s, const struct sim_node *n,
		const struct raft_status *old);
bool sim_disk_has(const struct sim *s, const struct sim_node *n, u64 index,
		  u64 chain);
u64 check_chain(u64 before, const struct raft_entry *e);
u64 check_committed(const struct sim *s);
bool check_has_committed(const struct sim *s, const struct sim_node *n);
u64 check_committed_chain(const struct sim *s, u64 index);

/* check_apply.c: invariants of applied entries */
struct check_apply *check_apply_new(void);
void check_apply_free(struct check_apply *c);
bool check_applies(const struct sim *s, const struct sim_node *n, u64 first, u64 last);
void check_fate(const struct sim *s, const struct sim_node *n, u64 index,
		const struct raft_entry *e);
void check_repeated(const struct sim *s, const struct sim_node *n, u32 i);
void check_applied(const struct sim *s, const struct sim_node *n);
struct sim_payload *check_command(const struct sim *s, u64 index);
bool check_installs(const struct sim *s, const struct sim_node *n, bool boot);
void check_acked(const struct sim *s, const struct sim_prop *p);
void check_installed(const struct sim *s, const struct sim_node *n, bool boot);
const char *check_text(const struct sim *s, u64 index);
u64 check_find(const struct sim *s, u64 id);
bool check_is_fate(const struct sim *s, const struct sim_prop *p);

/* check_config.c: invariants of configurations and reads */
bool check_joint(const struct raft_membership *c);
bool check_votes(const struct raft_member *m);
const struct raft_member *check_member(const struct raft_membership *c, u32 id);
void check_received(const struct sim *s, const struct sim_node *n, const struct raft_msg *m);
void check_config_append(const struct sim *s, const struct sim_node *n, u64 index,
			 const struct raft_status *old);
void check_config_step(const struct sim *s, const struct sim_node *n);
void check_config_committed(const struct sim *s, const struct sim_node *n, u64 first,
			    u64 last);
void check_majority(const struct sim *s, const struct sim_node *n, u64 index, u64 before);
void check_campaign(const struct sim *s, const struct sim_node *n);
void check_config_before(const struct sim *s, u64 index,
			 struct raft_membership *c);
void check_lease(const struct sim *s, const struct sim_node *n);
void check_read(const struct sim *s, const struct sim_node *n, const struct sim_prop *p);
u64 check_change_entry(const struct sim *s, const struct sim_prop *p);
void check_change(const struct sim *s, const struct sim_node *n, const struct sim_prop *p);

/* check_slip.c */
bool sim_slip_agree(const struct sim_node *a, const struct sim_node *b, u64 index);
void sim_slip_check_sent(const struct sim *s, const struct sim_node *n, const struct raft_msg *m);

#endif /* _SIM_CHECK_H */
