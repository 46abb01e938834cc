# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# second_group.sh - a slip makes no second group, log or state that takes writes unnoticed.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

backed_up() { ctl 1 propose -g g -q old; on 1 backup g "$TMP/backup"; }
all_left() { local i; three; backed_up; for i in 1 2 3; do on "$i" leave g --force; done; }
restores() { on "$1" restore g "$TMP/backup" "${@:2}"; }
restored_nothing() { stopped "$1"; is "$(output find "$TMP/node$1" -maxdepth 2 -name g.conf -o -maxdepth 2 -name g.log)" "" "files"; }

t_restore_twice() {
	all_left
	# The first voter is gone for good.
	pull 1
	restores 3 >"$TMP/token"
	refused 1 'old member at 10.77.0.3:7000 .* raftctl join' restores 2
	restored_nothing 2
	via=10.77.0.3 joins 2
	has_log 2 old
	mend 1
	refused 1 'under another name' restores 1 --force
	on 1 restore other "$TMP/backup" --force
}
t "a restore is refused if another old member has restored, but not if one is gone" t_restore_twice

# all_reinstalled [OPTION...]: three machines form a group, take a backup, and lose all their files.
all_reinstalled() { create "$@"; joins 2; joins 3; backed_up; wipe 1 2 3; }

t_restore_reinstalled() {
	all_reinstalled
	restores 2 >"$TMP/token"
	refused 1 'old member at 10.77.0.2:7000 .* raftctl join' restores 1
	restored_nothing 1
	via=10.77.0.2 joins 1
	has_log 1 old
	# Rehearsals: under one other name on two members, and under the old name on another machine.
	on 1 restore trial "$TMP/backup"
	on 3 restore trial "$TMP/backup"
	restores 4
	has_log 4 old
}
t "a second restore is refused on reinstalled machines, but a rehearsal is not" t_restore_reinstalled 4

t_restore_reinstalled_port() {
	via=fd77::1 all_reinstalled --address '[fd77::1]:7100'
	restores 1 --address '[fd77::1]:7100'
	refused 1 'old member at .fd77::1.:7100' restores 2 --address fd77::2
	wipe 1
	restores 1 --address fd77::1
	refused 1 'old member at .fd77::1.:7000' restores 2 --address fd77::2
}
t "it is also refused over IPv6, whether or not the first restore has kept its port" t_restore_reinstalled_port

t_restore_link_local() {
	local i
	for i in 1 2 3; do ip -n n$i address add fe80::$i/64 dev eth0 nodad; done
	create --address fe80::1%eth0
	via=fe80::1%eth0 joins 2 --address fe80::2%eth0
	backed_up
	wipe 1 2
	restores 1 --address fe80::1%eth0
	refused 1 'old member at .fe80::1%' restores 2 --address fe80::2%eth0
	restored_nothing 2
	# A rehearsal on another machine of the same link.
	restores 3 --address fe80::3%eth0
}
t "it is also refused on link-local addresses" t_restore_link_local

t_restore_twice_alert() {
	local i
	create
	backed_up
	metrics_of() { for i in 1 2 3; do ctl $i metrics; done; }
	# Machine 1 keeps the original, which has the same name.
	restores 2 >"$TMP/token"
	scrape 1
	restores 3
	alert_fires 1 RaftRestoredTwice group=g
	on 3 leave g --force
	via=10.77.0.2 joins 3
	alert_ends 1 RaftRestoredTwice
}
t "two restores at new addresses raise an alert, until one machine joins the other" t_restore_twice_alert

t_restore_at_once() {
	local i pids=() winners=()
	all_left
	for i in 1 2 3; do restores $i & pids[i]=$!; done
	for i in 1 2 3; do if wait "${pids[i]}"; then winners+=("$i"); else restored_nothing $i; fi; done
	[ ${#winners[@]} -le 1 ] || fail "machines ${winners[*]} have restored"
	[ ${#winners[@]} = 1 ] || restores 2
}
t "simultaneous restores leave at most one group" t_restore_at_once

t_recover_twice() {
	three
	ctl 1 propose -g g -q old
	has_log 2 old
	has_log 3 old
	stop 1 2 3
	on 2 recover g --create --yes-i-lost-the-majority
	refused 1 'old member at 10.77.0.2:7000' on 3 recover g --create --yes-i-lost-the-majority
	boot 3
}
t "a recovery is refused if another survivor has recovered" t_recover_twice

t_restore_address() {
	ns 1 ip address add 10.99.0.1/24 dev eth0
	create --address 10.99.0.1:7100
	backed_up
	on 1 leave g --force
	restores 1
	grep -x 'Listen = 10.99.0.1:7100' "$TMP/node1/etc/g.conf"
	on 1 leave g --force
	ns 1 ip address del 10.99.0.1/24 dev eth0
	restores 1
	grep -x 'Listen = 10.77.0.1:7000' "$TMP/node1/etc/g.conf"
}
t "a restore keeps the old node's address, if the machine still has it" t_restore_address 1

t_restore_slow_clock() {
	create
	backed_up
	on 1 leave g --force
	move_clock -3600
	trap 'move_clock 3600' EXIT
	refused 1 'Set the clock' restores 1
	restored_nothing 1
	restores 1 --force
}
t "a restore is refused while the clock is behind the backup" t_restore_slow_clock 1

t_rehearsal_unnamed() {
	create
	backed_up
	on 1 restore trial "$TMP/backup"
	stop 1
	refused 4 'must be named' on 1 propose stray
	! on_machine 1 'echo stray >/dev/raft' || fail "the device has chosen the rehearsal"
	on_machine 1 'raftctl down trial; raftctl up --boot trial'
	refused 4 'must be named' on 1 propose stray
	on 1 propose -g trial named
	boot 1
	on 1 leave trial --force
	on 1 propose new
	has_log 1 'old new'
}
t "a program that names no group never gets a rehearsal, and gets its own afterwards" t_rehearsal_unnamed 1

t_restore_beside_copy() {
	create
	backed_up
	cp "$TMP"/node1/etc/g{,-before}.conf
	on 1 leave g --force
	restores 1
	on 1 propose new
	has_log 1 'old new'
}
t "a kept copy of the old configuration does not make a restore a rehearsal" t_restore_beside_copy 1

t_conf_copied() {
	create
	joins 2 --learner
	ctl 1 propose -g g -q kept
	has_log 2 kept
	stop 2
	cp "$TMP"/node2/etc/g{,.bak}.conf
	refused 1 'has run as g, .* second log' on 2 up --all
	is "$(output find "$TMP/node2/lib" -name 'g.bak*')" "" "the files of the copy"
	has_log 2 kept
	# A lost log may still be replaced.
	stop 2
	rm "$TMP"/node2/lib/g.{log,snap.?} "$TMP/node2/etc/g.bak.conf"
	on 2 up g
	has_log 2 kept
}
t "a copy of a configuration file gives its node no second log" t_conf_copied 2

# listed N: machines 1 to N start from a file that lists them, and commit a command.
listed() {
	local i
	RAFT_LOG=/var/lib/raft/g.log raft_conf g "$1" -s 1M
	for ((i = 1; i <= $1; i++)); do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; raftctl up g"; done
	ctl 1 propose -g g -q kept
}
loses_log() { stop "$1"; rm "$TMP/node$1"/lib/*; }

t_new_log_outdated_list() {
	listed 1
	on 1 token g >"$TMP/token"
	joins 2
	joins 3
	loses_log 1
	pull 1
	succeeds_saying 'begins no group.*"Lost log"' on 1 up g
	refused 5 . ctl 1 wait-leader g --timeout 10s
	stop 1
	boot 1
	refused 5 . ctl 1 wait-leader g --timeout 10s
	mend 1
	until_true ctl 1 read g
	has_log 1 kept
	members_are 1 '1 voter 2 voter 3 voter'
}
t "a node that lists only itself begins no second group with a new log, but rejoins" t_new_log_outdated_list

t_new_logs_everywhere() {
	local i
	listed 3
	loses_log 3
	on 3 up g
	until_true ctl 3 read g
	has_log 3 kept
	for i in 1 2 3; do loses_log $i; done
	for i in 1 2 3; do on $i up g; done
	refused 5 'lost too' ctl 1 wait-leader g --timeout 10s
	stop 1 2 3
	for i in 1 2 3; do on $i up g --lost-nothing; done
	has_log 1 ''
	for i in 1 2 3; do on $i leave g --force; done
	for i in 1 2 3; do on_machine $i "cp $RAFT_DIR/g.conf /etc/raft; raftctl up g --log /var/lib/raft/g.log"; done
	has_log 1 ''
}
t "new logs on all nodes begin the group again only with --lost-nothing, or after leave" t_new_logs_everywhere

t_new_log_failed_start() {
	listed 1
	ctl 1 snapshot g --empty
	stop 1
	rm "$TMP/node1/lib/g.log"
	truncate -s 1M "$TMP/node1/lib/g.log"
	refused 1 'snapshots of another log' on 1 up g
	cmp -n 1M "$TMP/node1/lib/g.log" /dev/zero
	rm "$TMP"/node1/lib/g.snap.?
	on 1 up g --lost-nothing
	has_log 1 ''
}
t "a failed start leaves the new log blank, and --lost-nothing starts the only node" t_new_log_failed_start 1

t_state_for_one_node() {
	local i
	echo 1000 >"$TMP/state"
	cluster g 3
	for i in 1 2 3; do ctl $i read g; done
	refused 1 'other members would never get' snap 1 --file "$TMP/state" --index 1
	snap 1 --file "$TMP/state" --index 1 --force
	snap 2 --file "$TMP/state" --index "$(ctl 2 propose -g g first)"
}
t "a state is not loaded into one member of a group without commands" t_state_for_one_node
