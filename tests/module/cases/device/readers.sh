# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# readers.sh - concurrent read barriers must share network round trips. The test counts the round
# trips instead of measuring time.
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
