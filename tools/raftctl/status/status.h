/* SPDX-License-Identifier: GPL-2.0 */
/*
 * status.h - commands that show or await the state of a group, and change nothing.
 */
#ifndef _RAFTCTL_STATUS_H
#define _RAFTCTL_STATUS_H

#include "../backups/backups.h"
#include "../group/group.h"
#include "../lead/lead.h"

extern const struct ctl_command ctl_showconf_command;
extern const struct ctl_command ctl_status_command;
extern const struct ctl_command ctl_top_command;
extern const struct ctl_command ctl_health_command;
extern const struct ctl_command ctl_events_command;
extern const struct ctl_command ctl_metrics_command;
extern const struct ctl_command ctl_record_command;
extern const struct ctl_command ctl_show_command;
extern const struct ctl_command ctl_dump_command;
extern const struct ctl_command ctl_wait_leader_command;
extern const struct ctl_command ctl_wait_applied_command;

/* path.c */
#define CTL_PATH_LEN	160
bool ctl_path(const struct raft_ioc_peer *p, const struct raft_ioc_peer *before,
	      char buf[CTL_PATH_LEN]);

/* others.c */
int ctl_others(const struct ctl_snapshot *snap, bool json);

/* replicas.c */
void ctl_replicas_print(FILE *out, const struct ctl_snapshot *snap);

/* serving.c */
#define CTL_SERVING_HERE	0x1	/* --programs */
#define CTL_SERVING_ELSEWHERE	0x2	/* --may-stop */

/**
 * struct ctl_serving - a check of a group's programs; the fields from @cause on are its results
 * @wanted: CTL_SERVING_*
 * @fd: the device, attached
 * @index: the index of a read barrier, which a state machine must have applied
 * @cause: why the check fails; its word is NULL if the check passes
 * @is_final: waiting will not remove @cause
 * @awaits_comparison: a replica here is new, and has not been compared yet
 * @lacks_program: only other members have a program
 * @trusts_leader: the leader's fitness stands in for a claim that the log has dropped
 * @has_conflict: another machine answers for an address of the service
 * @has_other_addresses: the service would get other addresses if it moved here
 * @shares_group: the fit voter may have only a state machine, and no standby of the service
 * @is_unchecked: the program on the leader counts as working merely because it has started
 * @is_untried: a program or hook would move to a standby, which cannot check it in advance
 */
struct ctl_serving {
	unsigned int wanted;
	int fd;
	uint64_t index;
	struct ctl_health cause;
	bool is_final;
	bool awaits_comparison;
	bool lacks_program;
	bool trusts_leader;
	bool has_conflict;
	bool has_other_addresses;
	bool shares_group;
	bool is_unchecked;
	bool is_untried;
};

bool ctl_expects_state_machine(const struct raft_ioc_status *st);
bool ctl_serving_judge(const struct ctl_snapshot *snap, struct ctl_serving *s);
void ctl_serving_warn(const char *name, const struct ctl_serving *s);

/* terminal.c */
enum ctl_style {
	CTL_PLAIN,
	CTL_STRONG,
	CTL_BAD,
};

#define CTL_STYLE_END	"\033[0m"

bool ctl_terminal(void);
const char *ctl_style(enum ctl_style style);
int ctl_wrap(const char *text, int width);
void ctl_page_show(char *page);

/* status.c */
const char *ctl_role(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p);

#endif /* _RAFTCTL_STATUS_H */
