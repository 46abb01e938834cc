# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# disk.sh - logs on real and failing disks. A node that cannot write reports the error and stops,
# and the other nodes continue.
# machine: vm

# Makes all further I/O to this device-mapper device fail.
break_part() {
	dmsetup suspend --noflush --nolockfs "$1"
	echo "0 $(dmsetup table "$1" | awk '{ print $2 }') error" | dmsetup load "$1"
	dmsetup resume "$1"
}

t_blockdev() {
	local i
	for i in 1 2 3; do part "t$i" $((i * 20)) 16; done
	raft_conf g 3
	for i in 1 2 3; do ctl $i up "$RAFT_DIR/g.conf" --node $i --log "/dev/mapper/t$i" 2>&1; done
	leader=$(raft_wait_leader g 1 2 3)
	lines blk 50 | propose g 1 -q
	same_logs g 1 2 3
	refused 1 'busy' python3 -c 'import os; os.open("/dev/mapper/t1", os.O_RDWR | os.O_EXCL)'
	raft_down g 1 2 3
	for i in 1 2 3; do ctl $i up "$RAFT_DIR/g.conf" --node $i --log "/dev/mapper/t$i" --no-create; done
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
	once 50 blk
}
t "logs on block devices" t_blockdev

disk_fails() {
	local victim=$1 rest
	rest=$(others 3 "$victim")
	lines before 10 | propose g "$victim" -q
	break_part "t$victim"
	# shellcheck disable=SC2086
	set -- $rest
	lines during 10 | propose g "$1" -q
	until_true node_failed "$victim" || fail "node $victim does not say that its disk failed"
	raft_wait_leader g "$@" >/dev/null
	lines after 10 | propose g "$2" -q
	same_logs g "$@"
	once 10 before
	once 10 during
	once 10 after
	refused 1 'failed' ctl "$victim" propose -g g no
	isnt "$(raft_get g "$victim" role)" leader "role of a node that failed"
	ctl "$victim" status g | grep -qiE 'fail' || fail "status does not tell"
	raft_down g "$victim"
}

# Creates an ext4 file system for node I's log, and mounts it at /mnt/tI.
fs_part() {
	local i=$1
	part "t$i" $((i * 80)) 64
	modprobe ext4 2>/dev/null || :
	mkfs.ext4 -q -F "/dev/mapper/t$i"
	mkdir -p "/mnt/t$i"
	mount "/dev/mapper/t$i" "/mnt/t$i"
}

t_dm_ext4() {
	local i
	for i in 1 2 3; do fs_part $i; done
	raft_conf g 3 "Log=/mnt/t%n/log"
	sed -i '/^Log = .*%g/d' "$RAFT_DIR/g.conf"
	raft_up g 1 2 3
	leader=$(raft_wait_leader g 1 2 3)
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	disk_fails "$1"
}
t "the disk below a follower's ext4 fails" t_dm_ext4

t_dm_back() {
	local i dev table
	for i in 1 2 3; do part "t$i" $((i * 20)) 16; done
	raft_conf g 3
	for i in 1 2 3; do ctl $i up "$RAFT_DIR/g.conf" --node $i --log "/dev/mapper/t$i" 2>&1; done
	leader=$(raft_wait_leader g 1 2 3)
	dev=$(the_disk)
	table=$(dmsetup table "t$leader")
	[ -n "$dev$table" ]
	disk_fails "$leader"
	dmsetup suspend --noflush "t$leader"
	echo "$table" | dmsetup load "t$leader"
	dmsetup resume "t$leader"
	ctl "$leader" up "$RAFT_DIR/g.conf" --node "$leader" --log "/dev/mapper/t$leader" --no-create
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
	once 10 before
	once 10 during
	once 10 after
}
t "the leader's block device fails and is repaired: the node comes back" t_dm_back

node_let_in() { ctl "$1" status g >"$TMP/page" && ! grep -qE '^  (LOST|NEW)' "$TMP/page"; }

t_lost_log() {
	cluster g 3
	lines first 20 | propose g 1 -q
	same_logs g 1 2 3
	raft_down g 3
	# Only nodes 1 and 2 store these commands, and node 2 then loses its log.
	lines second 20 | propose g 1 -q
	raft_down g 2
	ctl 1 down g --no-transfer
	rm "$RAFT_DIR/g.2.log"
	raft_up g 2 3
	until_true node_lost 2 || fail "node 2 does not say that it lost its log"
	ns 1 sleep 5
	[ -z "$(output raft_leader g 2 3)" ] || fail "what two nodes had is lost: node $(raft_leader g 2 3) leads"
	is "$(raft_get g 2 last)" 0 "entries of a node that is not let in"
	raft_up g 1
	is "$(raft_wait_leader g 1 2 3)" 1 "the leader"
	same_logs g 1 2 3
	once 20 first
	once 20 second
	until_true node_let_in 2 || fail "node 2 is not let in"
	# Node 2 counts toward the quorum again.
	raft_down g 3
	lines third 20 | propose g 2 -q
	same_logs g 1 2
	once 20 third
}
t "a log is deleted: its node neither votes nor confirms before it is let in" t_lost_log

t_boot_ends() {
	local pid
	boot_behind
	probe 3 boot-ends g >"$TMP/boot" &
	pid=$!
	until_true grep -q asked "$TMP/boot" || fail "node 3 takes no command"
	raft_up g 1 2
	until_true klog_has 'g: .* it goes on as boot' || fail "node 3 goes on as the boot that nobody hears"
	move_clock 1000
	# The node has switched to a new boot number, so its proposal numbers start again. This
	# proposal gets the same number as the one that was pending before the switch.
	echo second | propose g 3 -q
	wait "$pid" || fail "a command of the boot before is said to be decided"
	same_logs g 1 2 3
	is "$(xargs <"$TMP/log")" "first second third" "the log"
}
t "a log is deleted, and the clock is behind: what waits is not known" t_boot_ends

# After SysRq-u, ext4 still accepts overwrites of the open log, but no longer flushes them.
t_emergency_remount() {
	[ -e /proc/sysrq-trigger ] || lacking um SysRq
	modprobe ext4 2>/dev/null || :
	part small 100 24
	mkfs.ext4 -q -F -b 4096 /dev/mapper/small
	mkdir -p /mnt/tsmall
	mount /dev/mapper/small /mnt/tsmall
	raft_conf g 3
	raft_up g 1 2
	ctl 3 up "$RAFT_DIR/g.conf" --node 3 --log /mnt/tsmall/log 2>&1
	lines before 10 | propose g 1 -q
	same_logs g 1 2 3
	# Wait until the node has recorded the end of its log on disk. Otherwise that write would
	# fail after the remount, and stop the node before the test can try a snapshot.
	until_true noted 3 /mnt/tsmall/log || fail "the end of the log is not noted"
	echo u >/proc/sysrq-trigger
	until_true klog_has 'Emergency Remount complete' || fail "no remount"
	refused 1 'Read-only file system' snap 3 --index "$(raft_get g 3 applied)" --empty --no-compact
	ctl 1 propose -g g -q after
	until_true node_failed 3 || fail "node 3 goes on"
	is "$(raft_get g 3 error)" 30 "errno of node 3"
}
t "a file system is made read-only by force: EROFS" t_emergency_remount
