# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# evidence.sh - raftctl lead stops reporting "fit" or "running" when it cannot confirm that state.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

t_no_fork() {
	preferred_holder --stop 1s --check true
	forks "${keeper[1]}" fail
	sleep 5
	no_address 1 || fail "the address stays on a node that runs no checks"
	keeper_says 1 'cannot start the check'
	keeper_says 1 'not fit: no guard'
	reports 1 running
	forks "${keeper[1]}" work
	keeper_says 1 'pausing'
}
t "a check that cannot be started has failed, and the keeper outlasts the shortage" t_no_fork 4

t_no_fork_hook() {
	preferred_holder --post-up true
	ctl 1 set g Priority=0
	forks "${keeper[2]}" fail
	ctl 1 transfer g 2
	keeper_says 2 'cannot start --post-up'
	reports 1 running
	no_address 2 || fail "the address stays on a node that runs no hooks"
}
t "a hook that cannot be started has failed" t_no_fork_hook 4

t_old_check() {
	preferred_holder --check "test ! -e $TMP/sick.\$NODE"
	kill -STOP "${keeper[1]}"
	sleep 10
	touch "$TMP/sick.1"
	kill -CONT "${keeper[1]}"
	sleep 5
	is "$(n_starts)" 2 "the starts"
	rm "$TMP/sick.1"
	until_true has_address 1 || fail "the preferred node does not get the address back"
}
t "a keeper that was frozen is unfit until a new check passes" t_old_check 4

t_status_hung_log() {
	preferred_holder
	echo stall >"$(hooks 2)"
	ctl 1 propose -g g 'a write'
	reports 2 unknown
	state_is 3 running || fail "a healthy standby says $(ctl 3 lead g --status --json)"
	echo disk-ok >"$(hooks 2)"
	reports 2 running
}
t "a standby whose log hangs does not vouch for the service" t_status_hung_log 4
