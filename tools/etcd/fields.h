/* SPDX-License-Identifier: GPL-2.0 */
/*
 * fields.h - macros for the field tables of messages.
 */
#ifndef _RAFT_ETCD_FIELDS_H
#define _RAFT_ETCD_FIELDS_H

#include "message.h"

#define NAMED(type, n, k, member, text) \
	.name = (text), .offset = offsetof(struct type, member), .number = (n), .kind = KIND_##k
#define FIELD(type, n, k, member)	NAMED(type, n, k, member, #member)
#define HEADER(type)	{ FIELD(type, 1, MESSAGE, header), .message = &header_message }
#define FIELDS(name)	static const struct field name##_fields[]
/* Messages have the same struct if only their numbers differ. */
#define TABLE(name, type) \
	const struct message name##_message = { \
		.size = sizeof(struct type), \
		.n_fields = sizeof(name##_fields) / sizeof(struct field), \
		.fields = name##_fields, \
	}

#endif /* _RAFT_ETCD_FIELDS_H */
