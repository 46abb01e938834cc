# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by on_parts and cluster
# faults.sh - disks that fail, hang or corrupt data under a running group (storage/disk.sh covers
# total failures). The cases check that the node reports the fault, that the others continue without
# data loss, and that the node recovers when the fault ends.
# machine: um

# --- One device-mapper device per node, for fault injection -----------------

# on_parts: starts group g with three nodes, each with its log on its own device.
on_parts() {
	local i
	for i in 1 2 3; do part "t$i" $((i * 20)) 16; done
	raft_conf g 3
	for i in 1 2 3; do up_part $i; done
	leader=$(raft_wait_leader g 1 2 3)
}
up_part() { ctl "$1" up "$RAFT_DIR/g.conf" --node "$1" --log "/dev/mapper/t$1" 2>&1; }
# Sets $follower and $third to the two nodes other than $leader.
followers() {
	# shellcheck disable=SC2046
	set -- $(others 3 "$leader")
	follower=$1 third=$2
}

linear() { echo "0 32768 linear $(the_disk) $(($1 * 20 * 2048))"; }
# becomes NAME TABLE...: replaces the device's table. I/O blocks during the switch.
becomes() {
	local name=$1
	shift
	dmsetup suspend --noflush --nolockfs "$name"
	echo "$*" | dmsetup load "$name"
	dmsetup resume "$name"
}
# flaky I FEATURES...: puts node I's device on dm-flakey, with these features always active.
flaky() {
	local i=$1
	shift
	modprobe dm_flakey 2>/dev/null || :
	becomes "t$i" "0 32768 flakey $(the_disk) $((i * 20 * 2048)) 0 3600 $# $*"
}
mend_disk() { becomes "t$1" "$(linear "$1")"; }
hang() { dmsetup suspend --noflush --nolockfs "t$1"; }
# inject I WORD...: writes a command to the fault injection hooks of node I.
inject() {
	local file
	file=$(hooks "$1")
	echo "${*:2}" >"$file"
}
# fails I ERRNO: node I must report a disk failure with ERRNO, and the others must have a leader.
fails() {
	until_true node_failed "$1" || fail "node $1 does not say that its disk failed"
	is "$(raft_get g "$1" error)" "$2" "errno of node $1"
	klog_has "node $1: .*error -$2" || fail "the kernel log does not say what failed at node $1"
	# shellcheck disable=SC2046
	raft_wait_leader g $(others 3 "$1") >/dev/null
}
# Restarts a failed node, and checks that all logs are equal.
back() {
	raft_down g "$1"
	up_part "$1"
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
}

# --- Errors -----------------------------------------------------------------

t_write_error() {
	on_parts
	followers
	lines before 10 | propose g 1 -q
	flaky "$follower" error_writes
	lines during 10 | propose g "$leader" -q
	fails "$follower" 5
	lines after 10 | propose g "$third" -q
	mend_disk "$follower"
	back "$follower"
	once 10 before
	once 10 during
	once 10 after
}
t "writes fail, reads do not: EIO, and back again when mended" t_write_error

t_write_error_leader() {
	local old
	on_parts
	lines before 10 | propose g 1 -q
	old=$leader
	flaky "$old" error_writes
	followers
	lines during 10 | propose g "$follower" -q
	fails "$old" 5
	mend_disk "$old"
	back "$old"
	once 10 before
	once 10 during
}
t "the leader's writes fail" t_write_error_leader

# The preallocated log is copied as a sparse file to a file system that then fills up.
t_no_space() {
	on_parts
	followers
	raft_down g 1 2 3
	modprobe ext4 2>/dev/null || :
	part small 100 24
	mkfs.ext4 -q -F -b 4096 /dev/mapper/small
	mkdir -p /mnt/tsmall
	mount /dev/mapper/small /mnt/tsmall
	dd if="/dev/mapper/t$follower" of=/mnt/tsmall/log bs=4096 conv=sparse status=none
	truncate -s 16M /mnt/tsmall/log
	dd if=/dev/zero of=/mnt/tsmall/rest bs=64k status=none 2>/dev/null || :
	for i in "$leader" "$third"; do up_part "$i"; done
	ctl "$follower" up "$RAFT_DIR/g.conf" --node "$follower" --log /mnt/tsmall/log 2>&1
	raft_wait_leader g 1 2 3 >/dev/null
	seq -f "$(printf 'x%.0s' $(seq 2000))-%g" 300 | propose g "$leader" -q
	fails "$follower" 28
	rm /mnt/tsmall/rest
	raft_down g "$follower"
	ctl "$follower" up "$RAFT_DIR/g.conf" --node "$follower" --log /mnt/tsmall/log 2>&1
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
	[ "$(grep -c '^xxx' "$TMP/log")" = 300 ] || fail "not all 300 are there"
}
t "a sparse file on a full file system: ENOSPC, and back when there is room" t_no_space

# A write succeeds but its flush fails. The node must stay failed even if flushes work again.
t_sync_error() {
	local old
	cluster g 3
	lines before 10 | propose g 1 -q
	old=$leader
	inject "$old" sync
	followers
	lines during 10 | propose g "$follower" -q
	fails "$old" 5
	inject "$old" disk-ok
	lines after 10 | propose g "$follower" -q
	is "$(raft_get g "$old" error)" 5 "errno of node $old when a flush would succeed"
	back_up "$old"
	once 10 before
	once 10 during
	once 10 after
}
back_up() {
	raft_down g "$1"
	raft_up g "$1"
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
}
t "a flush fails behind the leader's writes" t_sync_error

# With a single node, the command in flight is not acknowledged, but may appear after a restart.
t_sync_error_alone() {
	cluster g 1
	lines before 10 | propose g 1 -q
	is "$(raft_get g 1 faults)" none "the faults of a healthy node"
	inject 1 sync
	# The node also stores its commit index, and that write may hit the fault before the command
	# does. So either of two errors is correct.
	! ctl 1 propose -g g during 2>"$TMP/err" || fail "it was acknowledged"
	grep -qE 'outcome is UNKNOWN|the group has failed here' "$TMP/err" || fail "it said $(cat "$TMP/err")"
	until_true node_failed 1 || fail "it does not say that its disk failed"
	is "$(raft_get g 1 faults)" failed "the faults"
	refused 1 'the group has failed here' raft_log g 1
	raft_down g 1
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	raft_log g 1 >"$TMP/log"
	once 10 before
	[ "$(grep -c '^during$' "$TMP/log")" -le 1 ] || fail "it is there twice"
}
t "a flush fails in a group of one: nothing is acknowledged" t_sync_error_alone 1

# Starts a node with its snapshots on a separate file system. Sets $dev to the disk and the offset
# of that file system, for use in device-mapper tables.
slots_on_part() {
	modprobe ext4 2>/dev/null || :
	modprobe dm_flakey 2>/dev/null || :
	part slots 100 24
	dev="$(the_disk) $((100 * 2048))"
	mkfs.ext4 -q -F -b 4096 -O ^has_journal /dev/mapper/slots
	mkdir -p /mnt/tslots
	mount /dev/mapper/slots /mnt/tslots
	cluster g 1 Snapshots=/mnt/tslots/%g.%n.snap
	lines a 20 | propose g 1 -q
	echo state >"$TMP/state"
}

# A snapshot's header is only in the page cache, because its writeback failed.
# A later fsync would succeed without writing it.
t_snapshot_sync_error() {
	local at dev
	slots_on_part
	sync -f /mnt/tslots
	inject 1 snapshot-crash 3
	refused 1 'cannot be read or written' ctl 1 snapshot g --file "$TMP/state" --index "$(raft_get g 1 applied)"
	becomes slots "0 $((24 * 2048)) flakey $dev 0 3600 1 error_writes"
	! sync -f /mnt/tslots || fail "the head of the snapshot was written"
	becomes slots "0 $((24 * 2048)) linear $dev"
	raft_down g 1
	# The next fsync may report the earlier error once, so try twice.
	raft_up g 1 || raft_up g 1
	raft_wait_leader g 1 >/dev/null
	at=$(raft_get g 1 snapshot)
	# Remount to drop the page cache: the node must have used the snapshot that is on disk.
	raft_down g 1
	umount /mnt/tslots
	e2fsck -fy /dev/mapper/slots >/dev/null 2>&1 || :
	mount /dev/mapper/slots /mnt/tslots
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	is "$(raft_get g 1 snapshot)" "$at" "the snapshot on the disk, and the one that it began with"
	raft_log g 1 >"$TMP/log"
	once 20 a
	ctl 1 snapshot g --file "$TMP/state" --index "$(raft_get g 1 applied)" >/dev/null
	is "$(ctl 1 snapshot g --save - 2>/dev/null)" state "the snapshot when the disk is mended"
}
t "a sync fails behind a snapshot: it is not taken from the page cache" t_snapshot_sync_error 1

# The kernel must retry a failed snapshot by a timer. The group is idle, so no other event wakes the
# module's thread.
t_snap_retried() {
	cluster g 1 RetainEntries=10
	# Make heartbeats rare, because a heartbeat would also trigger the retry.
	ctl 1 set g ElectionTimeout=300s ProposeTimeout=600s Heartbeat=100s
	inject 1 snapshot-crash 1
	lines a 200 | propose g 1 -q
	klog_gets "no snapshot could be taken"
	inject 1 snapshot-crash 0
	until_true at_least 1 first 100 || fail "the log begins at $(raft_get g 1 first)"
}
t "a snapshot of the kernel fails: it is tried again, also at rest" t_snap_retried 1

# unreadable TEXT: makes I/O fail for the block of the snapshot device that contains TEXT.
unreadable() {
	local at
	at=$(offset_in "$1" /dev/mapper/slots)
	at=$((at / 4096 * 8))
	printf '%s\n' "0 $at linear $dev" "$at 8 error" \
		"$((at + 8)) $((24 * 2048 - at - 8)) linear ${dev% *} $((${dev#* } + at + 8))" >"$TMP/table"
	dmsetup suspend slots
	dmsetup load slots "$TMP/table"
	dmsetup resume slots
}

# The read error appears long after the snapshot check at startup.
t_snapshot_unread_later() {
	local dev
	slots_on_part
	{ head -c 1M /dev/urandom; echo THE-END-OF-THE-STATE; } >"$TMP/state"
	ctl 1 snapshot g --file "$TMP/state" --index "$(raft_get g 1 applied)" >/dev/null
	sync -f /mnt/tslots
	unreadable THE-END-OF-THE-STATE
	echo 3 >/proc/sys/vm/drop_caches
	refused 1 . ctl 1 snapshot g --save "$TMP/copy"
	until_true is_damaged 1 || fail "it is not said to be damaged"
	becomes slots "0 $((24 * 2048)) linear $dev"
}
t "a snapshot cannot be read any more while the node runs: it is damaged" t_snapshot_unread_later 1

# The snapshot's header is in a block that has become unreadable.
t_snapshot_unread() {
	local dev
	slots_on_part
	ctl 1 snapshot g --file "$TMP/state" --index "$(raft_get g 1 applied)" --no-compact >/dev/null
	raft_down g 1
	sync -f /mnt/tslots
	unreadable RAFTSNP
	raft_up g 1
	klog_has 'node 1: snapshot file . cannot be read, and is not used' || fail "the kernel does not say what it cannot read"
	raft_wait_leader g 1 >/dev/null
	is "$(raft_get g 1 snapshot)" 0 "the snapshot that it began with"
	raft_log g 1 >"$TMP/log"
	once 20 a
	becomes slots "0 $((24 * 2048)) linear $dev"
	ctl 1 snapshot g --file "$TMP/state" --index "$(raft_get g 1 applied)" >/dev/null
	is "$(ctl 1 snapshot g --save - 2>/dev/null)" state "the snapshot when the disk is mended"
}
t "a snapshot cannot be read: the node starts without it" t_snapshot_unread 1

# The source file of a snapshot is on a hung disk.
t_snap_file_hangs() {
	local at pid
	cluster g 1
	lines a 10 | propose g 1 -q
	modprobe ext4 2>/dev/null || :
	part hangs 100 24
	mkfs.ext4 -q -F -b 4096 /dev/mapper/hangs
	mkdir -p /mnt/thangs
	mount -o noatime /dev/mapper/hangs /mnt/thangs
	head -c 8M /dev/urandom >/mnt/thangs/state
	umount /mnt/thangs
	mount -o noatime /dev/mapper/hangs /mnt/thangs
	# Cache the file's metadata but not its data, so that open() works and read() hangs.
	dd if=/mnt/thangs/state of=/dev/null iflag=direct bs=4096 count=1 status=none
	trap 'dmsetup resume hangs' EXIT
	dmsetup suspend --noflush --nolockfs hangs
	at=$(raft_get g 1 applied)
	( exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" snapshot g --file /mnt/thangs/state --index "$at" ) >"$TMP/snap" 2>&1 &
	pid=$!
	until_true being_taken "$at" || fail "it is not being taken: $(cat "$TMP/snap")"
	refused 1 'being taken' ctl 1 snapshot g --empty --force
	lines b 10 | propose g 1 -q
	ctl 1 down g &
	until_true ended $! || fail "the group cannot be stopped"
	wait $! || fail "down failed"
	! ended $pid || fail "the file did answer: $(cat "$TMP/snap")"
	raft_up g 1
	raft_wait_leader g 1 >/dev/null
	ctl 1 snapshot g --empty --force --no-compact >/dev/null
	dmsetup resume hangs
	! wait $pid || fail "a snapshot of a group that has stopped was taken"
	grep -q 'was stopped' "$TMP/snap" || fail "it says: $(cat "$TMP/snap")"
	is "$(output ctl 1 snapshot g --save - 2>/dev/null | wc -c)" 0 "bytes of the snapshot that the group has"
	same_logs g 1
	once 10 a
	once 10 b
}
being_taken() { [ "$(raft_get g 1 coming)" = "$1" ]; }
ended() { ! kill -0 "$1" 2>/dev/null || [ "$(awk '{ print $3 }' "/proc/$1/stat")" = Z ]; }
t "a snapshot from a file that does not answer keeps nobody from stopping the group" t_snap_file_hangs 1

# --- Disks that hang, or are slow ---------------------------------------------

leads_other() {
	local l
	# shellcheck disable=SC2046
	l=$(raft_leader g $(others 3 "$1"))
	[ -n "$l" ] && [ "$l" != "$1" ]
}

t_stall_leader() {
	local old
	on_parts
	lines before 10 | propose g 1 -q
	old=$leader
	followers
	hang "$old"
	# The leader notices the hang only when it writes. The followers suffice to commit.
	lines during 10 | propose g "$old" -q &
	until_true leads_other "$old" || fail "a leader with a disk that hangs leads on"
	isnt "$(raft_get g "$old" role)" leader "role of node $old"
	lines after 10 | propose g "$follower" -q
	dmsetup resume "t$old"
	wait $!
	raft_wait_leader g 1 2 3 >/dev/null
	[ "$(raft_get g "$old" failed)" = none ] || fail "a disk that only hung failed"
	same_logs g 1 2 3
	once 10 before
	once_any_order 10 during
	once 10 after
}
t "the leader's disk hangs: another one leads, and it comes back" t_stall_leader

t_stall_follower() {
	local term
	on_parts
	followers
	term=$(raft_get g "$leader" term)
	hang "$follower"
	lines during 200 | propose g "$leader" -q
	sleep 3
	is "$(raft_get g "$leader" role)" leader "node $leader"
	is "$(raft_get g "$leader" term)" "$term" "the term"
	[ "$(raft_get g "$follower" failed)" = none ] || fail "a disk that only hung failed"
	lines more 20 | propose g "$third" -q
	dmsetup resume "t$follower"
	same_logs g 1 2 3
	is "$(raft_get g "$leader" term)" "$term" "the term after the stall"
	once 200 during
	once 20 more
}
t "a follower's disk hangs: the others do not notice" t_stall_follower

# Several threads share a file descriptor. One thread blocks in a read from a hung disk, and the
# other threads must still be able to use the descriptor.
t_stall_reader() {
	local pid
	part t1 20 16
	raft_conf g 1 Memory=1 SnapshotAt=100
	up_part 1
	raft_wait_leader g 1 >/dev/null
	window_fill 1 a 100
	until_true window_moved 1 || fail "nothing has left the memory"
	hang 1
	probe 1 beside g >"$TMP/beside" 2>&1 &
	pid=$!
	until_true grep -q free "$TMP/beside" || echo "others wait for who reads" >>"$TMP/beside"
	dmsetup resume t1
	wait $pid || fail "$(cat "$TMP/beside")"
	is "$(cat "$TMP/beside")" free "beside a reader"
}
t "who reads from a disk that hangs is alone with that" t_stall_reader 1

t_late_in_pass() {
	local hook term
	RAFT_ET=3s cluster g 3 PreVote=off
	raft_level g 1 2 3
	followers
	term=$(raft_get g "$leader" term)
	hook=$(hooks "$follower")
	echo "late 6500" >"$hook"
	ctl "$follower" propose -g g --timeout 60s x >/dev/null
	is "$(raft_get g "$follower" term)" "$term" "the term"
}
t "a follower that is late in the middle of a pass reads its heartbeats first" t_late_in_pass

# A follower's thread is delayed beyond its election timeout while the leader is paused. No message
# will wake the thread again, so it must notice the expired timer by itself.
t_late_alone() {
	local hook
	RAFT_ET=2s cluster g 2
	follower=$((3 - leader))
	raft_level g 1 2
	hook=$(hooks "$follower")
	echo pause >"$(hooks "$leader")"
	echo "late 4500" >"$hook"
	shows "$follower" leader 0
}
t "... and campaigns if there are none" t_late_alone 2

t_late_proposal() {
	local hook rc=0
	cluster g 1
	hook=$(hooks 1)
	ctl 1 read g >/dev/null
	echo "late-applied 3000" >"$hook"
	ctl 1 propose -g g --timeout 500ms mine >/dev/null 2>&1 || rc=$?
	[ $rc = 3 ] || is "$rc $(raft_log g 1 | grep -c mine)" "0 1" "exit code, and readable commands"
}
t "a proposal whose time is up is readable, or its outcome is unknown" t_late_proposal 1

# The module's thread is delayed just after it applies a command, and the group is stopped during
# that delay. The command is acknowledged, so a reader must still receive it.
t_late_stop() {
	local hook reader writer stopper
	cluster g 1 ProposeTimeout=300s
	hook=$(hooks 1)
	ctl 1 propose -g g first >/dev/null
	nsenter --net=/run/netns/n1 cat /dev/raft >"$TMP/read" 2>/dev/null &
	reader=$!
	until_true grep -aq first "$TMP/read" || fail "the reader gets nothing"
	echo "late-applied 5000" >"$hook"
	ctl 1 propose -g g last >/dev/null &
	writer=$!
	sleep 2
	raft_down g 1 &
	stopper=$!
	sleep 1
	# A sleeping reader would notice nothing before the thread wakes it, so restart its read.
	kill -STOP $reader
	sleep 0.1
	kill -CONT $reader
	wait $stopper
	wait $reader || true
	wait $writer || fail "the command is not acknowledged"
	grep -aq last "$TMP/read" || fail "the reader misses an acknowledged command"
}
t "a reader gets all that is acknowledged before it hears of the stop" t_late_stop 1

t_late_snapshot() {
	local hook
	cluster g 3
	patient g
	followers
	hook=$(hooks "$follower")
	ctl "$follower" propose -g g a >/dev/null
	echo "link $follower down" >"$(hooks "$leader")"
	ctl "$leader" propose -g g b >/dev/null
	snap "$leader" --empty --keep 0 >/dev/null
	echo "late-applied 3000" >"$hook"
	echo "link $follower up" >"$(hooks "$leader")"
	klog_gets "node $follower got a snapshot"
	ctl "$follower" tail -g g --no-follow --local >"$TMP/out" 2>&1
	grep -q snapshot "$TMP/out" || fail "the log seems to end before the snapshot: $(cat "$TMP/out")"
}
t "a snapshot that is not published yet is not the end of the log" t_late_snapshot

# One kernel thread tears down all network namespaces, so a hung disk must not block it.
t_stall_namespace() {
	part t1 20 16
	raft_conf g 3
	up_part 1
	raft_up g 2 3
	raft_wait_leader g 1 2 3 >/dev/null
	hang 1
	ip netns del n1
	ip netns del n2
	until_true klog_has 'g: node 2 stopped' || fail "a namespace does not end while the disk of another one hangs"
	! klog_has 'g: node 1 stopped' || fail "its log was closed while its disk hung"
	dmsetup resume t1
	until_true klog_has 'g: node 1 stopped' || fail "its log is not closed"
}
t "a namespace ends while the disk of its group hangs, and so do others" t_stall_namespace

took_long() { [ "$(raft_get g "$1" disk_max_ns)" -ge 300000000 ]; }
t_slow_follower() {
	local term
	on_parts
	followers
	modprobe dm_delay 2>/dev/null || :
	becomes "t$follower" "0 32768 delay $(the_disk) $((follower * 20 * 2048)) 300"
	term=$(raft_get g "$leader" term)
	lines during 200 | propose g "$leader" -q
	is "$(raft_get g "$leader" term)" "$term" "the term"
	until_true klog_has "the disk of node $follower is slow" || fail "the kernel log does not name the disk"
	# The warning appears while the write is still in flight, so wait for its completion.
	until_true took_long "$follower" || fail "the slowest write: $(raft_get g "$follower" disk_max_ns) ns"
	mend_disk "$follower"
	same_logs g 1 2 3
	once 200 during
}
t "a follower's disk is slow" t_slow_follower

# A follower's device is removed while the group runs.
t_gone() {
	on_parts
	followers
	lines before 10 | propose g 1 -q
	dmsetup remove -f "t$follower" 2>/dev/null || :
	lines during 10 | propose g "$leader" -q
	fails "$follower" 5
	raft_down g "$follower"
	dmsetup remove "t$follower" 2>/dev/null || :
	linear "$follower" | dmsetup create "t$follower"
	up_part "$follower"
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
	once 10 before
	once 10 during
}
t "a disk disappears, and is plugged in again" t_gone

# --- Corruption ---------------------------------------------------------------

# decayed I TEXT: corrupts the log of the stopped node I at the position of TEXT.
decayed() {
	local log=$RAFT_DIR/g.$1.log at
	at=$(offset_in "$2" "$log")
	[ -n "$at" ] || fail "$2 is not in the log file of node $1"
	spoil "$log" "$at"
}
lacks() { [[ $(raft_get g "$1" reach) =~ ^[1-9] ]]; }
has_all() { [ "$(raft_get g "$1" reach)" = 0 ] && [ "$(raft_get g "$1" lost)" = no ]; }
# leads_again I: node I must get its missing entries back, and then accept a leadership transfer.
leads_again() {
	until_true has_all "$1" || fail "node $1 does not get back what it lacks"
	raft_wait_leader g 1 2 3 >/dev/null
	if [ "$(raft_leader g 1 2 3)" != "$1" ]; then ctl "$(raft_leader g 1 2 3)" transfer -g g "$1"; fi
	is "$(raft_wait_leader g 1 2 3)" "$1" "the leader"
}

t_decay() {
	cluster g 3
	lines kept 60 | propose g 1 -q
	same_logs g 1 2 3
	followers
	raft_down g "$follower"
	decayed "$follower" kept-20
	"$RAFT_TOOLS/raftdump" "$RAFT_DIR/g.$follower.log" >"$TMP/dump" 2>&1 && fail "raftdump finds nothing wrong"
	grep -qE 'entries [0-9]+ to [0-9]+ are fetched from the other nodes' "$TMP/dump" ||
		fail "raftdump does not say what happens: $(tail -n 3 "$TMP/dump")"
	lines more 5 | propose g "$leader" -q
	raft_up g "$follower"
	klog_has "$(grep -oE 'entries [0-9]+ to [0-9]+ are fetched from the other nodes' "$TMP/dump")" ||
		fail "the kernel does not say what raftdump says: $(grep fetched "$TMP/dump")"
	same_logs g 1 2 3
	once 60 kept
	once 5 more
	leads_again "$follower"
	raft_down g 1 2 3
	"$RAFT_TOOLS/raftdump" --check "$RAFT_DIR/g.$follower.log" || fail "its log is not whole again"
}
t "a record decays in the middle of a log: it is fetched again" t_decay

# A follower loses committed entries to corruption, and only the stopped leader still has them all.
# The follower must report the loss, and must not vote for the third node, which missed entries.
t_decay_waits() {
	cluster g 3
	lines kept 30 | propose g 1 -q
	same_logs g 1 2 3
	followers
	raft_down g "$third"
	lines more 30 | propose g "$leader" -q
	same_logs g "$leader" "$follower"
	raft_down g "$follower"
	ctl "$leader" down g --no-transfer
	decayed "$follower" kept-20
	raft_up g "$follower" "$third"
	until_true lacks "$follower" || fail "node $follower does not say what it lacks"
	ctl "$follower" status g | grep -q '^  LACKS    entries' || fail "status does not say so"
	sleep 5
	[ -z "$(output raft_leader g "$follower" "$third")" ] || fail "a leader without what was acknowledged"
	# The node remembers the loss across a restart.
	raft_down g "$follower"
	raft_up g "$follower"
	lacks "$follower" || fail "it forgot what it lacks"
	raft_up g "$leader"
	is "$(raft_wait_leader g 1 2 3)" "$leader" "who has everything"
	same_logs g 1 2 3
	once 30 kept
	once 30 more
	leads_again "$follower"
}
t "a damaged node does not help to elect who lacks what it had" t_decay_waits

# Two logs are corrupt at different places, so only the third node can become leader.
t_decay_two() {
	cluster g 3
	lines kept 60 | propose g 1 -q
	same_logs g 1 2 3
	raft_down g 1 2 3
	decayed 1 kept-10
	decayed 2 kept-40
	raft_up g 1 2 3
	is "$(raft_wait_leader g 1 2 3)" 3 "the leader"
	same_logs g 1 2 3
	once 60 kept
	leads_again 1
	leads_again 2
}
t "two nodes with holes in their logs, and a third one" t_decay_two

# A clean stop records the end of the log, so a corrupt tail is detected as data loss.
t_decay_end() {
	cluster g 3
	lines kept 30 | propose g 1 -q
	same_logs g 1 2 3
	followers
	raft_down g "$follower"
	decayed "$follower" kept-30
	raft_up g "$follower"
	same_logs g 1 2 3
	once 30 kept
	leads_again "$follower"
	raft_down g "$follower"
	# Zero the tail of the log, including the record headers.
	dd if=/dev/zero of="$RAFT_DIR/g.$follower.log" bs=512 conv=notrunc status=none \
		seek=$(($(offset_in kept-20 "$RAFT_DIR/g.$follower.log") / 512)) count=200
	raft_up g "$follower"
	klog_has 'term and vote are lost, or entries after' || fail "the kernel does not say that it does not know"
	same_logs g 1 2 3
	once 30 kept
	leads_again "$follower"
}
t "the end of a log decays" t_decay_end

# The last record written before a crash is corrupted. The stored metadata shows that the write had
# completed, so the node must report data loss rather than assume a torn write.
t_decay_last() {
	cluster g 3
	lines kept 30 | propose g 1 -q
	same_logs g 1 2 3
	followers
	until_true noted "$follower" "$RAFT_DIR/g.$follower.log" || fail "the end of the log is not noted"
	inject "$follower" crash
	raft_down g "$follower"
	decayed "$follower" kept-30
	raft_up g "$follower"
	klog_has 'entries [0-9]+ to [0-9]+ are fetched' || fail "the kernel does not miss it"
	same_logs g 1 2 3
	once 30 kept
	leads_again "$follower"
}
t "the last write before a crash decays" t_decay_last

t_decay_state() {
	local log
	cluster g 3
	lines kept 30 | propose g 1 -q
	same_logs g 1 2 3
	followers
	raft_down g "$follower"
	log=$RAFT_DIR/g.$follower.log
	dd if=/dev/zero of="$log" bs=4096 seek=1 count=1 conv=notrunc status=none
	"$RAFT_TOOLS/raftdump" "$log" >"$TMP/dump" 2>&1 && fail "raftdump finds nothing wrong"
	grep -q 'a leader must let it in' "$TMP/dump" || fail "raftdump: $(tail -n 3 "$TMP/dump")"
	ip -n labbr link set "v$follower" down
	raft_up g "$follower"
	until_true node_lost "$follower" || fail "status does not say that it is lost"
	isnt "$(raft_get g "$follower" last)" 0 "last index of what it kept"
	ip -n labbr link set "v$follower" up
	same_logs g 1 2 3
	leads_again "$follower"
	klog_has "node $follower was admitted" || fail "the kernel does not say that it is let in"
	once 30 kept
}
t "term and vote decay: the node is let in by a leader" t_decay_state

# A block in the middle of the log is unreadable. The node recovers once the block can be rewritten.
t_unread() {
	local at i
	on_parts
	followers
	lines kept 60 | propose g 1 -q
	same_logs g 1 2 3
	raft_down g "$follower"
	at=$(offset_in kept-20 "/dev/mapper/t$follower")
	at=$(((at - at % 4096) / 512))
	i=$(($(linear "$follower" | awk '{ print $5 }')))
	printf '%s\n' "0 $at linear $(the_disk) $i" "$at 8 error" \
		"$((at + 8)) $((32768 - at - 8)) linear $(the_disk) $((i + at + 8))" >"$TMP/table"
	dmsetup suspend "t$follower"
	dmsetup load "t$follower" "$TMP/table"
	dmsetup resume "t$follower"
	up_part "$follower"
	klog_has 'unreadable block' || fail "the kernel does not say what it cannot read"
	# Writing the fetched entries to the bad block fails, which stops the node.
	fails "$follower" 5
	mend_disk "$follower"
	back "$follower"
	once 60 kept
	leads_again "$follower"
}
t "a block cannot be read: its entries are fetched when it can be written" t_unread

# Simulates a controller that corrupts one byte of every write.
t_spoils() {
	on_parts
	followers
	lines before 10 | propose g 1 -q
	same_logs g 1 2 3
	flaky "$follower" corrupt_bio_byte 160 w 255 0
	lines during 40 | propose g "$leader" -q
	same_logs g 1 2 3
	raft_down g "$follower"
	mend_disk "$follower"
	"$RAFT_TOOLS/raftdump" --check "/dev/mapper/t$follower" >"$TMP/dump" 2>&1 && fail "raftdump finds nothing wrong"
	up_part "$follower"
	raft_wait_leader g 1 2 3 >/dev/null
	same_logs g 1 2 3
	once 10 before
	once 40 during
	leads_again "$follower"
}
t "a disk that spoils what it writes is found out at the next start" t_spoils

# --- Entries that cannot be read back ------------------------------------------

# A follower needs entries that the leader has evicted from memory and cannot read from its disk.
t_unread_back() {
	local old
	window_cluster 3
	followers
	raft_down g "$follower"
	window_fill "$leader" a 600
	until_true window_moved "$leader" || fail "nothing has left the leader's memory"
	raft_level g "$leader" "$third"
	old=$leader
	inject "$old" unread
	refused 1 . window_read "$old"
	raft_up g "$follower"
	raft_level g 1 2 3
	is "$(raft_wait_leader g 1 2 3)" "$third" "the leader"
	window_is "$follower" a 600
	inject "$old" disk-ok
	window_is "$old" a 600
	no_failures
}
no_failures() {
	local i
	for i in 1 2 3; do is "$(raft_get g $i failed)" none "why node $i has stopped itself"; done
}
t "what a member lacks cannot be read back: another one leads, and it catches up" t_unread_back

# A follower must keep applied entries in memory until they are on its disk, however low the Memory
# setting is. With a stalled disk the follower acknowledges nothing, so the test sends only as many
# commands as fit into the leader's initial congestion window.
t_window_undurable() {
	cluster g 3 -s 32M Memory=1 SnapshotAt=100
	followers
	inject "$follower" "stall 60000000000"
	window_fill "$leader" a 20
	until_true window_ahead || fail "applied $(raft_get g "$follower" applied), durable $(raft_get g "$follower" durable)"
	window_is "$follower" a 20
	window_ahead || fail "the disk hangs no more: durable $(raft_get g "$follower" durable)"
	inject "$follower" disk-ok
	until_true window_moved "$follower" || fail "nothing has left"
	window_is "$follower" a 20
}
window_ahead() {
	[ "$(raft_get g "$follower" applied)" -gt 20 ] && [ "$(raft_get g "$follower" durable)" -lt 20 ]
}
t "what is applied and not on the disk stays in memory" t_window_undurable

# --- Faults that must not affect other groups or peers -----------------------

# Hung disk reads of four groups must not block a fifth group. In a build with fault injection, the
# shared workqueue has only four workers, so four hung reads would be enough to exhaust it.
t_reads_hang() {
	local i
	for i in 1 2 3 4 g; do
		raft_conf "h$i" 2 Memory=1 MaxUncommitted=64K
		echo "Learner = yes" >>"$RAFT_DIR/h$i.conf"
	done
	for i in 1 2 3 4; do
		part "t$i" $((i * 20)) 16
		ctl 1 up "$RAFT_DIR/h$i.conf" --node 1 --log "/dev/mapper/t$i" 2>&1
	done
	raft_up hg 1
	for i in 1 2 3 4 g; do
		raft_up "h$i" 2
		lines a 3 | propose "h$i" 1 -q
		raft_level "h$i" 1 2
		raft_down "h$i" 2
		# Write more than the leader can read ahead before its disk hangs.
		ns 1 "$RAFT_TOOLS/raft-bench" propose -g "h$i" -s 32K -n 16 >/dev/null
	done
	sleep 3
	for i in 1 2 3 4; do
		hang $i
		raft_up "h$i" 2
	done
	until_true readers_hang 4 || fail "not all four groups read from their disks"
	raft_up hg 2
	raft_level hg 1 2
	for i in 1 2 3 4; do
		dmsetup resume "t$i"
		raft_level "h$i" 1 2
	done
}
readers_hang() { [ "$(cat /proc/[0-9]*/stat 2>/dev/null | grep -cE '\(kworker/.*\+raft[a-z_]*\) D')" -ge "$1" ]; }
t "reads of four groups hang: a group on another disk still brings a member up to date" t_reads_hang 2

queued() { [ "$(ns "$1" tc -s qdisc show dev stuck | sed -nE 's/.*backlog [^ ]+ ([0-9]+)p.*/\1/p')" -ge "$2" ]; }

# The route to one follower uses a second NIC, which has carrier but never transmits.
t_queue_stalls() {
	RAFT_ET=5s cluster g 3 Heartbeat=100ms
	followers
	modprobe sch_tbf 2>/dev/null || :
	ip -n "n$leader" -batch - <<-EOF
		link add stuck type veth peer name stuck1
		link set stuck up
		link set stuck1 up
		neigh add 10.77.0.$third lladdr 02:00:00:00:00:01 nud permanent dev stuck
	EOF
	ns "$leader" tc qdisc add dev stuck root tbf rate 8bit burst 1600 limit 32mb
	ip -n "n$leader" route add "10.77.0.$third/32" dev stuck
	# Send fast heartbeats until 10240 packets are queued, which is fq_codel's limit. Slow them
	# down afterwards, or a KASAN kernel has no CPU time left to commit commands.
	ctl "$leader" set -g g Heartbeat=1ms
	# Filling the queue takes at least 10 s. Sleep first, because polling it is expensive.
	sleep 10
	RAFT_PATIENCE=$((RAFT_PATIENCE + 30)) until_true queued "$leader" 10240 || fail "node $leader sends nothing any more"
	ctl "$leader" set -g g Heartbeat=100ms
	lines a 10 | propose g "$leader" -q
	same_logs g "$leader" "$follower"
	once 10 a
}
t "the queue to one member stalls: the others still hear the leader" t_queue_stalls
