// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * failure.c - etcd's errors.  Clients compare their texts and codes.
 */
#include "codec.h"

const struct failure no_key = { "etcdserver: key is not provided", 3 };
const struct failure key_not_found = { "etcdserver: key not found", 3 };
const struct failure value_provided = { "etcdserver: value is provided", 3 };
const struct failure lease_provided = { "etcdserver: lease is provided", 3 };
const struct failure too_many_ops = { "etcdserver: too many operations in txn request", 3 };
const struct failure duplicate_key = { "etcdserver: duplicate key given in txn request", 3 };
const struct failure two_requests = { "an operation has more than one request", 3 };
const struct failure too_large = { "etcdserver: request is too large", 3 };
const struct failure compacted = {
	"etcdserver: mvcc: required revision has been compacted", 11
};

const struct failure future_revision = {
	"etcdserver: mvcc: required revision is a future revision", 11
};

const struct failure no_lease = { "etcdserver: requested lease not found", 5 };
const struct failure lease_exists = { "etcdserver: lease already exists", 9 };
const struct failure ttl_too_large = { "etcdserver: too large lease TTL", 11 };
const struct failure no_space = { "etcdserver: mvcc: database space exceeded", 8 };
const struct failure no_leader = { "etcdserver: no leader", 14 };
const struct failure timed_out = { "etcdserver: request timed out", 14 };
const struct failure corrupt = { "etcdserver: corrupt cluster", 15 };
const struct failure too_old = { "it has a newer format: this program is too old", 13 };
