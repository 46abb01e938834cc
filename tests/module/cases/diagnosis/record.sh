# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# record.sh - tests raftctl record, which writes a running group's events to an HTML page.
# machine: um

t_record() {
	local pid i
	cluster g 3 -s 1M
	(exec nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raftctl" record g --file "$TMP/run.html") >"$TMP/recorded" 2>&1 &
	pid=$!
	for i in 1 2 3; do
		until_true grep -qE "node $i is (leader|follower), term" "$TMP/run.html" || fail "the recording has no node $i"
	done
	ctl 1 propose -g g x >/dev/null
	until_true grep -qE 'send [0-9] -> [0-9] append term .* entries 1 ' "$TMP/run.html" || fail "... nor the entry"
	kill $pid
	wait $pid || fail "record exits with $?: $(cat "$TMP/recorded")"
	grep -qE '[0-9]+ events, 3 nodes$' "$TMP/recorded" || fail "it says: $(cat "$TMP/recorded")"
	[ -z "$(output ls /sys/kernel/tracing/instances)" ] || fail "tracefs is not as it was"
}
t "record has all nodes of this kernel, and leaves tracefs as it was" t_record

t_record_killed() {
	local pid dir
	cluster g 1 -s 1M
	(exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" record g --file "$TMP/run.html") &
	pid=$!
	dir=/sys/kernel/tracing/instances/raftctl-$pid
	until_true grep -qs 'node 1 is leader' "$TMP/run.html" || fail "nothing is recorded"
	kill -KILL $pid
	wait $pid || :
	is "$(cat "$dir/tracing_on")" 0 "tracing_on"
	[ "$(cat "$dir/buffer_size_kb")" -lt 100 ] || fail "$(cat "$dir/buffer_size_kb") KiB stay"
}
t "a recording that is killed traces no more, and frees its buffer" t_record_killed 1

# recorded REGEX N: the recording has at least N matching lines.
recorded() { [ "$(grep -cE "^[0-9.]+ $1" "$TMP/run.html")" -ge "$2" ]; }
# last_state I: prints the last recorded role or stop of node I.
last_state() { grep -oP "^[0-9.]+ node $1 \K(is \w+|ends|stops itself)" "$TMP/run.html" | tail -n 1; }
recorded_as() { [ "$(last_state "$1")" = "$2" ]; }

t_record_down() {
	local pid next
	cluster g 3 -s 1M
	(exec nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/raftctl" record g --file "$TMP/run.html") &
	pid=$!
	until_true recorded_as "$leader" "is leader" || fail "nothing is recorded"
	ctl "$leader" down g --no-transfer
	# shellcheck disable=SC2046
	next=$(raft_wait_leader g $(others 3 "$leader"))
	until_true recorded_as "$next" "is leader" || fail "the recording has no new leader"
	is "$(last_state "$leader")" ends "the stopped leader"

	raft_up g "$leader"
	until_true recorded_as "$leader" "is follower" || fail "the restarted node stays down"
	raft_down g "$next" "$((6 - leader - next))"
	until_true recorded "node $leader: state NO LEADER" 1 || fail "no diagnosis after the restart"
	kill $pid
	wait $pid
}
t "record shows a stopped leader as down, until it is back" t_record_down

t_record_failed() {
	local pid hook
	cluster g 1 -s 1M
	hook=$(hooks 1)
	(exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" record g --file "$TMP/run.html") &
	pid=$!
	until_true recorded_as 1 "is leader" || fail "nothing is recorded"
	echo error >"$hook"
	refused 3 . ctl 1 propose x
	until_true recorded_as 1 "stops itself" || fail "a failed node is recorded as: $(last_state 1)"
	kill $pid
	wait $pid
}
t "record shows a node with a failed disk as down" t_record_failed 1
