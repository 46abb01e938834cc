# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# warnings.sh - the kernel log says what is wrong with a node's files and disks.
# machine: um

up_fails() { refused 1 . raft_up g 1; }
# compacted: takes a snapshot on node 1, which drops all commands from its log.
compacted() {
	{ head -c 100K /dev/urandom; echo the-end; } >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g a)"
}
# reload NAME: replaces a device-mapper table with the one on stdin.
reload() { dmsetup load "$1"; dmsetup resume --nolockfs "$1"; }

t_warn_files() {
	local log=$RAFT_DIR/g.1.log slot=$RAFT_DIR/g.1.snap.0
	cluster g 1 -s 1M
	ctl 1 propose -g g -q a
	raft_down g 1
	raft_conf g 2
	up_fails
	klog_gets 'the log began with other members'
	raft_conf g 1 Id=7
	up_fails
	klog_gets 'the log belongs to node 1 of group .*, not to node 1 of group 0x0*7: check'
	spoil "$log" 100
	cluster g 1
	klog_gets 'damaged copies of its superblock'
	compacted
	raft_down g 1
	cp "$slot" "$TMP/slot"
	"$RAFT_TOOLS/module-stamp" "$slot" 40 1
	up_fails
	klog_gets 'snapshot file 0 belongs to another log'
	echo other >"$slot"
	up_fails
	klog_gets 'has something else in it'
	cp "$TMP/slot" "$slot"
	"$RAFT_TOOLS/module-stamp" "$slot" 8 2
	up_fails
	klog_gets 'has another format version'
	cp "$TMP/slot" "$slot"
	spoil "$slot" 4200
	raft_up g 1
	klog_gets 'is damaged in its .* and is not used'
	raft_down g 1
	# A log on a block device has no snapshot files by default.
	refused 1 . ctl 1 up "$RAFT_DIR/g.conf" --node 1 --log "$(losetup --find --show "$log")"
	klog_gets 'and the start named no snapshot files'
	"$RAFT_TOOLS/module-stamp" "$log" 8 3
	up_fails
	klog_gets 'the log has format version 3'
}
t "files that are damaged, or do not belong together" t_warn_files 1

t_warn_disk_gone() {
	local disk
	part t1 0 2
	disk=$(the_disk)
	RAFT_LOG=/dev/mapper/t1 cluster g 1
	ctl 1 propose -g g -q a
	until_true noted 1 /dev/mapper/t1 || fail "the log is not at rest"
	reload t1 <<<'0 4096 error'
	raft_down g 1
	klog_gets 'the end of the log could not be written'
	printf '%s\n' "0 32 linear $disk 0" '32 8 error' "40 4056 linear $disk 40" | reload t1
	up_fails &
	klog_gets 'the log cannot be read at byte'
	reload t1 <<<'0 4096 error'
	wait $!
	klog_gets 'the disk of the log does not answer'
}
t "a disk disappears at a stop, and during a start" t_warn_disk_gone 1

# with_learner [SETTING...]: node 1 runs. Its learner, node 2, is not started yet.
with_learner() {
	raft_conf g 2 -s 1M "$@"
	echo "Learner = yes" >>"$RAFT_DIR/g.conf"
	raft_up g 1
}

t_warn_read_back() {
	local log=$RAFT_DIR/g.1.log
	with_learner Memory=1
	lines kept 20 | propose g 1 -q
	until_true window_moved 1 || fail "no entry has left the memory"
	# Corrupt a newer entry, because the leader may have prefetched the first ones for the
	# learner.
	lines later 20 | propose g 1 -q
	sleep 2
	spoil "$log" "$(offset_in later-2 "$log")"
	raft_up g 2
	klog_gets 'cannot be read: the log is damaged'
	klog_gets 'cannot be read for a member that lacks it'
}
t "an entry decays after it has left the memory" t_warn_read_back 2

t_warn_transfer() {
	mkdir -p /mnt/tsmall
	mount -t tmpfs -o size=1056K tmpfs /mnt/tsmall
	part t2 0 1
	with_learner
	compacted
	ctl 2 up "$RAFT_DIR/g.conf" --node 2 --log /dev/mapper/t2
	klog_gets 'but was started without snapshot files'
	raft_down g 2
	ctl 2 up "$RAFT_DIR/g.conf" --node 2 --log /mnt/tsmall/log
	klog_gets 'a snapshot from the leader cannot be stored'
	echo 'snapshot-crash 1' >"$(hooks 2)"
	mount -o remount,size=2M /mnt/tsmall
	klog_gets 'from the leader cannot be used'
	truncate -s 8K "$RAFT_DIR/g.1.snap.0"
	klog_gets 'cannot be read for node 2'
}
t "a snapshot cannot be received, stored, installed or sent" t_warn_transfer 2
