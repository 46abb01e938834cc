/* SPDX-License-Identifier: GPL-2.0 */
/*
 * status.h - commands that show or await the state of a group, and change nothing.
 */
#ifndef _RAFTCTL_STATUS_H
#define _RAFTCTL_STATUS_H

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
bool ctl_path(const struct raft_ioc_peer *p, char buf[CTL_PATH_LEN]);

/* others.c */
int ctl_others(const struct ctl_snapshot *snap, bool json);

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
