# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# resize.sh - raftctl resize on running nodes. tests/tools/resize.py tests stopped nodes.
# machine: um

resize() { ctl "$1" resize "$RAFT_DIR/g.conf" "${@:2}"; }
has_mib() { is "$(raft_get g "$1" log_size)" $(($2 << 20)) "the log size of node $1"; }
# faulty CALL:FAULT SIZE: resizes node 1's log under strace --inject=CALL:FAULT.
faulty() {
	ns 1 strace -o /dev/null "--inject=$1" "$RAFT_TOOLS/raftctl" resize "$RAFT_DIR/g.conf" "$2"
}
node_files() { echo "$RAFT_DIR"/g.*; }

t_resize_full() {
	local before reader
	on_machine 1 "raftctl create g --address 10.77.0.1 --log-size 1M"
	# Write and compact some entries first, so that later writes wrap around the log file's end.
	large 1 propose g old 100 3900
	echo state | snap 1 --file - --index "$(ctl 1 propose last)"
	refused 1 'No space' large 1 propose g fill 1000 3900
	ctl 1 set g Priority=3
	before=$(ctl 1 tail g --no-follow --long | cksum; ctl 1 showconf g | grep -v LogSize)
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" tail g >"$TMP/tail" &
	reader=$!
	until_true test -s "$TMP/tail"
	is "$(on_machine 1 "raftctl resize g 4M")" "Resized /var/lib/raft/g.log from 1 MiB to 4 MiB.
Restarted node 1.
Restart these programs, unless systemd does so:
  raftctl (pid $reader)" "the output"
	ctl 1 read
	is "$(ctl 1 tail g --no-follow --long | cksum; ctl 1 showconf g | grep -v LogSize)" "$before" "the node"
	is "$(snap 1 --save -)" state "the snapshot"
	large 1 propose g more 300 3900
	refused 1 'at least [23]M' on_machine 1 "raftctl resize g 1M"
	snap 1 --empty --force
	on_machine 1 "raftctl resize g 1M; raftctl down g; raftctl up --boot g; raftctl propose small"
	has_mib 1 1
}
t "a full, wrapped log of a single node grows and shrinks" t_resize_full 1

t_resize_rolling() {
	local i a b
	cluster g 3 -s 2M
	lines early 5 | propose g 1 -q
	load g 1
	for i in $(others 3 "$leader") "$leader"; do
		resize "$i" 16M
		has_mib "$i" 16
	done
	isnt "$(raft_get g "$leader" leader)" "$leader" "the leader after its resize"
	unload
	same_logs g 1 2 3
	once 5 early

	leader=$(raft_wait_leader g 1 2 3)
	read -r a b <<<"$(others 3 "$leader")"
	raft_down g "$a"
	for i in "$b" "$leader"; do refused 1 'too few voters.*--force' resize "$i" 12M; done
	resize "$a" 12M
	refused 4 . ctl "$a" status g
	resize "$b" 12M --force
	ctl "$b" propose forced
	member "$b" remove "$a"
	resize "$leader" 12M
	ctl "$b" propose two
}
t "nodes are resized in turn, and the quorum of three is guarded" t_resize_rolling

t_resize_all_full() {
	local i
	cluster g 3 -s 1M
	refused 1 'No space' large "$leader" propose g fill 1000 3900
	for i in "$leader" $(others 3 "$leader"); do resize "$i" 4M; done
	large 1 propose g more 20 3900
	same_logs g 1 2 3
}
t "a group of three with full logs accepts commands after a resize" t_resize_all_full

t_resize_progress() {
	local slowly="strace -o /dev/null --inject=fsync:delay_exit=1s"
	on_machine 1 "raftctl create g --address 10.77.0.1 --log-size 1M"
	on_machine 1 "script -qec '$slowly raftctl resize g 2M' /dev/null" >"$TMP/screen"
	grep 'copying the log: .*%.*verifying the new log: .*Resized' "$TMP/screen"
}
t "a resize shows its progress on a terminal" t_resize_progress 1

t_resize_refusals() {
	local start
	(umask 077; ctl 1 genkey >"$TMP/key")
	cluster g 1 -s 1M "Keys=$TMP/key"
	lines entry 3 | propose g 1 -q
	start=$(raft_get g 1 incarnation; node_files)
	refused 1 'block device' resize 1 2M --log "$(the_disk)"
	cp "$RAFT_DIR/g.1.log" "$TMP/copy"
	refused 1 'not the log of the running node' resize 1 2M --log "$TMP/copy"
	refused 1 'No space' faulty fallocate:error=ENOSPC 2M
	ctl 1 genkey >>"$TMP/key"
	refused 1 'other keys' resize 1 2M
	ctl 1 sync "$RAFT_DIR/g.conf"
	until_true noted 1 "$RAFT_DIR/g.1.log"
	spoil "$RAFT_DIR/g.1.log" "$(offset_in entry-2 "$RAFT_DIR/g.1.log")"
	refused 1 'is damaged at index' resize 1 2M --force
	is "$(raft_get g 1 incarnation; node_files)" "$start" "the node after the refusals"
}
t "a resize that is refused does not stop the node" t_resize_refusals 1

t_resize_interrupted() {
	local files fault code mib=1
	cluster g 1 -s 1M
	lines entry 3 | propose g 1 -q
	files=$(node_files)
	refused 1 'No space' faulty linkat:error=ENOSPC 2M
	has_mib 1 1
	for fault in fsync:when=2:signal={INT,HUP} {fsync:when={1,2,6},rename:when={1,2}}:signal=KILL; do
		mib=$((3 - mib)) code=0
		faulty "$fault" ${mib}M || code=$?
		is "$(kill -l $code)" "${fault##*=}" "the end after $fault"
		[[ $fault != *KILL ]] || resize 1 ${mib}M
		has_mib 1 $mib
		is "$(node_files)" "$files" "the files after $fault"
	done
	ctl 1 read
	is "$(raft_log g 1)" "$(lines entry 3)" "the commands"

	# The operator stops the node while the new log is allocated.
	refused 4 . faulty fallocate:delay_exit=10s 3M &
	sleep 5
	raft_down g 1
	wait $!
	refused 4 . ctl 1 status g
}
t "the node runs again after a failure, a signal, or a kill and a repetition" t_resize_interrupted 1

# Simulates a power cut by copying the image of the mounted file system: the copy has only the
# blocks that have reached the device. The log in the copy must be intact.
whole_after_power_cut() {
	cp "$TMP/image" "$TMP/cut"
	mount -o loop "$TMP/cut" /mnt/t2
	is "$("$RAFT_TOOLS/raftdump" --raw /mnt/t2/g.1.log)" "$(lines entry 3)" "the commands"
	"$RAFT_TOOLS/raftdump" --check /mnt/t2/g.1.log
	found=$(stat -c %s /mnt/t2/g.1.log)/$(sed -n 's/^LogSize = //p' /mnt/t2/g.conf)
	umount /mnt/t2
}

t_resize_power_cut() {
	local fault found seen='' RAFT_DIR=/mnt/t
	mkdir -p /mnt/t /mnt/t2
	mkfs.ext4 -q "$TMP/image" 8M
	mount -o loop,noauto_da_alloc,commit=600 "$TMP/image" /mnt/t
	cluster g 1 -s 1M
	lines entry 3 | propose g 1 -q
	sync
	for fault in fsync:when={2,4} rename fsync:when={6,7} exit_group; do
		faulty "$fault:signal=KILL" 2M || :
		whole_after_power_cut
		seen+=" $found"
		# An fsync of another file commits the ext4 journal. That makes raftctl's renames
		# durable, but not any file data that raftctl has yet to flush.
		dd if=/dev/zero of=/mnt/t/other count=1 conv=fsync status=none
		whole_after_power_cut
		resize 1 1M
	done
	[[ $seen =~ ^(\ 1048576/1M)+(\ 2097152/1M)+\ 2097152/2M$ ]] || fail "log and LogSize: $seen"
}
t "a power cut during a resize on ext4 leaves the old log or the new one" t_resize_power_cut 1
