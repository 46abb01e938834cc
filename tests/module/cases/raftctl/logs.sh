# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# logs.sh - a node must not start with an outdated or wrong log. The cases copy the log, change the
# Log setting, or leave the log's file system unmounted.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# log_at PATH: sets Log in the configuration of machine 1.
log_at() { sed -i "/^Log =/d; /^\[Group/a Log = $1" "$TMP/node1/etc/g.conf"; }
none_starts() {
	local command
	for command in "checkconf g --strict" "up --boot g" "up g"; do refused 1 "$1" on 1 "$command"; done
	! grep away "$TMP/err" || fail "the advice is to move a log away"
}
unmount_disk() { mv "$TMP/node$1/lib" "$TMP/disk$1"; }
mount_disk() { mv "$TMP/node$1/lib" "$TMP/hidden$1"; mv "$TMP/disk$1" "$TMP/node$1/lib"; }

t_log_copied() {
	create --force
	ctl 1 propose early
	cp "$TMP/node1/lib/g.log" "$TMP/early.log"
	ctl 1 propose late
	cp "$TMP/node1/lib/g.log" "$TMP/whole.log"
	stop 1
	log_at "$TMP/early.log"
	none_starts '/var/lib/raft/g.log is ahead'
	log_at "$TMP/whole.log"
	on 1 checkconf g --strict
	boot 1
	stop 1
	log_at "$TMP/typo.log"
	succeeds_saying 'whole.log, which has entries' on 1 up g
	stop 1
	log_at "$TMP/whole.log"
	boot 1
	has_log 1 "early late"
}
t "an early copy is refused, a whole one starts, and an empty log outranks neither" t_log_copied 1

# Moves the log by copying and deleting it, as mv does between file systems.
move_by_copy() { cp "$1" "$2"; rm "$1"; log_at "$2"; }

t_log_moved_running() {
	create --force
	mv "$TMP/node1/lib/g.log" "$TMP/renamed.log"
	log_at "$TMP/renamed.log"
	ctl 1 propose early
	is "$(matching WARNING ctl 1 status g)" "" "a renamed log counts as deleted"
	on 1 down g
	boot 1
	has_log 1 early
	move_by_copy "$TMP/renamed.log" "$TMP/whole.log"
	on 1 down g
	boot 1
	has_log 1 early
	move_by_copy "$TMP/whole.log" "$TMP/early.log"
	ctl 1 propose late
	status_says 1 'WARNING  the log file was deleted'
	ctl 1 backup g "$TMP/backup"
	on 1 down g
	none_starts 'moved or copied while the node ran'
	on_machine 1 "$(grep -o 'raftctl up g --log.*' "$TMP/err")"
	on 1 down g
	boot 1
	has_log 1 early
	stop 1
	on 2 restore g "$TMP/backup" --force
	has_log 2 "early late"
}
t "a log that was moved while the node ran starts only if it is whole" t_log_moved_running 2

t_log_original_deleted() {
	local log=$TMP/node1/lib/g.log
	create --force
	ctl 1 propose early
	cp -a "$log" "$TMP/early.log"
	ctl 1 propose late
	on 1 down g
	cp -a "$log" "$TMP/whole.log"
	cp -a "$TMP/early.log" "$log"
	none_starts 'moved or copied while the node ran'
	rm "$log"
	log_at "$TMP/early.log"
	none_starts 'moved or copied while the node ran'
	log_at "$TMP/whole.log"
	boot 1
	has_log 1 "early late"
}
t "an early copy is refused even if the original is gone, and a later copy starts" t_log_original_deleted 1

t_log_left_behind() {
	RAFT_LOG=/var/lib/raft/g.log raft_conf g 1 -s 1M
	on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl up g"
	ctl 1 propose kept
	stop 1
	log_at "$TMP/new.log"
	none_starts 'Correct Log, or copy'
	[ ! -e "$TMP/new.log" ] || fail "the refusal has left a log"
	mv "$TMP/node1/lib/g.log" "$TMP/new.log"
	boot 1
	has_log 1 kept
	stop 1
	on 1 up g --log "$TMP/wanted.log"
}
t "with a [Peer] list, only --log makes a new log beside the real one" t_log_left_behind 1

t_log_on_device() {
	local disk
	create --force
	stop 1
	mv "$TMP/node1/lib/g.log" "$TMP/disk"
	disk=$(losetup --find --show "$TMP/disk")
	log_at "$disk"
	boot 1
	ctl 1 propose early
	cp "$disk" "$TMP/early.log"
	ctl 1 propose late
	stop 1
	log_at "$TMP/early.log"
	none_starts "$disk is ahead"
	log_at "$(losetup --find --show "$TMP/disk")"
	boot 1
	has_log 1 "early late"
}
t "a device outranks its early copy, and starts by a second path" t_log_on_device 1

t_log_damaged_original() {
	local log=$TMP/node1/lib/g.log
	create --force
	ctl 1 propose early
	cp "$log" "$TMP/early.log"
	ctl 1 propose late
	stop 1
	cp "$log" "$TMP/whole.log"
	cp "$log" "$TMP/g.log.raft-tmp"
	log_at "$TMP/g.log.raft-tmp"
	none_starts 'interrupted resize'
	spoil "$log" "$(offset_in early "$log")"
	log_at "$TMP/early.log"
	none_starts 'is ahead'
	log_at "$TMP/whole.log"
	boot 1
	has_log 1 "early late"
}
t "a damaged log still outranks an early copy, but not a whole one" t_log_damaged_original 1

t_log_unmounted() {
	local i
	three
	ctl 1 propose kept
	stop 1 2 3
	for i in 1 2 3; do
		unmount_disk $i
		succeeds_saying 'the unit will not start' on $i checkconf g --strict
		succeeds_saying 'warning: .*is its file system mounted' on $i up g
	done
	sleep 5
	stop 1 2 3
	for i in 1 2 3; do mount_disk $i; done
	none_starts 'stayed empty, start the old one'
	for i in 1 2 3; do on_machine $i "$(grep -o 'raftctl up g --log.*' "$TMP/err")"; done
	has_log 1 kept
	# Start node 1 without its disk again. This time the other nodes are running, so the leader
	# readmits node 1 and fills its new log.
	stop 1
	rm -r "$TMP/hidden1"
	unmount_disk 1
	on 1 up g
	raft_level g 1 2 3
	has_log 1 kept
	stop 1
	mount_disk 1
	none_starts 'had entries and is lost.*set Log to a new path'
	log_at /var/lib/raft/new.log
	on 1 up g
	raft_level g 1 2 3
	has_log 1 kept
}
t "after a start without the data disk, the advice brings all data back" t_log_unmounted

t_log_failed_join() {
	three
	stop 3
	unmount_disk 3
	queries_only 3
	refused 1 'made a new log' joins 3 --replace 2
	is "$(output ls "$TMP/node3/lib")" "" "files that the failed join has left"
	mount_disk 3
	boot 3
}
t "a failed join without the data disk does not outdate the real log" t_log_failed_join

t_log_initial_member() {
	local i
	RAFT_LOG=/var/lib/raft/g.log raft_conf g 3 -s 1M
	for i in 1 2 3; do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl up g"; done
	ctl 1 propose kept
	on 1 token g >"$TMP/token"
	wipe 3
	raft_wait_leader g 1 2
	joins 3
	members_are 3 "1 voter 2 voter 3 voter"
	has_log 3 kept
}
t "a reinstalled machine rejoins a group whose members are only in [Peer] lists" t_log_initial_member

t_log_leftover_note() {
	RAFT_LOG=/var/lib/raft/g.log raft_conf g 1 -s 1M
	on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft; raftctl up g; raftctl down g; rm /var/lib/raft/*"
	refused 1 'is the file system mounted' boot 1
	sed -i '/^\[Group/a Id = 0x77' "$TMP/node1/etc/g.conf"
	boot 1
	ctl 1 propose new
}
t "a leftover note stops its own group, but not one with a new Id" t_log_leftover_note 1

t_log_new_path_advice() {
	local i
	RAFT_LOG=/var/lib/raft/g.log raft_conf g 3 -s 1M
	for i in 1 2 3; do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl up g"; done
	ctl 1 propose early
	cp "$TMP/node1/lib/g.log" "$TMP/early.log"
	ctl 1 propose late
	on 1 down g
	mv "$TMP/early.log" "$TMP/node1/lib/g.log"
	refused 1 'set Log to a new path' on 1 up g
	log_at "$TMP/new.log"
	on_machine 1 "$(sed -n "s|with that path|$TMP/new.log|; s/.*new path, and run //p" "$TMP/err")"
	has_log 1 "early late"
	stop 1
	boot 1
}
t "the advice for an early copy works with a [Peer] list" t_log_new_path_advice

t_log_new_read() {
	three
	ctl 1 propose kept
	stop 3
	sleep 20
	rm "$TMP"/node3/lib/*
	on_machine 3 'raftctl up g; raftctl read g; raftctl tail --no-follow | grep -x kept'
	ctl 1 member remove g 3
	refused 1 'not a member' ctl 3 read g --timeout 600s
	blank g 4
	refused 1 'not a member' ctl 4 read g --timeout 600s
}
t "read waits for a member with a new log, but not for a removed or unknown node" t_log_new_read 4

t_log_noted_late() {
	create --force
	# Simulate a raftctl up that was killed after it started the node, but before it recorded
	# the node's log in the g.place files.
	rm "$TMP"/node1/*/g.place
	refused 1 'runs here already' on 1 up g
	stop 1
	rm "$TMP"/node1/lib/*
	refused 1 'is the file system mounted' boot 1
}
t "repeating a killed up notes the log, so that a boot misses it" t_log_noted_late 1

t_log_noted_once() {
	local before
	create --force
	before=$(stat -c '%i %z' "$TMP"/node1/*/g.place)
	sleep 1
	refused 1 'runs here already' on 1 up g
	is "$(stat -c '%i %z' "$TMP"/node1/*/g.place)" "$before" "the inodes and ctimes of the notes"
}
t "up on a running node rewrites no current note, because the disk may hang" t_log_noted_once 1

t_up_reads_little() {
	local bytes
	command -v strace >/dev/null || skip "strace is not installed"
	create --force --log-size 32M
	yes "$(printf %0100000d 0)" | head -n 100 | ctl 1 propose -q -
	on 1 down g
	# As the module's last write does, this changes the stamp that was noted at the stop.
	sleep 0.1
	touch "$TMP/node1/lib/g.log"
	on_machine 1 "strace -f -o $TMP/calls -e trace=read,pread64 raftctl up g"
	bytes=$(awk '/= [0-9]+$/ { n += $NF } END { print n + 0 }' "$TMP/calls")
	((bytes > 0 && bytes < 3000000)) || fail "raftctl up has read $bytes bytes of a log that holds 10 MB"
}
t "after a clean stop, raftctl up leaves the reading of the log to the module" t_up_reads_little 1
