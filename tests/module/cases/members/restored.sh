# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# restored.sh - machines that go back to a VM snapshot. The group heals, or waits and says why.
# machine: um
#
# A copy of a running machine's files stands in for the snapshot. The machines share one kernel, so a
# fault hook gives each node its generation id. suites/vmgenid.sh tests a real hypervisor.

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"
# shellcheck source=tests/module/vm_ids.sh
. "$TOP/tests/module/vm_ids.sh"

# deployed [ROLE...]: node 1, and one more for each ROLE, with generation ids and the command "old".
deployed() {
	local i=1 role
	new_vm_id 1 2 3 4
	create --force
	for role; do joins $((++i)) ${role:+"--$role"}; done
	ctl 1 propose old
	raft_level g $(seq $i)
}
vm_snapshot() { local i; sleep 3; for i; do cp -a "$TMP/node$i" "$TMP/saved$i"; done; }
disk_goes_back() {
	local i
	stop "$@"
	for i; do
		rm -rf "$TMP/node$i" "$TMP/node$i.run"
		mv "$TMP/saved$i" "$TMP/node$i"
	done
}
vm_goes_back() { disk_goes_back "$@"; new_vm_id "$@"; }
vouch() { local i; for i; do on "$i" up g --lost-nothing; done; }

waits() {
	local i
	sleep 20
	for i; do is "$(raft_get g "$i" leader)" 0 "the leader that node $i knows"; done
}
heals() {
	local i
	for i; do
		passes "$i" --timeout 60s
		shows "$i" faults none
		[ "$(raft_get g "$i" role)" = witness ] || has_log "$i" "old new"
	done
}
# recovers I COMMANDS: raftctl recover makes a working group with a new history from the log of node I.
recovers() {
	local history
	history=$(raft_get g "$1" history)
	stop "$1"
	on "$1" recover g --create --force --yes-i-lost-the-majority >/dev/null
	has_log "$1" "$2"
	isnt "$(raft_get g "$1" history)" "$history" "the history"
}

t_restored_unnoticed() {
	local round
	three
	for round in 1 2 3 4; do
		ctl 1 transfer g 1
		vm_snapshot 2 3
		ctl 1 propose "new$round"
		disk_goes_back 2 3
		sleep "5.$((round * 22))"
		boot 2 3
		until_true ctl 2 read g >/dev/null
		is "$(raft_log g 2 | tail -n 1)" "new$round" "the last command"
	done
	! status_has 2 '^  vm ' || fail "the status shows a generation id"
	klog_has 'found no VM generation id'
}
t "without generation ids, two restored nodes do not outvote the running third" t_restored_unnoticed

t_restored_unnoticed_witness() {
	create
	joins 2
	joins 3 --witness
	vm_snapshot 1 2
	ctl 1 propose new
	sleep 1
	disk_goes_back 1 2
	boot 1 2
	waits 1 2 3
	status_says 1 'LACKS +entries'
	status_says 1 'was restored, see .*vm-snapshot.rst'
}
t "without generation ids, a witness keeps both restored voters waiting" t_restored_unnoticed_witness

t_restored_in_turn() {
	local i
	deployed '' ''
	status_says 1 '^  vm +has a generation id'
	vm_snapshot 1 2 3
	ctl 1 propose new
	scrape 1 2 3
	for i in 1 2 3; do
		vm_goes_back $i
		boot $i
		heals $i
		klog_has "the VM of node $i was restored"
	done
	for i in 1 2 3; do passes $i --cluster; done
	alert_quiet 3 RaftVmRestored
}
t "one restored VM heals, and so do all, one after another" t_restored_in_turn

# Node 3 misses the command "new".
third_is_stale() {
	deployed '' ''
	vm_snapshot "$@"
	stop 3
	ctl 1 propose new
}

t_restored_third_stale() {
	third_is_stale 2
	vm_goes_back 2
	boot 2 3
	heals 1 2 3
}
t "one restored VM heals beside a stale node" t_restored_third_stale

t_restored_holder_down() {
	third_is_stale 2
	stop 1
	vm_goes_back 2
	boot 2 3
	waits 2 3
	unhealthy 2 1 SILENT
	boot 1
	heals 1 2 3
}
t "if the only node with the last command is down, the group waits for it, and heals" t_restored_holder_down

# tells I NODE...: node I says that these nodes were restored, and calls no member silent.
tells() {
	local node advice='its VM was restored.*follow .*vm-snapshot.rst$'
	for node in "${@:2}"; do
		status_says "$1" "RESTORED +node $node: $advice"
		unhealthy "$1" "$node" 'RESTORED'
		! grep -E 'SILENT|LOST LOG|DEAF' "$TMP/page" "$TMP/health" || fail "node $1 blames something else"
		alert_fires "$1" RaftVmRestored "peer=$node"
	done
}

t_restored_two() {
	local i
	deployed '' '' learner
	vm_snapshot 2 3
	ctl 1 propose new
	scrape 1 2 3 4
	vm_goes_back 2 3
	boot 2 3
	waits 1 2 3 4
	for i in 1 2 3 4; do tells $i 2 3; done
	status_says 1 'voters +1 of 3 heard, 2 needed, not counting 2 restored'
	is "$(raft_get g 2 faults)" vm_restored "the faults of node 2"
	alert_quiet 2 RaftEntriesMissing
	refused 1 'already' on 1 up g --lost-nothing
	vouch 2
	heals 1 2 3 4
	passes 1 --cluster
	alert_ends 1 RaftVmRestored
}
t "two restored VMs wait, every node says why, and --lost-nothing on one keeps all commands" t_restored_two 4

t_restored_voter_and_witness() {
	deployed '' witness
	vm_snapshot 2 3
	ctl 1 propose new
	vm_goes_back 2 3
	boot 2 3
	waits 1 2 3
	pull 2
	vouch 2 3
	mend 2
	heals 1 2 3
}
t "a restored voter and witness wait, and the running voter outweighs a wrong --lost-nothing" t_restored_voter_and_witness

t_restored_apart() {
	deployed '' ''
	vm_snapshot 2 3
	ctl 1 propose new
	vm_goes_back 2 3
	boot 2
	sleep 10
	boot 3
	waits 1 2 3
	vouch 3
	heals 1 2 3
}
t "two restored VMs also wait if they boot ten seconds apart" t_restored_apart

t_restored_third_later() {
	deployed '' ''
	vm_snapshot 2 3
	ctl 1 propose new
	stop 1
	vm_goes_back 2 3
	boot 2 3
	waits 2 3
	boot 1
	waits 1 2 3
	stop 2 3
	recovers 1 "old new"
}
t "two restored VMs wait for a third that is down, and recover keeps its commands" t_restored_third_later

t_restored_two_third_stale() {
	third_is_stale 1 2
	vm_goes_back 1 2
	boot 1 2 3
	waits 1 2 3
}
t "two restored VMs do not go on with a stale third" t_restored_two_third_stale

t_restored_all() {
	local i
	deployed '' ''
	vm_snapshot 1 2 3
	ctl 1 propose new
	scrape 1 2 3
	vm_goes_back 1 2 3
	boot 1 2 3
	waits 1 2 3
	for i in 1 2 3; do tells $i $i $((i % 3 + 1)); done
	stop 1 2 3
	on 1 resize g 2M
	boot 1 2 3
	waits 1 2 3
	status_says 1 'RESTORED +node 1'
	stop 2 3
	recovers 1 old
}
t "if all VMs are restored, the group waits, also after restarts and a resize, until recover" t_restored_all

t_restored_beside_witness() {
	deployed '' witness
	vm_snapshot 1 2
	ctl 1 propose new
	sleep 1
	scrape 3
	vm_goes_back 1 2
	boot 1 2
	waits 1 2 3
	tells 3 1 2
	vouch 1 2
	waits 1 2 3
	stop 2 3
	recovers 1 old
}
t "both voters beside a witness wait, even after a wrong --lost-nothing, and recover works" t_restored_beside_witness

t_restored_one_of_two() {
	deployed ''
	vm_snapshot 2
	ctl 1 propose new
	vm_goes_back 2
	boot 2
	waits 1 2
	vouch 2
	heals 1 2
}
t "one restored VM of two waits, and --lost-nothing keeps all commands" t_restored_one_of_two 2

t_restored_alone() {
	deployed
	vm_snapshot 1
	ctl 1 propose new
	vm_goes_back 1
	boot 1
	waits 1
	recovers 1 old
}
t "a restored group of one waits for recover" t_restored_alone 1

t_restored_while_running() {
	local incarnation
	deployed '' ''
	ctl 1 propose new
	incarnation=$(raft_get g 1 incarnation)
	new_vm_id 1
	klog_gets 'the VM of node 1 was restored'
	klog_gets 'node 1: its VM was restored, so it goes on as boot'
	klog_gets 'node 1 is new, has lost its log, or was restored'
	heals 1 2 3
	isnt "$(raft_get g 1 incarnation)" "$incarnation" "the incarnation"
	new_vm_id 1 2 3
	waits 1 2 3
	vouch 1 2
	heals 1 2 3
}
t "a running leader with a new id heals, and a group with new ids goes on after --lost-nothing" t_restored_while_running

t_restored_clone() {
	local term
	new_vm_id 3
	cluster g 3 -s 1M
	ctl 1 transfer g 1
	snap 3 --empty >/dev/null
	sleep 3
	mkdir "$RAFT_DIR/copy"
	cp "$RAFT_DIR"/g.3.* "$RAFT_DIR/copy/"
	sed "s|^Log = $RAFT_DIR|&/copy|; s/0\.3:/0.4:/" "$RAFT_DIR/g.conf" >"$RAFT_DIR/copy/g.conf"
	# The hook gives the original the clone's id too, so let the original heal first.
	new_vm_id 3
	klog_gets 'the VM of node 3 was restored'
	shows 3 faults none
	term=$(raft_get g 1 term)
	ctl 4 up "$RAFT_DIR/copy/g.conf" --node 3
	status_says 4 'RESTORED +node 3'
	klog_gets 'g: ALARM: a copy of node 3 runs at 10.77.0.4'
	raft_down g 2
	ctl 1 propose new
	shows_now 1 term "$term"
}
t "a cloned VM at another address is ignored, and reported" t_restored_clone 4

t_restored_no_doubt() {
	local id
	deployed
	for id in '' 0 7 7; do
		stop 1
		[ -z "$id" ] || echo $id >"$VM_IDS"
		boot 1
		has_log 1 old
	done
	! klog_has 'was restored' || fail "the node was in doubt"
}
t "the same id, no id and a first id raise no doubt" t_restored_no_doubt 1
