# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# deleted.sh - a snapshot file that is deleted under a running node is reported, and its data is kept.
# machine: um

create() { on_machine 1 'raftctl create g --log-size 1M --force' >"$TMP/token"; }

# save_state TEXT I...: commits a command, and stores TEXT as the snapshot of these nodes.
save_state() {
	local i index
	index=$(ctl 1 propose -g g "$1")
	echo "$1" >"$TMP/state"
	for i in "${@:2}"; do
		ctl "$i" wait-applied g "$index"
		snap "$i" --file "$TMP/state" --index "$index"
	done
}

t_snapshot_deleted() {
	local command
	create
	save_state first 1
	save_state second 1
	passes 1 --strict
	scrape 1
	rm "$(grep -l first "$TMP"/node1/lib/g.snap.?)"
	unhealthy 1 1 'LOG DELETED' --strict --timeout 1s
	status_says 1 'snapshot file'
	alert_fires 1 RaftLogMoved node=1
	save_state third 1
	for command in 'resize g 2M' 'resize g 2M --force' 'renumber g 1=10.77.0.1:7001' 'leave g --force'; do
		refused 1 'a snapshot file .*was deleted' on_machine 1 "raftctl $command"
	done
	on_machine 1 "raftctl backup g $TMP/backup --local && raftctl down g && raftctl leave g --force"
	on_machine 1 "raftctl restore g $TMP/backup --force"
	is "$(snap 1 --save -)" third "the restored state"
	passes 1 --strict
}
t "no command destroys the only node's deleted snapshot, and a backup saves it" t_snapshot_deleted 1

t_snapshot_deleted_everywhere() {
	local i
	create
	for i in 2 3; do on_machine $i "raftctl join g 10.77.0.1 <$TMP/token"; done
	save_state kept 1 2 3
	rm "$TMP"/node?/lib/g.snap.?
	for i in 1 2 3; do
		unhealthy $i $i 'LOG DELETED' --strict --timeout 1s
		on_machine $i 'raftctl down g && raftctl up g --fresh'
		passes $i --timeout 60s
	done
	passes 1 --cluster --timeout 60s
	for i in 1 2 3; do on_machine $i 'raftctl down g --no-transfer'; done
	for i in 1 2 3; do on_machine $i 'raftctl up g'; done
	for i in 1 2 3; do is "$(snap $i --save -)" kept "the state of node $i"; done
}
t "new logs in turn repair a group whose snapshot files were all deleted" t_snapshot_deleted_everywhere

t_snapshot_deleted_empty() {
	local slot
	create
	ctl 1 propose -g g kept
	for slot in 0 1; do
		rm "$TMP/node1/lib/g.snap.$slot"
		unhealthy 1 1 'LOG DELETED' --strict --timeout 1s
		on_machine 1 "raftctl resize g $((slot + 2))M"
		passes 1 --strict
	done
	is "$(raft_log g 1)" kept "the log"
}
t "before the first snapshot, a resize replaces a deleted snapshot file" t_snapshot_deleted_empty 1

t_snapshot_deleted_older() {
	local command file
	create
	save_state first 1
	for command in 'resize g 2M' 'renumber g 1=10.77.0.1:7001'; do
		save_state "before $command" 1
		rm "$(or_none grep -L "before $command" "$TMP"/node1/lib/g.snap.?)"
		unhealthy 1 1 'LOG DELETED' --strict --timeout 1s
		on_machine 1 "raftctl $command"
		passes 1 --strict
		is "$(snap 1 --save -)" "before $command" "the state"
	done
	save_state damaged 1
	rm "$(or_none grep -L damaged "$TMP"/node1/lib/g.snap.?)"
	file=$(echo "$TMP"/node1/lib/g.snap.?)
	spoil "$file" "$(grep -abo damaged "$file" | cut -d: -f1)"
	refused 1 'a snapshot file was deleted' on_machine 1 'raftctl resize g 3M'
}
t "resize and renumber replace the deleted older snapshot file, if the current one is intact" t_snapshot_deleted_older 1

# The stop frees the deleted files' inodes, while an open file still asks for the group's status.
t_snapshot_deleted_stop() {
	for _ in 1 2 3; do
		cluster g 1 -s 1M "Snapshots=$TMP/snap"
		rm "$TMP"/snap.?
		start_ready 1 "$RAFT_TOOLS/module-probe" deleted-until-stop g
		raft_down g 1
		wait $! || fail "$(<"$TMP/ready")"
	done
}
realtime "the status may ask for deleted snapshot files during and after a stop" t_snapshot_deleted_stop 1
