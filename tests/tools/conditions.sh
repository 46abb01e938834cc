#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# conditions.sh - each condition of a node reaches the status, its JSON, the metrics, health and the
# events. Runs against the mock device. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"

# The name, the field and value that set it, the verdict, the line of the status, and the options
# with which health fails.
CONDITIONS='disk_full|snapshot_flags NO_SPACE|DISK FULL|DISK FULL|--strict
compaction_stuck|snapshot_flags STUCK|STUCK|STUCK +the compaction|
log_full|state FULL|LOG FULL|FULL +the log of node 1|
disk_bad|state DISK_BAD|BAD DISK|BAD DISK|
disk_stays_slow|state DISK_SLOW|SLOW DISK|SLOW DISK|--strict
vm_restored|state RESTORED|RESTORED|RESTORED +node 1: .*follow .*vm-snapshot.rst$|
log_lost|state LOST|LOST LOG|LOST +its|
log_new|state UNPROVEN|NEW LOG|NEW +its log|
snapshot_refused|snapshot_flags REFUSED|REFUSED|REFUSED|--strict
log_incomplete|reach 200|LACKS|LACKS +entries|--strict
snapshot_damaged|snapshot_flags DAMAGED|DAMAGED|DAMAGED +the snapshot|--strict
log_damaged|state LOG_DAMAGED|LOG DAMAGED|WARNING +the log is damaged|--strict
log_deleted|state LOG_DELETED|LOG DELETED|WARNING +the log file was deleted|--strict
log_moved|state LOG_MOVED|LOG MOVED|LOG MOVED|--strict
quorum_full|state QUORUM_FULL|FULL|FULL +commands wait|
replica_outvoted|state OUTVOTED|OUTVOTED|OUTVOTED|
replica_drifted|state DRIFTED|DRIFTED|DRIFTED|--strict
log_repaired|state LOG_REPAIRED|REPAIRED|WARNING +this node has repaired|never
replica_disagrees|state DISAGREES|DISAGREES|DISAGREES|never'

flag() { sed -nE "s/^#define RAFT_$1\\s+(0x[0-9a-f]+).*/\\1/p" "$top/uapi/linux/raft.h"; }

# node [FIELD VALUE]: a healthy member of a group of one, except for this field.
node() {
	local line='' role=3 leader=1
	case ${1:-} in
	state) line="state $(($(flag "STATUS_$2") | 1))" ;;
	snapshot_flags) line="$1 $(flag "SNAPSHOT_$2")" ;;
	reach) line="$*" ;;
	esac
	# A leader names the members whose logs are full instead.
	[ "${2:-}" != QUORUM_FULL ] || role=0 leader=2
	printf '%s\n' 'node_id 1' "role $role" "leader $leader" 'state 1' 'last 100' 'commit 100' \
		'election_timeout_ms 20' 'peer 1 0x500 0' ${line:+"$line"} >"$tmp/new"
	mv "$tmp/new" "$STANDIN/status"
}

names() { sed -nE 's/^\t\t\.name = "(\w+)",$/\1/p' "$top/tools/raftctl/common/conditions.c"; }
is "$(cut -d'|' -f1 <<<"$CONDITIONS")" "$(names)" "this test has every row of the table"
is "$(sed -n '/^static int sysfs_emit_faults/,/};/p' "$top/kmod/dev/sysfs.c" | grep -oP '"\K\w+(?=")')" \
	"$(echo failed; names | grep -vxE 'log_new|quorum_full|replica_disagrees')" "sysfs has the faults of the node's storage and replica"

fresh
node
run ctl health demo --strict
is "$rc $(cat "$tmp/err")" "0 " "without a condition, health passes"
is "$(ctl show demo conditions)" none "... and no condition is listed"

while IFS='|' read -r name setting verdict line options; do
	# shellcheck disable=SC2086
	node $setting
	run ctl status demo
	has "^  $line" "$tmp/out" "$name: the status"
	run ctl status demo --json
	has "\"conditions\": ?\\[\"$name\"\\]" "$tmp/out" "$name: its JSON"
	run ctl metrics
	has "^raft_$name\\{.*\\} 1\$" "$tmp/out" "$name: the metrics"
	run ctl events demo --now
	has "^exists group .* conditions:$name\$" "$tmp/out" "$name: the events"
	if [ "$options" = never ]; then
		run ctl health demo --strict
		is "$rc $(grep -c "warning: $verdict: " "$tmp/err")" "0 1" "$name: health passes, with a warning"
	else
		# shellcheck disable=SC2086
		run ctl health demo --timeout 100ms $options
		is "$rc $(grep -c "^demo: $verdict: node 1: " "$tmp/out")" "1 1" "$name: health $options"
	fi
done <<<"$CONDITIONS"

node state LOG_DELETED
run ctl metrics
has '^raft_log_moved\{.*\} 1$' "$tmp/out" "raft_log_moved also covers a deleted log"

# gets REGEX: waits until the events have such a line.
gets() { for _ in {1..300}; do grep -qE "$1" "$tmp/events" && return; sleep 0.1; done; }
node
LD_PRELOAD=$top/build/standin.so "$top/build/raftctl" events demo --json >"$tmp/events" &
gets '"exists"'
node snapshot_flags DAMAGED
gets snapshot_damaged
node
gets '"conditions": ?\[\]'
kill $!
is "$(grep -oE '"conditions":.*\]' "$tmp/events" | tr -d ' \n')" '"conditions":["snapshot_damaged"]"conditions":[]' \
	"the events tell when a condition begins and ends, although the kernel counts no event"
tap_done
