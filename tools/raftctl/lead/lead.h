/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lead.h - raftctl lead, which runs a service on the leader.
 */
#ifndef _RAFTCTL_LEAD_H
#define _RAFTCTL_LEAD_H

#include "../common/common.h"

#define LEAD_RUN_DIR		"/run/raft"
#define LEAD_RETENTION_ADVICE	"if no program needs its old commands, set RetainEntries"

extern const struct ctl_command ctl_lead_command;

/**
 * struct ctl_service - the service that "raftctl lead" runs in a group
 * @exists: a service is saved on this node, or a keeper has run here since the boot
 * @owns_log: the log has only the keepers' commands, so the kernel will compact it
 * @is_foreign_log: the log has other commands, and shows that no keeper runs on the leader
 * @needs_trial: the service has a program or --post-up, neither of which a standby runs
 * @lacks_check: the service has a program, but no --check
 * @has_other_addresses: this standby's addresses differ from the leader's
 * @lacks_claim: this standby cannot judge the service, only because its log has dropped the claim
 * @running: "raftctl lead --status" would succeed
 * @fit: this node is fit to run the service
 * @conflict: a machine other than the holder answers for an address
 * @starts: how often the service was started on this node
 */
struct ctl_service {
	bool exists;
	bool owns_log;
	bool is_foreign_log;
	bool needs_trial;
	bool lacks_check;
	bool has_other_addresses;
	bool lacks_claim;
	uint32_t running;
	uint32_t fit;
	uint32_t conflict;
	uint64_t starts;
};

/* absence.c and shutdown.c - the checks print their errors, and return an exit code. */
int ctl_service_stuck_check(const char *name, uint32_t id);
int ctl_service_exclude(const char *name, uint32_t id, int *lock);
int ctl_service_end(int fd, int *request);
void ctl_service_forget(const char *name, uint32_t id);

/* address.c */
bool ctl_address_floats(const struct raft_ioc_member *m, const char *interface);

/* status.c */
void ctl_service_look(const struct ctl_snapshot *snap, struct ctl_service *service);
void ctl_service_inspect(const struct ctl_snapshot *snap, struct ctl_service *service);

#endif /* _RAFTCTL_LEAD_H */
