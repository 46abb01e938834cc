# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# pictures.sh - raftctl top names five kinds of fault, while raftctl record records them.
# machine: um

# in_trouble I: prints "NODE WORD" for each fault (in capitals) that raftctl top shows on node I.
in_trouble() {
	ctl "$1" top g --interval 600ms |
		awk '/^ +[0-9]+  / { n++; word = substr($0, 42, 9); sub(/ +$/, "", word); if (word ~ /[A-Z]/) print $1, word }
			END { if (n != 3) print n + 0, "nodes" }'
}
is_named() { [ "$(in_trouble "$1")" = "$2" ]; }
# names I "NODE WORD": waits until raftctl top on node I shows exactly these faults.
names() { until_true is_named "$1" "$2" || fail "not '$2' at node $1: $(ctl "$1" top g)"; }

node_1_leads() { [ "$(raft_leader g 1 2 3)" = 1 ] || { ctl 2 transfer -g g 1 >/dev/null 2>&1 && false; }; }

t_trouble() {
	local pid slow hook
	# The log of node 3 is the smallest.
	RAFT_ET=1s raft_conf g 3 -s 1M SnapshotAt=100 ProposeTimeout=600s
	raft_up g 3
	sed -i 's/^LogSize.*/LogSize = 4M/' "$RAFT_DIR/g.conf"
	raft_up g 1 2
	raft_wait_leader g 1 2 3 >/dev/null
	until_true node_1_leads || fail "node 1 does not lead"
	names 1 ""
	(exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" record g --file "$TMP/run.html") >"$TMP/recorded" 2>&1 &
	pid=$!
	until_true grep -qs 'send 1 -> 2' "$TMP/run.html" || fail "nothing is recorded"

	# Stall the writes repeatedly. One endless stall would show the node as SILENT instead.
	hook=$(hooks 3)
	(while echo "stall 800000000" >"$hook" && ctl 1 propose -g g disk; do sleep 1; done) >/dev/null 2>&1 &
	slow=$!
	names 1 "3 SLOW DISK"
	kill $slow
	wait $slow || :
	echo "disk-ok" >"$hook"
	names 1 ""

	ip -n labbr link set v3 down
	names 1 "3 SILENT"
	names 3 $'1 SILENT\n2 SILENT\n3 NO LEADER'
	ip -n labbr link set v3 up
	until_true node_1_leads || fail "node 1 does not lead after the partition"
	names 1 ""

	# Node 3 restarts, but its APPENDs are dropped, so it cannot catch up.
	raft_down g 3
	names 1 "3 SILENT"
	ctl 1 propose -g g missed >/dev/null
	echo "drop append 3 0" >"$(hooks 1)"
	raft_up g 3
	names 1 "3 LAGS"
	echo "undrop" >"$(hooks 1)"
	names 1 ""

	head -c 30000 /dev/zero | tr '\0' x >"$TMP/x"
	yes "$(cat "$TMP/x")" | head -n 60 | propose g 1 -q
	names 1 "3 LOG FULL"
	until_true grep -q 'node 3: state LOG FULL: its log is full' "$TMP/run.html" || fail "the recording does not tell of a full log"

	kill $pid
	wait $pid || fail "record exits with $?"
	grep -qE '[0-9]+ events, 3 nodes$' "$TMP/recorded" || fail "it says: $(cat "$TMP/recorded")"
	grep -q 'node 1 is leader, term' "$TMP/run.html" || fail "the recording has no leader"
	grep -q 'node 2 is follower, term' "$TMP/run.html" || fail "the recording has no follower"
	[ -z "$(output ls /sys/kernel/tracing/instances)" ] || fail "tracefs is not as it was"
}
long "top names the node in trouble, five times; record has it all" t_trouble
