# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# scrub.sh - a running node reports files that no longer hold what it wrote, and nothing else.
# machine: um

# shellcheck source=tests/module/scrub.sh
. "$TOP/tests/module/scrub.sh"

# Most cases run at the scrub's real pace. A long election timeout makes the wait cheap to simulate.
# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=3000
slow_cluster() { RAFT_ET=10s RAFT_LOG=/mnt/tfs/%n.log cluster g "$@"; }
next_step() { sleep 320; }

# ext4_on TARGET...: mounts a new ext4 at /mnt/tfs, on a device-mapper target over $TMP/image.
ext4_on() {
	truncate -s 48M "$TMP/image"
	disk=$(losetup --find --show "$TMP/image")
	dmsetup create fs --table "0 98304 $1 $disk 0 ${*:2}"
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 /dev/mapper/fs
	mkdir -p /mnt/tfs
	mount -o strictatime /dev/mapper/fs /mnt/tfs
}

# spoil_on_disk TEXT: changes a sector beneath the file system and its page cache.
spoil_on_disk() { sync; spoil "$TMP/image" "$(offset_in "$1" "$TMP/image")"; }

# remedy_saves_all COMMAND...: COMMAND, with a log's path added, damages the logs of all three nodes.
remedy_saves_all() {
	local i
	ext4_on linear
	slow_cluster 3 -s 4M
	lines a 50 | propose g "$leader" -q
	sleep 5
	for i in 1 2 3; do dd if="/mnt/tfs/$i.log" of="$TMP/$i.log" bs=1M iflag=direct status=none; done
	lines b 50 | propose g "$leader" -q
	# After a restart, a node must have loaded its entries into memory again.
	raft_down g 1
	raft_up g 1
	same_logs g 1 2 3
	sleep 5
	scrape 1
	for i in 1 2 3; do "$@" "/mnt/tfs/$i.log"; done
	lines c 50 | propose g 2 -q
	next_step
	for i in 1 2 3; do
		unhealthy $i $i 'LOG DAMAGED' --strict --timeout 1s
		klog_gets "node $i: the log no longer holds what the node wrote"
		passes $i
	done
	status_says 1 'WARNING  the log is damaged'
	alert_fires 1 RaftLogMoved node=1
	ctl 1 backup g "$TMP/backup" --local
	for i in 1 2 3; do
		raft_down g $i
		rm "/mnt/tfs/$i".*
		raft_up g $i
		passes $i --cluster --timeout 120s
	done
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	raft_up g 1 2 3
	raft_wait_leader g 1 2 3
	ctl 1 read g
	same_logs g 1 2 3
	for i in a b c; do once 50 $i; done
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	on_machine 1 "raftctl restore g $TMP/backup --force"
	raft_log g 1 | diff - "$TMP/log"
}

t_scrub_emptied() { remedy_saves_all truncate -s 0; }
t "emptied logs are reported, and the remedy saves every command" t_scrub_emptied

t_scrub_hole() { remedy_saves_all fallocate --punch-hole --offset 16K --length 8K; }
t "logs with a hole are reported, and the remedy saves every command" t_scrub_hole

put_back() { dd if="$TMP/${1##*/}" of="$1" conv=notrunc,fsync status=none; }
t_scrub_old_copy() { remedy_saves_all put_back; }
t "logs that an old copy has overwritten are reported, and the remedy saves every command" t_scrub_old_copy

change_sector() {
	local block
	block=$(debugfs -R "bmap /${1##*/} 4" /dev/mapper/fs 2>/dev/null)
	head -c 512 /dev/urandom | dd of="$TMP/image" bs=512 seek=$((block * 8)) conv=notrunc status=none
}
t_scrub_sector() { remedy_saves_all change_sector; }
t "logs with a changed sector are reported, and the remedy saves every command" t_scrub_sector

t_scrub_guards() {
	local command
	on_machine 1 'raftctl create g --log-size 1M --force' >"$TMP/token"
	lines a 20 | propose g 1 -q
	sleep 5
	spoil "$TMP/node1/lib/g.log" "$(offset_in a-10 "$TMP/node1/lib/g.log")"
	next_step
	top_says 1 1 'LOG DAMAGED'
	status_says 1 'stop no node until a backup has succeeded'
	unhealthy 1 1 'LOG DAMAGED' --may-stop --timeout 1s
	for command in 'resize g 2M' 'resize g 2M --force' 'renumber g 1=10.77.0.1:7001' 'leave g --force'; do
		refused 1 'the log is damaged' on_machine 1 "raftctl $command"
	done
	refused 1 'Then run raftctl down g, and repeat the command' on_machine 1 'raftctl leave g --force'
	on_machine 1 "raftctl backup g $TMP/backup --local && raftctl down g && raftctl leave g --force"
	on_machine 1 "raftctl restore g $TMP/backup --force"
	raft_log g 1 >"$TMP/log"
	once 20 a
	passes 1 --strict
}
t "only down stops a node with a damaged log, and a backup restores the only node" t_scrub_guards 1

t_scrub_no_backup() {
	on_machine 1 'raftctl create g --log-size 4M --force' >"$TMP/token"
	ctl 1 set g Memory=64K
	lines a 20 | propose g 1 -q
	ctl 1 backup g "$TMP/good"
	churn 1 20
	sleep 5
	fallocate --punch-hole --offset 192K --length 8K "$TMP/node1/lib/g.log"
	next_step
	status_says 1 'if none succeeds, keep all nodes'
	refused 1 . ctl 1 backup g "$TMP/backup" --local
	[ ! -e "$TMP/backup" ] || fail "the failed backup has left a file"
	on_machine 1 "raftctl down g && raftctl leave g --force && raftctl restore g $TMP/good --force"
	lines b 20 | propose g 1 -q
	raft_log g 1 >"$TMP/log"
	once 20 a
	once 20 b
	passes 1 --strict
}
t "a backup fails if evicted entries are damaged, and an older backup restores" t_scrub_no_backup 1

t_scrub_lacks() {
	ext4_on linear
	slow_cluster 3 -s 1M
	lines a 20 | propose g "$leader" -q
	raft_level g 1 2 3
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	spoil /mnt/tfs/1.log "$(offset_in a-10 /mnt/tfs/1.log)"
	raft_up g 1
	next_step
	unhealthy 1 1 LACKS --strict --timeout 1s
	raft_up g 2 3
	passes 1 --strict --timeout 120s
	next_step
	! klog_has 'no longer holds' || fail "a second alarm"
}
t "a node that has found its damage at the start raises no second alarm" t_scrub_lacks

t_scrub_snapshot_emptied() {
	RAFT_ET=10s cluster g 1 -s 1M
	ns 1 "$RAFT_TOOLS/raft-etcd" --group g 2>"$TMP/daemon" &
	until_true ns 1 curl -sf -d '{"key":"a2V5","value":"a2VwdA=="}' http://127.0.0.1:2379/v3/kv/put
	until_true at_least 1 snapshot 1
	truncate -s 0 "$RAFT_DIR"/g.1.snap.?
	next_step
	klog_gets 'the snapshot up to entry .* is damaged'
	passes 1 --strict --timeout 60s
	raft_down g 1
	wait $! || :
	raft_up g 1
	ns 1 "$RAFT_TOOLS/raft-etcd" --group g 2>"$TMP/daemon" &
	until_true ns 1 curl -sf -d '{"key":"a2V5"}' http://127.0.0.1:2379/v3/kv/range >"$TMP/range"
	grep -q a2VwdA== "$TMP/range" || fail "the key is lost"
}
t "an emptied snapshot is reported, and a running state machine replaces it" t_scrub_snapshot_emptied 1

t_scrub_snapshot_sector() {
	local before
	ext4_on linear
	slow_cluster 1 -s 1M
	{ head -c 5M /dev/zero | tr '\0' x; echo THE-MARK; } >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g state)"
	sleep 10
	before=$(sync; sha1sum <"$TMP/image")
	next_step
	next_step
	is "$(sync; sha1sum <"$TMP/image")" "$before" "the disk after a pass"
	passes 1 --strict
	spoil_on_disk THE-MARK
	next_step
	next_step
	unhealthy 1 1 DAMAGED --strict --timeout 1s
}
t "the scrub writes nothing, and finds a changed sector of a cached snapshot" t_scrub_snapshot_sector 1

# bad_block TEXT: makes the block with this text unreadable.
bad_block() { dmsetup message fs 0 addbadblock $(($(offset_in "$1" "$TMP/image") / 4096)); }

t_scrub_read_errors() {
	ext4_on dust 4096
	RAFT_LOG=/mnt/tfs/log cluster g 1 -s 4M SnapshotAt=100
	echo IN-THE-SNAPSHOT >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g state)"
	ctl 1 propose -g g FIRST-ENTRY
	churn 1 50
	ctl 1 propose -g g LAST-ENTRY
	sleep 5
	bad_block IN-THE-SNAPSHOT
	bad_block FIRST-ENTRY
	dmsetup message fs 0 enable
	hurry 1
	more_scrubs 1 1 1
	klog_gets 'the log cannot be read back near byte'
	klog_gets 'snapshot file . cannot be read back near byte'
	no_alarm
	passes 1 --strict
	spoil_on_disk LAST-ENTRY
	top_says 1 1 'LOG DAMAGED'
}
t "read errors are logged without an alarm, and damage behind them is found" t_scrub_read_errors 1

t_scrub_vanished() {
	truncate -s 4M "$TMP/image"
	disk=$(losetup --find --show "$TMP/image")
	RAFT_ET=10s RAFT_LOG=$disk cluster g 1
	lines a 20 | propose g 1 -q
	sleep 5
	truncate -s 0 "$TMP/image"
	losetup --set-capacity "$disk"
	next_step
	next_step
	klog_gets 'the log cannot be read back'
	no_alarm
	unhealthy 1 1 'BAD DISK' --timeout 1s
	truncate -s 1M "$TMP/image"
	losetup --set-capacity "$disk"
	next_step
	klog_gets 'the log no longer holds what the node wrote'
}
t "an unplugged block device is a bad disk, and a shrunken one has a damaged log" t_scrub_vanished 1

t_scrub_hung_snapshot() {
	ext4_on linear
	cluster g 1 Snapshots=/mnt/tfs/snap
	save_state 1
	sync
	dmsetup suspend --nolockfs --noflush fs
	trap 'dmsetup resume fs' EXIT
	hurry 1
	sleep 2
	{ snap 1 --save "$TMP/copy" && touch "$TMP/saved"; } &
	until_true test -e "$TMP/saved"
	cmp "$TMP/state" "$TMP/copy"
	dmsetup resume fs
	more_scrubs 1
	no_alarm
}
t "a program can read a cached snapshot while a read of the scrub hangs" t_scrub_hung_snapshot 1

t_scrub_busy() { ext4_on linear; scrub_beside_work; }
t "the scrub raises no alarm beside compaction, truncation, snapshots, a freeze and a stop" t_scrub_busy

t_scrub_retention() {
	cluster g 1 -s 1M RetainEntries=5
	hurry 1
	for _ in {1..8}; do
		churn 1 20
		more_scrubs 1
	done
	at_least 1 snapshot 100
	no_alarm
}
t "nor beside retention, whose snapshots have no checksum" t_scrub_retention 1

t_scrub_races() { t_scrub_busy; }
realtime "the scrub raises no alarm beside that work in real time" t_scrub_races
