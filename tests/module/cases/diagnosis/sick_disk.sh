# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# sick_disk.sh - a dead, slow or full disk is reported, and a busy one is not.
# machine: um

# reload TARGET...: switches the 16 MiB device t1 to this device-mapper target.
reload() { dmsetup load t1 --table "0 32768 $*"; dmsetup resume --nolockfs t1; }
repair() { reload linear "$(the_disk)" 0; }
# delay_writes MS: use at least 50 ms. Below that, dm-delay busy-polls, which stops simulated time.
delay_writes() { reload delay "$(the_disk)" 0 0 "$(the_disk)" 0 "$1" "$(the_disk)" 0 0; }

# on_t1 PATH LEADER [KEY=VALUE...]: starts three nodes led by LEADER, with node 1's log at PATH.
on_t1() {
	RAFT_LOG=$1 raft_conf g 3 "Snapshots=$TMP/snap%n" "${@:3}"
	raft_up g 1
	raft_conf g 3 "${@:3}"
	raft_up g 2 3
	raft_wait_leader g 1 2 3
	until_true ctl "$2" transfer g "$2"
	passes "$2" --strict --timeout 60s
	scrape 1 2
}

# Raise the time limit, because the module first probes an idle disk after ten minutes.
# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=2000

t_idle_disk_dies() {
	local writes
	part t1 0 16
	mkfs.ext4 -q /dev/mapper/t1
	mkdir -p /mnt/t1
	mount -o errors=remount-ro,strictatime /dev/mapper/t1 /mnt/t1
	RAFT_ET=10s on_t1 /mnt/t1/log 2
	sleep 3
	sync
	writes=$(raft_get g 1 disk_writes)
	reload error
	sleep 660
	top_says 1 1 'BAD DISK'
	klog_gets 'failed its periodic test'
	unhealthy 2 1 'BAD DISK' --strict --timeout 100ms
	alert_fires 2 RaftDiskBad peer=1
	status_says 2 'only 2 of 3 voters can store entries'
	repair
	passes 2 --strict --timeout 30s
	alert_ends 2 RaftDiskBad
	is "$(raft_get g 1 disk_writes)" "$writes" "the writes of an idle node"
	ctl 1 propose -g g survived
	sleep 3
	passes 1
}
t "an idle node reports its dead disk, and survives the fault" t_idle_disk_dies

t_idle_disk_hangs() {
	part t1 0 16
	RAFT_ET=10s RAFT_LOG=/dev/mapper/t1 cluster g 1
	sleep 700
	passes 1 --strict
	scrape 1
	dmsetup suspend --noflush --nolockfs t1
	trap 'dmsetup resume t1' EXIT
	for _ in {1..12}; do sleep 30; ! status_has 1 'BAD DISK' || break; done
	unhealthy 1 1 'BAD DISK'
	alert_fires 1 RaftDiskBad peer=1
	dmsetup resume t1
	passes 1 --strict
}
t "an idle disk is healthy until it hangs" t_idle_disk_hangs 1

t_failed_blames_nobody() {
	part t1 0 16
	on_t1 /dev/mapper/t1 1
	reload error
	ctl 2 propose -g g fails
	sleep 10
	unhealthy 1 1 'FAILED'
	is "$(wc -l <"$TMP/health")" 1 "the number of causes"
	is "$(matching 'firewall|SILENT' ctl 1 status g)" "" "status blames the network"
	is "$(matching 'firewall|SILENT' ctl 1 top g)" "" "top blames the network"
	pull 2
	status_says 2 'node 3: .*firewall'
}
t "a node with a failed disk does not blame the firewall" t_failed_blames_nobody

write_for() { ns 2 "$RAFT_TOOLS/raft-bench" propose -g g -T "$@" >/dev/null; }

t_leader_disk_slow() {
	part t1 0 16
	RAFT_ET=1s on_t1 /dev/mapper/t1 1
	# This disk is never idle, but each write is quick enough.
	delay_writes 60
	write_for 20 -r 50
	passes 1 --strict --timeout 1s
	alert_quiet 1 RaftLeaderDiskSlow
	delay_writes 400
	ctl 1 propose -g g once
	sleep 5
	top_says 1 1 'SLOW DISK'
	passes 1 --strict --timeout 1s
	delay_writes 200
	write_for 25 -r 10
	diagnosed 1 1 'SLOW DISK' 'run raftctl transfer'
	alert_fires 1 RaftLeaderDiskSlow node=1
	unhealthy 1 1 'SLOW DISK' --strict --timeout 1s
	passes 1
	ctl 1 transfer g 2
	alert_quiet 1 RaftLeaderDiskSlow
	repair
	until_true ctl 1 transfer g 1
	passes 1 --strict --timeout 40s
	alert_ends 1 RaftLeaderDiskSlow
}
t "a leader's disk that stays slow is reported; one old slow write fails no check" t_leader_disk_slow

t_full_voter_counts() {
	raft_conf g 3 -s 1M
	raft_up g 3
	raft_conf g 3 -s 4M
	raft_up g 1 2
	until_true ctl 1 transfer g 1
	passes 1 --strict
	scrape 1
	large 1 propose g a 15 100000
	status_says 1 'only 2 of 3 voters can store entries: the group tolerates no further failure'
	top_says 1 3 'LOG FULL'
	grep 'no further failure' "$TMP/page"
	alert_fires 1 RaftOneFailureLeft
	unhealthy 1 3 'LOG FULL' --strict --timeout 1s
	passes 1
	ctl 3 set g RetainEntries=1
	passes 1 --strict --timeout 30s
	large 1 propose g b 15 100000
	passes 1 --strict
	alert_quiet 1 RaftOneFailureLeft
}
t "a full, lagging voter counts as failed, and one that compacts does not" t_full_voter_counts

# third_disk_dies LEADER: starts an idle group, and waits until node 3 has noticed its dead disk.
third_disk_dies() {
	part t1 0 16
	on_machine 1 'raftctl create g --log-size 1M --force' >"$TMP/token"
	on_machine 2 "raftctl join g 10.77.0.1 <$TMP/token"
	on_machine 3 "raftctl join g 10.77.0.1 --log /dev/mapper/t1 <$TMP/token"
	until_true ctl 1 transfer g "$1"
	sleep 5
	reload error
	sleep 660
	top_says "$1" 3 'BAD DISK'
}

t_bad_disk_no_quorum() {
	local i command
	third_disk_dies 1
	for i in 1 2; do
		for command in 'leave g' 'resize g 2M'; do
			refused 1 'too few voters' on_machine $i "raftctl $command"
		done
		refused 1 'node 3 .*cannot store entries' ctl $i member remove g 2
	done
	on_machine 3 'raftctl leave g'
	ctl 2 propose -g g survived
}
t "beside a voter with a bad disk, no other voter may leave or resize, but that voter may leave" t_bad_disk_no_quorum

t_bad_disk_of_leader() {
	third_disk_dies 3
	refused 1 quorum on_machine 2 'raftctl leave g'
	refused 1 'node 3 .*cannot store entries' ctl 1 member remove g 2
	on_machine 3 'raftctl down g'
	until_true ctl 2 member remove g 3
	ctl 2 propose -g g survived
}
t "beside a leader with a bad disk, no follower may leave" t_bad_disk_of_leader
