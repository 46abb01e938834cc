#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# private-cgroup.sh COMMAND... - runs a test of raftctl lead in a new cgroup, and with an empty /run.
#
# raftctl lead names a service's cgroup after the group and the node. Tests that ran side by side
# in one cgroup would therefore kill each other's services.
set -eu
: "${1:?usage: private-cgroup.sh COMMAND...}"
# This variable also tells each version of tests/tools/lead.sh that its mounts are in place.
[ -n "${LEAD_MOUNTED:-}" ] || LEAD_MOUNTED=1 exec unshare --mount "$0" "$@"

# The kernel refuses to mount cgroup2 directly over itself, so a tmpfs goes between them.
mount -t tmpfs none /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /run
cgroup=$(mktemp -d "/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/raft-test.XXXXXX")

remove_cgroup() {
	echo 1 >"$cgroup/cgroup.kill"
	while grep -q 'populated 1' "$cgroup/cgroup.events"; do sleep 0.1; done
	find "$cgroup" -type d -delete
}
trap remove_cgroup EXIT

(echo 0 >"$cgroup/cgroup.procs" && exec "$@")
