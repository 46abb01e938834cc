# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# hung.sh - the disk of the leader's snapshot files hangs, while the disk of its log works.
# machine: um

# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"

# hung_leader [SETTING...]: the preferred node 1 leads, and cannot write its snapshot files.
hung_leader() {
	snapshot_disk
	cluster g 3 -s 1M "Snapshots=/mnt/t%n/snap" "$@"
	ctl 1 set g Priority=5
	shows 2 leader 1
	sleep 1
	fsfreeze -f /mnt/t1
}

t_hung_compaction() {
	hung_leader RetainEntries=5
	seq -f %030000g 60 | propose g 2 -q --batch 1 --timeout 60s &
	sleep 25
	is "$(raft_get g 1 role)" leader "the role while the compaction may be merely slow"
	wait $!
	klog_gets 'compaction on node 1 has freed nothing'
	status_says 1 'STUCK    the compaction'
	top_says 1 1 'STUCK'
	! ctl 1 health g --timeout 1s || fail "a node that takes no commands is healthy"
	is "$(raft_get g 1 role)" follower "the role while the compaction hangs"
	fsfreeze -u /mnt/t1
	shows 2 leader 1
	ctl 1 propose again
	! status_has 1 STUCK || fail "the state outlasts the fault"
}
t "a leader whose compaction hangs gives way, says why, and returns afterwards" t_hung_compaction

t_hung_service_log() {
	hung_leader
	until shows_now 1 full yes; do
		seq -f 'lead here node=%0140g' 150 | propose g 1 -q --batch 50 || :
		sleep 0.1
	done
	sleep 30
	status_says 1 'STUCK    the compaction'
	shows 1 role follower
}
t "a leader also gives way if the compaction of a service's log hangs" t_hung_service_log

t_long_save() {
	local i
	hung_leader
	propose g 1 -q < <(commands_of 60000 | head -n 10)
	raft_level g 1 2 3
	echo state >"$TMP/state"
	for i in 3 2 1; do snap $i --file "$TMP/state" --index "$(raft_get g 1 applied)" & done
	sleep 1
	fill_up 1
	sleep 45
	is "$(raft_get g 1 role)" leader "the role during the save"
	! status_has 1 STUCK || fail "a program's save counts as stuck"
	fsfreeze -u /mnt/t1
	until_true ctl 1 propose again
}
t "a program's long save does not cost a full leader the leadership" t_long_save
