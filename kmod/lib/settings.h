/* SPDX-License-Identifier: GPL-2.0 */
/*
 * settings.h - the settings of a group, and validation of ioctl arguments.
 *
 * raft_settings_check_*() and raft_settings_set() check the arguments of ioctls.  They return NULL,
 * or a reason that names the field.  The caller then prints the reason and returns -EINVAL.
 */
#ifndef _RAFT_LIB_SETTINGS_H
#define _RAFT_LIB_SETTINGS_H

#include <linux/compiler.h>
#include <linux/minmax.h>
#include <linux/types.h>

#include "../uapi/linux/raft.h"

struct file;
struct raft_change;
struct raft_config;
struct raft_keys;

/**
 * struct raft_group_params - the validated arguments of RAFT_IOC_START
 * @ioc: the arguments, defaults filled in, every field validated
 * @members: the @ioc.n_members initial members
 * @listen: where this node listens
 * @log: the log file; holds a reference
 * @snapshot: the two snapshot files, if RAFT_START_SNAPSHOTS is set; holds references
 * @keys: the keys, until the group takes ownership of them; may be NULL
 * @outdated: the log was created with initial members that differ from @members
 */
struct raft_group_params {
	struct raft_ioc_start ioc;
	struct raft_ioc_member members[RAFT_NODES_MAX];
	struct raft_ioc_member listen;
	struct file *log;
	struct file *snapshot[2];
	struct raft_keys *keys;
	bool outdated;
};

/*
 * Return the heartbeat interval in ms.  The default is stored as 0 and computed here, so that it
 * follows later changes of the election timeout.
 */
static inline u32 raft_settings_heartbeat(const struct raft_ioc_start *ioc)
{
	u32 ms = READ_ONCE(ioc->heartbeat_ms);

	return ms ? ms : max(READ_ONCE(ioc->election_timeout_ms) / 10, 1U);
}

/* Is a retention limit set, so that the module compacts the log by itself? */
static inline bool raft_settings_retain(const struct raft_ioc_start *now)
{
	return now->retain_entries || now->retain_bytes;
}

bool raft_settings_name_ok(const char *name);
const char *raft_settings_check_start(struct raft_ioc_start *ioc);
const char *raft_settings_check_members(struct raft_group_params *p);
const char *raft_settings_set(struct raft_ioc_start *now,
			      const struct raft_ioc_set *set);
const char *raft_settings_check_change(struct raft_change *c,
				       const struct raft_ioc_change *ioc);
void raft_settings_status(struct raft_ioc_status *status,
			  const struct raft_ioc_start *now);
u64 raft_settings_value(const struct raft_ioc_start *now, const char *name);
void raft_settings_core(struct raft_config *cfg,
			const struct raft_ioc_start *ioc);
void raft_settings_members(struct raft_config *cfg,
			   const struct raft_group_params *params);

#endif /* _RAFT_LIB_SETTINGS_H */
