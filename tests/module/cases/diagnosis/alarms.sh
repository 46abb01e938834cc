# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# alarms.sh - each fault raises its alarm in raftctl status, raftctl top and alerts.yml.
# machine: um

# healthy: starts three nodes, commits some commands, scrapes the metrics, and sets $follower.
healthy() {
	cluster g 3
	follower=$((leader % 3 + 1))
	lines kept 5 | propose g "$leader" -q
	raft_level g 1 2 3
	scrape 1 2 3
}

t_alarm_partition() {
	healthy
	pull $follower
	top_says "$leader" $follower 'SILENT'
	top_says $follower $follower 'NO LEADER'
	alert_fires "$leader" RaftMemberSilent peer=$follower
	alert_fires "$leader" RaftOneFailureLeft
	alert_fires $follower RaftNoLeader node=$follower
	raft_down g $follower
	alert_fires $follower RaftGroupStopped node=$follower
	mend $follower
	raft_up g $follower
	passes "$leader" --cluster --timeout 60s
	alert_ends "$leader" RaftMemberSilent
	alert_ends "$leader" RaftOneFailureLeft
	alert_ends $follower RaftNoLeader
	alert_ends $follower RaftGroupStopped
}
t "a node is cut off, and then stopped" t_alarm_partition

# Pause the module's thread twice, while its timer interrupts still fire on time. The second pause
# is shorter, so it does not raise timer_late_max_ns. The alert must fire both times.
t_alarm_starved() {
	local seconds hook late
	healthy
	hook=$(hooks $follower)
	for seconds in 6 4; do
		scrape $follower
		late=$(raft_get g $follower timers_late)
		echo pause >"$hook"
		sleep $seconds
		echo resume >"$hook"
		until_true at_least $follower timers_late $((late + 1)) || fail "the stall is not counted"
		at_least $follower timer_late_max_ns 3000000000 || fail "timer_late_max_ns misses the stall"
		alert_fires $follower RaftTimersLate node=$follower
	done
	sleep 5
	alert_ends $follower RaftTimersLate
}
t "a thread is starved twice" t_alarm_starved

t_alarm_lag() {
	healthy
	echo "drop append $follower 0" >"$(hooks "$leader")"
	ctl "$leader" propose -g g -q missed
	raft_down g $follower
	raft_up g $follower
	top_says "$leader" $follower 'LAGS'
	alert_fires "$leader" RaftMemberLags peer=$follower
	echo undrop >"$(hooks "$leader")"
	raft_level g 1 2 3
	passes "$leader" --strict --timeout 30s
	alert_ends "$leader" RaftMemberLags
}
t "a follower answers heartbeats but gets no entries" t_alarm_lag

t_alarm_disk() {
	local table
	part t1 20 4
	table=$(dmsetup table t1)
	RAFT_LOG=/dev/mapper/t1 cluster g 1
	scrape 1
	dmsetup suspend --noflush --nolockfs t1
	trap 'dmsetup resume t1' EXIT
	refused 3 UNKNOWN ctl 1 propose -g g --timeout 100ms stuck
	status_says 1 'STUCK    the disk'
	top_says 1 1 'SLOW DISK'
	klog_gets 'the disk of node 1 is slow'
	alert_fires 1 RaftDiskSlow node=1
	dmsetup load t1 --table '0 8192 error'
	dmsetup resume t1
	status_says 1 'FAILED'
	top_says 1 1 'FAILED'
	klog_gets 'the log failed at byte'
	klog_gets 'and takes no further part'
	alert_fires 1 RaftNodeFailed node=1
	raft_down g 1
	dmsetup load t1 --table "$table"
	dmsetup resume t1
	raft_up g 1
	alert_ends 1 RaftNodeFailed
	alert_ends 1 RaftDiskSlow
}
t "a disk hangs, and then fails" t_alarm_disk 1

t_alarm_one_slow_write() {
	local length device
	part t1 20 4
	read -r _ length _ device < <(dmsetup table t1)
	RAFT_LOG=/dev/mapper/t1 cluster g 1
	scrape 1
	dmsetup load t1 --table "0 $length delay $device 0 $device 300 $device 0"
	dmsetup resume --nolockfs t1
	ctl 1 propose -g g slow
	sleep 5
	alert_fires 1 RaftDiskSlow node=1
	dmsetup load t1 --table "0 $length linear $device"
	dmsetup resume --nolockfs t1
	alert_ends 1 RaftDiskSlow
	at_least 1 disk_last_ns 250000000 || fail "a later write has ended the alert"
}
t "the alert for a slow write ends although the group writes no more" t_alarm_one_slow_write 1

t_alarm_full() {
	cluster g 1 -s 4M
	scrape 1
	status_says 1 'NOTE     the log will be full'
	large 1 propose g a 32 100000
	status_says 1 'WANTED   a snapshot'
	alert_fires 1 RaftLogFills node=1
	! large 1 propose g b 10 100000 || fail "the log does not fill up"
	status_says 1 'FULL     the log of node 1, this one'
	top_says 1 1 'LOG FULL'
	klog_gets 'is full: proposals are refused'
	alert_fires 1 RaftLogFull node=1
	ctl 1 set g RetainEntries=1
	passes 1 --strict --timeout 30s
	alert_ends 1 RaftLogFills
	alert_ends 1 RaftLogFull
}
t "a log fills up" t_alarm_full 1

t_alarm_lacks() {
	local log
	healthy
	log=$RAFT_DIR/g.$follower.log
	raft_down g $follower
	spoil "$log" "$(offset_in kept-2 "$log")"
	pull $follower
	raft_up g $follower
	status_says $follower 'LACKS    entries'
	top_says $follower $follower 'LACKS'
	klog_gets "node $follower: the log is damaged at entry [0-9]+, byte"
	alert_fires $follower RaftEntriesMissing node=$follower
	mend $follower
	passes $follower --strict --timeout 60s
	alert_ends $follower RaftEntriesMissing
}
t "a node has damaged entries" t_alarm_lacks

t_alarm_lost() {
	healthy
	raft_down g 1 2 3
	dd if=/dev/zero of="$RAFT_DIR/g.1.log" bs=4096 seek=1 count=1 conv=notrunc status=none
	rm "$RAFT_DIR"/g.2.*
	raft_up g 2
	status_says 2 'NEW      its log is new'
	top_says 2 2 'NEW LOG'
	raft_up g 1 3
	status_says 1 'LOST     its term and vote'
	status_says 2 'LOST     its log'
	top_says 2 2 'LOST LOG'
	alert_fires 1 RaftEntriesMissing node=1
	alert_fires 2 RaftEntriesMissing node=2
}
t "one node has lost its vote, another its log" t_alarm_lost

t_alarm_snapshot() {
	local file=$RAFT_DIR/g.1.snap.0
	cluster g 1
	echo the-state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
	scrape 1
	spoil "$file" "$(offset_in the-state "$file")"
	refused 1 damaged snap 1 --save -
	status_says 1 'DAMAGED  the snapshot'
	top_says 1 1 'DAMAGED'
	alert_fires 1 RaftEntriesMissing node=1
}
t "a snapshot is damaged" t_alarm_snapshot 1

t_alarm_members() {
	healthy
	ctl $follower set g ElectionTimeout=5s
	status_says "$leader" 'WARNING  election timeouts differ'
	member "$leader" remove $follower
	status_says $follower 'REMOVED  node'
	blank g 4
	status_says 4 'BLANK    not a member'
}
t "a node has another timeout, is removed, or is not added yet" t_alarm_members 4

# Mock node_exporter's mtime of the metrics file, and keep it at 600 s. The first scrape stands for
# the first ten minutes, so the file is fresh until then and grows stale afterwards.
t_alarm_metrics_old() {
	local file
	file=$(grep -oP 'metrics --file \K\S+' "$TOP/tools/dist/systemd/raft-metrics.service")
	metrics_of() { echo "node_textfile_mtime_seconds{file=\"$file\"} 600"; }
	scrape 1
	alert_fires 1 RaftMetricsOld
	metrics_of() { echo "node_textfile_mtime_seconds{file=\"$file\"} 2400"; }
	alert_ends 1 RaftMetricsOld
}
t "the file of metrics is no longer written" t_alarm_metrics_old 1
