# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# bound.sh - the mechanisms that bound a node's memory, and the uses that they must not harm.
# machine: um

# shellcheck source=tests/module/slow_disk.sh
. "$TOP/tests/module/slow_disk.sh"
# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

# uses_under I KIB
uses_under() { ! at_least "$1" memory_used $(($2 << 10)) || fail "node $1 holds $(raft_get g "$1" memory_used) bytes"; }

t_slow_leader() {
	local own forwarded term
	slow_cluster 64 Memory=1M MaxUncommitted=1M
	term=$(raft_get g 1 term)
	disk_delay 200
	offer 1 40 & own=$!
	until_true at_least 1 memory_used $((16 << 20))
	offer 2 4 & forwarded=$!
	wait $forwarded
	kill -0 $own || fail "the follower's clients had to wait for all of the leader's"
	uses_under 1 $((20 << 10))
	wait $own
	uses_under 1 $((20 << 10))
	is "$(raft_get g 1 term)" "$term" "the term"
}
t "a leader with a slow disk holds proposals back, and serves its followers' clients too" t_slow_leader

t_slow_leader_leases() {
	local i writers=()
	slow_cluster 96 Memory=1M
	daemons 1 2 3
	printf '{"key":"bulk","value":"%0680000d"}' 0 >"$TMP/put"
	for i in 1 2 3; do
		call $i lease/grant "{\"ID\":$i,\"TTL\":3}"
		while sleep 1; do call $i lease/keepalive "{\"ID\":$i}"; done >/dev/null &
	done
	disk_delay 240
	for i in 1 1 1 1 2 2; do
		call $i 'kv/put?[1-18]' "@$TMP/put" -fS --fail-early >/dev/null &
		writers+=($!)
	done
	all_succeed "${writers[@]}"
	at_least 1 memory_used $((15 << 20)) || fail "the leader's disk is not behind"
	uses_under 1 $((26 << 10))
	is "$(call 3 lease/leases '{}' | grep -oP '"ID":"\K\d' | sort | xargs)" "1 2 3" "the leases"
}
t "raft-etcd's leases are renewed on all nodes while writes wait for the leader's disk" t_slow_leader_leases

t_lost_snapshot_evicts() {
	local i session
	window_cluster 3
	until_true ctl 1 transfer g 1
	session=$(ctl 1 session g)
	raft_level g 1 2 3
	for i in 3 1; do snap $i --empty; done
	echo 'drop snapshot 3 0' >"$(hooks 1)"
	window_fill 1 before 300
	raft_level g 1 2 3
	raft_down g 3
	rm "$RAFT_DIR"/g.3.snap.?
	raft_up g 3
	uses_under 3 100
	# The retries are in the log, and only the node that applies them can tell that they are duplicates.
	for i in 1 2 1; do ctl $i propose -g g --session "$session" --serial 1 once; done
	window_fill 1 after 300
	shows 3 commit "$(raft_get g 1 commit)"
	shows 3 applied 0
	uses_under 3 100
	echo unread >"$(hooks 3)"
	echo undrop >"$(hooks 1)"
	klog_gets 'node 3: entry .* cannot be read'
	echo disk-ok >"$(hooks 3)"
	same_logs g 3 1
	is "$(grep -cx once "$TMP/log") $(wc -l <"$TMP/log")" "1 601" "the commands on node 3"
	uses_under 3 100
	ctl 1 transfer g 3
}
t "a node without its snapshot evicts, and later reads each command once" t_lost_snapshot_evicts

# leave_memory MIB: another program takes all but so much of the available memory.
leave_memory() {
	mount -m -t tmpfs -o size=100% ballast /mnt/t
	sleep 3
	echo 3 >/proc/sys/vm/drop_caches
	fallocate -l "$(awk -v left="$1" '$1 == "MemAvailable:" { print $2 - left * 1024 }' /proc/meminfo)K" /mnt/t/ballast
}

# long_damaged_log N: in a group of N, node 1 is stopped, and has a bad byte after 30 MiB of entries.
long_damaged_log() {
	cluster g "$1" -s 40M Memory=1M
	ns 1 "$RAFT_TOOLS/raft-bench" propose -g g -t 16 -b 16 -s 20K -n 1536
	printf '%s\n' intact spoiled last | propose g 1
	raft_down g 1
	leave_memory 80
	raft_up g 1
	raft_down g 1
	spoil "$RAFT_DIR/g.1.log" "$(offset_in spoiled "$RAFT_DIR/g.1.log")"
}

is_refused() {
	local before
	before=$(cksum <"$RAFT_DIR/g.1.log")
	refused 1 'set Memory = 31M' raft_up g 1
	is "$(grep -oE 'set Memory|only if the other nodes have a leader' "$TMP/err" | cut -c 1-4 | xargs)" "set only" "the advice"
	klog_gets 'the damaged log must be loaded whole.*Memory = 31M'
	is "$(cksum <"$RAFT_DIR/g.1.log")" "$before" "the log"
}
set_memory() { sed -i "s/^Memory.*/Memory = $1/" "$RAFT_DIR/g.conf"; }

t_damaged_large_two() {
	long_damaged_log 2
	is_refused
	set_memory 31M
	raft_up g 1
	raft_level g 1 2
	is "$(ctl 1 tail g --last 3 --no-follow --local | xargs)" "intact spoiled last" "the repaired log"
	raft_down g 1
	set_memory 1M
	raft_up g 1
	uses_under 1 2048
}
t "a large damaged log is refused unchanged, and heals a group of two with the advised Memory" t_damaged_large_two 2

t_damaged_large_survivor() {
	long_damaged_log 3
	raft_down g 2 3
	is_refused
	umount /mnt/t
	raft_up g 1
	raft_down g 1
	# That start has erased the commit index, and no leader has reported it.
	leave_memory 80
	is_refused
	set_memory 31M
	raft_up g 1
	umount /mnt/t
	raft_up g 2
	ctl 1 propose -g g again
	is "$(ctl 1 tail g --last 4 --no-follow --local | xargs)" "intact spoiled last again" "the repaired log"
}
t "a last survivor's damaged log starts with enough RAM or Memory, and makes a quorum with the next node" t_damaged_large_survivor
