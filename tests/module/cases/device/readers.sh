# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# readers.sh - many read barriers at once. They must share network round trips, which the test counts
# instead of measuring time.
# machine: vm

t_readers_share() {
	local rounds
	[ "$(nproc)" -gt 1 ] || skip "on one processor each round ends before the next reader runs"
	cluster g 3
	patient g
	ns "$leader" "$RAFT_TOOLS/raft-bench" read -g g -t 64 -n 20000 >/dev/null
	rounds=$(raft_get g "$leader" read_rounds)
	[ "$rounds" -lt 5000 ] || fail "$rounds rounds for 20000 reads"
}
realtime "readers that come back together share a round" t_readers_share

# At most 4,096 barriers can wait. Without a leader, none of them is ever decided.
t_readers_leave() {
	raft_conf g 3
	raft_up g 1
	probe 1 impatient g 4200
	raft_up g 2 3
	ctl 1 read g --timeout "${RAFT_PATIENCE}s"
}
t "barriers that have timed out leave room for new ones" t_readers_leave
