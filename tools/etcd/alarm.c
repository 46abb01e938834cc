// SPDX-License-Identifier: GPL-2.0
/*
 * alarm.c - the memory quota, and alarms.
 */
#include "daemon.h"

/* The smallest --memory of all daemons, because each one holds the whole store. */
int64_t quota_bytes(void)
{
	int64_t memory = etcd.self.memory;
	size_t i;

	for (i = 0; i < etcd.store.members.n; i++) {
		const struct member *m = etcd.store.members.at[i];

		if (m->memory < memory)
			memory = m->memory;
	}
	return memory;
}

bool alarm_is_active(enum alarm_type type)
{
	return type == ALARM_NOSPACE && (int64_t)etcd.store.used >= quota_bytes();
}
