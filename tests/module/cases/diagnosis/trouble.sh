# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# trouble.sh - how status, sysfs and the kernel log report a group that has a problem although each
# node works correctly.
# machine: vm

# refusals I N: node I has rejected at least N datagrams.
refusals() { [ "$(raft_get g "$1" msgs_bad)" -ge "$2" ]; }
other_group() { lab_in "$1" cat "/sys/class/raft/g/peers/$2/other_group"; }
same_group() { [ "$(other_group 1 2)" = 0x0000000000000000 ]; }

t_other_group() {
	raft_conf g 3
	sed 's/^\[Group\]/&\nId = 7/' "$RAFT_DIR/g.conf" >"$RAFT_DIR/h.conf"
	raft_up g 1
	raft_up h 2
	until_true klog_has 'g: node 2 at 10.77.0.2:7000 has the Id 7 .*, ours is .* use the same Id' ||
		fail "the kernel log does not say that the groups are two"
	until_true klog_has 'h: node 1 at 10.77.0.1:7000 has the Id' || fail "only one of them says it"
	is "$(other_group 1 2)" 0x0000000000000007 "sysfs"
	status_says 1 'WARNING  node 2, 10.77.0.2:7000, speaks of another group, 0x0000000000000007'
	top_says 1 2 'OTHER ID'
	raft_down h 2
	rm "$RAFT_DIR"/h.2.*
	raft_up g 2 3
	raft_wait_leader g 1 2 3 >/dev/null
	until_true same_group || fail "it is still said when they are one"
}
t "two files with different identities are no silent groups" t_other_group

# Node 2 also runs group h, which keeps sending to node 1, where h does not run.
t_second_group() {
	local bad
	cluster g 3
	raft_conf h 3
	bad=$(raft_get g 1 msgs_bad)
	raft_up h 2
	until_true refusals 1 $((bad + 20)) || fail "nothing came from the other group"
	is "$(other_group 1 2)" 0x0000000000000000 "the group that node 2 speaks of instead"
	if klog_has 'use the same Id'; then fail "a second group is taken for a mistake"; fi
}
long "a member with a second group is no mistake" t_second_group

# In this case the followers' logs fill up, while the leader's larger log still has room.
has_room() { [ "$(raft_get g "$1" full)" = no ]; }
t_full_followers() {
	local i pid
	raft_conf g 3 -s 1M ProposeTimeout=600s SnapshotAt=100
	sed 's/^LogSize.*/LogSize = 16M/' "$RAFT_DIR/g.conf" >"$RAFT_DIR/large"
	raft_up g 2 3
	cp "$RAFT_DIR/large" "$RAFT_DIR/g.conf"
	raft_up g 1
	raft_wait_leader g 1 2 3 >/dev/null
	until_true leads_1 || fail "node 1 does not lead"
	ctl 1 status g | grep -q '^  NOTE .*full one day' || fail "no warning from the start"
	head -c 30000 /dev/zero | tr '\0' x >"$TMP/x"
	yes "$(cat "$TMP/x")" | head -n 60 | propose g 1 -q -J 8 &
	pid=$!
	status_says 1 'FULL     the log of node [23]: '
	for i in 2 3; do status_says 1 "FULL     the log of node $i: raftctl resize there"; done
	refused 3 'the log of node [23] is full' ctl 1 propose -g g --timeout 500ms late
	for i in 2 3; do
		is "$(raft_get g $i full)" yes "node $i is full, by its own word"
		until_true klog_has "g: node $i takes no more entries" || fail "the kernel log of the leader does not name node $i"
		until_true klog_has "the log of node $i is full" || fail "nor does its own"
	done
	is "$(raft_get g 1 full)" no "the leader is full"
	until has_room 2 && has_room 3 && ! kill -0 $pid 2>/dev/null; do
		for i in 2 3; do ctl $i snapshot g --empty >/dev/null 2>&1 || :; done
		sleep 0.2
	done
	wait $pid || fail "a command that waited for room is lost"
}
leads_1() { [ "$(raft_leader g 1 2 3)" = 1 ] || { ctl 2 transfer -g g 1 >/dev/null 2>&1 && false; }; }
t "followers that are full are named" t_full_followers

t_leader_logged() {
	local i start=$SECONDS term lines
	cluster g 2
	term=$(raft_get g "$leader" term)
	klog_gets "g: node $leader became the leader in term $term\$"
	klog_gets "g: node $((3 - leader)) follows node $leader, the leader in term $term\$"
	for ((i = 0; i < 30; i++)); do ctl 1 transfer g >/dev/null; done
	klog_gets "g: node $((3 - leader)) became the leader in term $((term + 1))\$"
	raft_down g 1 2
	lines=$(klog_since "$count" | grep -c 'became the leader')
	# Each node may print ten such lines in five seconds.
	((lines <= 20 * ((SECONDS - start + 1) / 5 + 1))) || fail "$lines lines in $((SECONDS - start)) s"
}
t "the kernel log names each new leader, at a limited rate" t_leader_logged 2
