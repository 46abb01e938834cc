# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# slow_storage.sh - the symptom and the cure of "Slow storage leaves no leader" in troubleshooting.rst.
# machine: um

declare -a loops

# all_disks TARGET: TARGET is a table of device-mapper, in which @ stands for each node's disk.
all_disks() {
	local i
	for i in 1 2 3; do
		dmsetup load shared$i --table "0 8192 ${1//@/${loops[i]}}"
		dmsetup resume --nolockfs shared$i
	done
}

t_slow_storage() {
	local i term
	for i in 1 2 3; do
		truncate -s 4M "$TMP/disk$i"
		loops[i]=$(losetup --find --show "$TMP/disk$i")
		dmsetup create shared$i --table "0 8192 linear ${loops[i]} 0"
		ln -s /dev/mapper/shared$i "$RAFT_DIR/demo.$i.log"
	done
	RAFT_ET=1s cluster demo 3 -s 4M "Snapshots=$RAFT_DIR/%g.%n.snap"
	term=$(raft_get demo 1 term)

	all_disks 'delay @ 0 0 @ 0 1250 @ 0 0'
	for i in 1 2 3 4 5 6; do ctl 1 propose -g demo --timeout 5s "early-$i" || sleep 1; done
	[ "$(raft_get demo 1 term)" -gt $((term + 3)) ] || fail "the elections do not repeat"
	leaderless() { ctl 1 status demo >"$TMP/page" && grep -q 'no leader known' "$TMP/page" && grep -q '3 of 3 heard' "$TMP/page"; }
	until_true leaderless

	for i in 1 2 3; do
		on_machine $i "$(example Documentation/operate/troubleshooting.rst 'Slow storage leaves no leader' 1)"
	done
	ctl 1 propose -g demo --timeout 60s first
	term=$(raft_get demo 1 term)
	for i in $(seq 30); do ctl $((i % 3 + 1)) propose -g demo --timeout 10s "late-$i"; done
	is "$(raft_get demo 1 term)" "$term" "the term with the longer timeout"
	all_disks 'linear @ 0'
}
t "slow disks on all nodes leave no leader, until the election timeout is raised" t_slow_storage
