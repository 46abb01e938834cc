# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# space.sh - a full log refuses commands, but all other operations keep working.
# machine: um

# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"
# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

t_space_members() {
	local i
	three
	fill_up 1
	for i in 3 2 1; do status_says $i '^  FULL'; done
	! grep 'raftctl snapshot' "$TMP/page" || fail "a snapshot is advised without a state machine"
	wipe 3
	joins 3
	raft_level g 1 2 3
	member 1 add "$(where 4)" &
	shows 1 catching_up 4
	member 1 abort
	member 1 remove 2
	wipe 2
	joins 2 --log-size 2M
	for i in 3 1; do on $i resize g 2M; done
	ctl 1 propose again
}
t "a full group readmits, aborts, removes, joins and resizes" t_space_members

t_space_default() {
	local i n
	sectors 4096
	cluster g 3 -s 64M
	fill_up "$leader"
	at_least "$leader" disk_bytes $((60 << 20)) || fail "commands get less than 15/16 of the log"
	rotate 200 1 2 3
	for n in {1..30}; do
		ctl "$leader" down g --no-transfer
		raft_up g "$leader"
		leader=$(raft_wait_leader g 1 2 3)
		printf 'lead %s\n' {here,claim,here}" node=$leader" "release line=$n" | propose g "$leader" -q
	done
	refused 1 'log is full' ctl "$leader" propose command
	new_disk $((leader % 3 + 1))
	for i in 1 2 3; do ctl $i read g; done
	ctl 1 backup g - >/dev/null
	for i in 1 2 3; do
		on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; exec raftctl resize g 70M"
		raft_level g 1 2 3
	done
	ctl 1 propose command
}
long "a full default log survives 200 changes of leader and 30 failovers" t_space_default

t_space_service() {
	create
	joins 2 --log-size 2M
	fill_up 1
	refused 3 . ctl 2 propose --timeout 1s waiting
	status_says 2 'FULL     commands wait'
	ctl 1 transfer g 2
	ctl 2 propose 'lead claim node=2'
	ctl 2 transfer g 1
	refused 1 'log is full' propose g 1 -q < <(yes 'lead here node=1')
	member 1 remove 2
}
t "a service's records pass a waiting command, and leave room for a membership change" t_space_service 2

t_space_follower_refuses() {
	create
	joins 2 --log-size 2M
	fill_up 1
	sleep 7
	refused 1 'log is full; nothing was proposed' ctl 2 propose refused
	ctl 2 propose 'lead release line=1'
	refused 1 'log is full' ctl 2 propose 'lead release line='
	sleep 3
	refused 1 'log is full' ctl 2 propose refused
	probe 2 poll-out g 20000 >"$TMP/poller" &
	until_true test -s "$TMP/poller"
	ctl 1 set g RetainEntries=5
	wait $!
	ctl 2 propose again
	is "$(matching '^refused$' raft_log g 2)" "" "a refused command was committed"
}
t "a follower of a full leader refuses commands, and wakes pollers when there is room" t_space_follower_refuses 2

t_space_follower_waits() {
	local i writers=()
	create
	for i in 2 3; do joins $i --log-size 2M --learner; done
	ns 2 "$RAFT_TOOLS/module-machine" declare stay &
	shows 2 state_machine yes
	ctl 3 set g RetainEntries=100000
	fill_up 1
	sleep 7
	for i in 2 3; do ctl $i propose waiting & writers+=($!); done
	sleep 7
	snap 1 --empty
	all_succeed "${writers[@]}"
}
t "a follower with a state machine or retention waits for the full leader's snapshot" t_space_follower_waits

t_space_exhausted() {
	local i n
	three
	on 3 resize g 2M
	fill_up 1
	leader=1
	rotate 28 1 2
	ctl 2 backup g "$TMP/backup"
	for n in {1..300}; do
		sleep 1
		ctl 3 read g --timeout 9s || break
		ctl 3 transfer g --timeout 3s || :
	done
	sleep 30
	! ctl 3 read g --timeout 3s || fail "the reserve is not used up"
	for i in 1 2 3; do
		status_says $i '^  FULL'
		ctl $i top g >>"$TMP/page"
		! grep -E 'firewall|MTU|UDP port|large packets' "$TMP/page" || fail "node $i blames the network"
	done
	for i in 1 2; do on $i resize g 2M; done
	until_true ctl 3 propose again || fail "a resize does not help"
}
t "once the reserve is used up, every node says FULL, and a resize helps" t_space_exhausted

t_space_full_disk() {
	local i term
	mkdir -p "$TMP/node1" /mnt/t1
	mount -t tmpfs -o size=2M tmpfs /mnt/t1
	ln -s /mnt/t1 "$TMP/node1/lib"
	three
	for i in 1 2 3; do ctl $i set g RetainEntries=20 Priority=$((i == 1)); done
	refused 1 'No space' cp /dev/zero /mnt/t1/junk
	term=$(raft_get g 1 term)
	seq -f %03000g 500 | propose g 2 -q --batch 8 --timeout 10s
	sleep 60
	is "$(raft_get g 2 term)" $((term + 1)) "the term"
	rm /mnt/t1/junk
	shows 2 leader 1
	ctl 1 propose again
}
t "a leader with a full disk hands over, and returns only with room" t_space_full_disk

t_space_own_snapshot() {
	local i
	create
	for i in 2 3; do joins $i --log-size 4M; done
	ns 1 "$RAFT_TOOLS/module-machine" declare stay &
	shows 1 state_machine yes
	# Beside a state machine, propose waits for room until its timeout.
	fill_up 1 --timeout 1s
	sleep 15
	is "$(raft_get g 1 role)" leader "the role while a snapshot is due"
	shows 1 role follower
	ctl 2 propose again
}
t "a full leader waits for its state machine's snapshot, but not for ever" t_space_own_snapshot

t_space_late_snapshot() {
	cluster g 1 -s 8M SnapshotAt=96
	until shows_now 1 snapshot_wanted yes; do propose g 1 -q < <(commands_of 60000 | head -n 2); done
	at_least 1 last 110 || fail "the snapshot is requested too early"
	propose g 1 -q < <(commands_of 60000 | head -n 3)
}
t "with a high SnapshotAt, commands still fit while the snapshot is taken" t_space_late_snapshot 1
