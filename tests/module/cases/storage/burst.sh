# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# burst.sh - a burst on a leader with a slow disk leaves room in the log for the other nodes.
# machine: um

# shellcheck source=tests/module/slow_disk.sh
. "$TOP/tests/module/slow_disk.sh"

# The log and Memory have their default sizes. The burst outlasts the follower's commands.
t_burst_leaves_room() {
	local burst
	slow_cluster 64 RetainBytes=16M
	disk_delay 200
	ns 1 "$RAFT_TOOLS/raft-bench" propose -g g -t 32 -b 16 -s 64K -T 12 --timeout 60s >/dev/null &
	burst=$!
	until_true at_least 1 memory_used $((32 << 20))
	ns 2 "$RAFT_TOOLS/raft-bench" propose -g g -s 100K --think=300ms-500ms -n 20 --timeout 1s
	kill -0 $burst || fail "the burst has ended too early"
	disk_delay 0
	wait $burst
}
t "a burst on the leader shuts out no follower, although the log is no larger than Memory" t_burst_leaves_room
