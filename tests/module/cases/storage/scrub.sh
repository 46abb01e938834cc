# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# scrub.sh - a running node reports files that no longer hold what it wrote, and nothing else.
# machine: um

# shellcheck source=tests/module/scrub.sh
. "$TOP/tests/module/scrub.sh"

# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=3000

t_scrub_guards() {
	local command
	on_machine 1 'raftctl create g --log-size 1M --force' >"$TMP/token"
	lines a 20 | propose g 1 -q
	sleep 5
	spoil "$TMP/node1/lib/g.log" "$(offset_in a-10 "$TMP/node1/lib/g.log")"
	# The alarm lasts from the step that repairs the log until the next step.
	while faults_are 1 none; do sleep 10; done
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

t_all_logs_damaged() {
	local i
	cluster g 3
	lines a 20 | propose g "$leader" -q
	raft_level g 1 2 3
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	for i in 1 2 3; do spoil "$RAFT_DIR/g.$i.log" "$(offset_in a-1$i "$RAFT_DIR/g.$i.log")"; done
	raft_up g 1 2 3
	sleep 10
	status_says 1 'SILENT +node 2: .*its log is damaged or lost too'
	! grep firewall "$TMP/page" || fail "the status blames a firewall"
}
t "if all logs are damaged, the status suspects that, and no firewall" t_all_logs_damaged

put_until_snapshot() {
	ns 1 curl -sf -d '{"key":"eA==","value":"eA=="}' http://127.0.0.1:2379/v3/kv/put >/dev/null
	at_least 1 snapshot 1
}

t_scrub_snapshot_emptied() {
	RAFT_ET=10s cluster g 1 -s 1M
	ns 1 "$RAFT_TOOLS/raft-etcd" --group g 2>"$TMP/daemon" &
	until_true ns 1 curl -sf -d '{"key":"a2V5","value":"a2VwdA=="}' http://127.0.0.1:2379/v3/kv/put
	ctl 1 set g SnapshotAt=1
	until_true put_until_snapshot
	# A further snapshot would replace the emptied one before the scrub reads it.
	ctl 1 set g SnapshotAt=100
	sleep 2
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

t_scrub_read_errors() {
	ext4_on dust 4096
	RAFT_LOG=/mnt/tfs/log cluster g 1 -s 4M SnapshotAt=100 Memory=256K
	echo IN-THE-SNAPSHOT >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g state)"
	ctl 1 propose -g g FIRST-ENTRY
	churn 1 50
	ctl 1 propose -g g LAST-ENTRY
	sleep 5
	bad_block IN-THE-SNAPSHOT
	dmsetup message fs 0 enable
	hurry 1
	more_scrubs 1 1 1
	klog_gets 'snapshot file . cannot be read back near byte'
	no_alarm
	passes 1 --strict
	bad_block FIRST-ENTRY
	top_says 1 1 'LOG DAMAGED'
	klog_gets 'the log cannot be read back near byte'
	klog_gets 'the log cannot be repaired at byte .*not in memory'
	spoil_on_disk LAST-ENTRY
	klog_gets 'written again from memory'
	unhealthy 1 1 'LOG DAMAGED' --strict --timeout 1s
}
t "an unreadable, evicted entry is an alarm, and damage behind it is repaired" t_scrub_read_errors 1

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
