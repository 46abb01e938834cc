// SPDX-License-Identifier: GPL-2.0
/*
 * service_record.c - recognizes the commands of "raftctl lead".
 *
 * This is the only place where the module interprets a command.  Released programs and nodes send
 * these records without any flag, so their text is part of the interface: see uapi/linux/raft.h.
 *
 * Context: any.
 */
#include <linux/string.h>

#include "core/raft_core.h"
#include "payload.h"
#include "service_record.h"

#define SERVICE_RECORD_MAX	160

static bool command_starts(const struct raft_payload *p, u32 len, const char *prefix)
{
	return len > strlen(prefix) && !memcmp(p->data, prefix, strlen(prefix));
}

/* Is the command of @len bytes in @p a service record?  @p may be NULL. */
bool raft_service_record_matches(const struct raft_payload *p, u32 len)
{
	return p && len <= SERVICE_RECORD_MAX &&
	       (command_starts(p, len, "lead here node=") ||
		command_starts(p, len, "lead claim node=") ||
		command_starts(p, len, "lead release line="));
}

/* A service must be able to move although the log is full. */
bool raft_payload_may_use_reserve(void *payload, u32 len)
{
	return raft_service_record_matches(payload, len);
}
