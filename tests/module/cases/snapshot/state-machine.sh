# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# state-machine.sh - RetainEntries and RetainBytes never erase the state of a state machine.
# machine: um

acts_as_machine() { ns "$1" "$RAFT_TOOLS/module-machine" "${@:2}"; }
one_node() { cluster g 1 "$@"; ctl 1 propose -g g -q first; }
# overfill I: proposes more commands than RetainEntries=10 allows.
overfill() { lines a 100 | propose g "$1" -q --batch 20; }

is_cut() {
	local first
	first=$(raft_get g "$1" first)
	overfill "$1"
	until_true at_least "$1" first $((first + 1)) || fail "the log of node $1 is not cut"
}

is_kept() {
	local first
	first=$(raft_get g "$1" first)
	overfill "$1"
	sleep 1
	is "$(raft_get g "$1" first)" "$first" "the first index of node $1"
}

t_machine_refuses() {
	local sign
	one_node
	for sign in declare poll applied snapshot; do
		if [ $sign = snapshot ]; then
			echo state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
		else
			acts_as_machine 1 $sign
		fi
		! status_has 1 RetainEntries || fail "status advises RetainEntries after $sign"
		refused 1 'would erase its state' ctl 1 set g RetainEntries=10
		refused 1 'would erase its state' ctl 1 set g RetainBytes=1M
		ctl 1 propose -g g -q a
		snap 1 --empty --force
		is "$(raft_get g 1 state_machine)" no "state_machine after an empty snapshot"
		ctl 1 propose -g g -q a
	done
	raft_down g 1
	one_node RetainEntries=10
	is_cut 1
}
t "retention is refused after each sign of a state machine, until an empty snapshot" t_machine_refuses 1

# A program declares itself a state machine once, and never runs again. The node must remember the
# declaration after a crash, and then after a clean stop.
t_machine_restart() {
	one_node
	acts_as_machine 1 declare
	ctl 1 propose -g g -q a
	echo crash >"$(hooks 1)"
	for _ in 1 2; do
		raft_down g 1
		one_node RetainEntries=10
		is_kept 1
	done
	klog_gets 'ignores RetainEntries and RetainBytes'
	refused 1 'would erase its state' ctl 1 sync "$RAFT_DIR/g.conf"
	acts_as_machine 1 declare
}
t "a node remembers its state machine, and ignores retention in its file" t_machine_restart 1

t_machine_stateless() {
	one_node
	acts_as_machine 1 select
	acts_as_machine 1 read-only poll
	refused 1 EBADF acts_as_machine 1 read-only declare
	ctl 1 set g RetainEntries=10
	acts_as_machine 1 poll
	acts_as_machine 1 select applied
	refused 1 ENOTEMPTY acts_as_machine 1 declare
	is_cut 1
	sleep 1
	acts_as_machine 1 poll applied
	is_kept 1
}
t "programs without state keep their retention" t_machine_stateless 1

t_machine_running() {
	one_node
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/module-machine" declare declare stay &
	shows 1 state_machine yes
	refused 1 'a state machine is running' snap 1 --empty --force
	acts_as_machine 1 declare empty
	is "$(raft_get g 1 state_machine)" yes "state_machine after its own empty snapshot"
	kill $!
	wait $! || :
	ctl 1 propose -g g -q a
	snap 1 --empty --force
}
t "only a running state machine itself may take an empty snapshot" t_machine_running 1

# one_behind: starts three nodes, declares a state machine on the follower $behind, and stops that
# follower. Sets $other to the other follower.
one_behind() {
	cluster g 3
	behind=$((leader % 3 + 1)) other=$((behind % 3 + 1))
	ctl $behind propose -g g -q first
	acts_as_machine $behind declare
	scrape $behind
	raft_down g $behind
}

t_machine_leader_retains() {
	one_behind
	ctl "$leader" set g RetainEntries=10
	is_cut "$leader"
	raft_up g $behind
	status_says $behind 'REFUSED  the leader'
	top_says $behind $behind 'REFUSED'
	klog_gets 'empty snapshot, which would erase its state'
	alert_fires $behind RaftSnapshotRefused node=$behind
	ctl "$leader" transfer g $other
	same_logs g $behind $other
	once 100 a
	is "$(raft_get g $behind snapshot_refused)" no "snapshot_refused after catching up"
	alert_ends $behind RaftSnapshotRefused
}
t "a node with a state machine refuses the snapshot of a leader with retention" t_machine_leader_retains

t_machine_empty_state() {
	one_behind
	overfill "$leader"
	acts_as_machine "$leader" declare empty
	raft_up g $behind
	until_true at_least $behind snapshot 100 || fail "the snapshot is not installed"
}
t "... but accepts a state that is really empty" t_machine_empty_state

t_machine_empty_by_hand() {
	one_behind
	overfill "$leader"
	snap "$leader" --empty --force
	raft_up g $behind
	status_says $behind 'REFUSED  the leader'
	is "$(raft_get g $behind snapshot)" 0 "the snapshot"
}
t "... unless no state machine has taken that snapshot" t_machine_empty_by_hand

t_machine_empty_file() {
	one_behind
	overfill "$leader"
	refused 1 . snap "$leader" --file - --index 1000 </dev/null
	is "$(raft_get g "$leader" state_machine)" no "state_machine after a refused snapshot"
	snap "$leader" --file - --index 100 </dev/null
	raft_up g $behind
	shows $behind snapshot 100
}
t "a script's state may be empty, too" t_machine_empty_file

t_machine_received() {
	one_node
	echo state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
	blank g 2
	ctl 2 set g RetainEntries=10
	member 1 add-learner "$(where 2)"
	raft_level g 1 2
	is_kept 2
	is "$(snap 2 --save -)" state "the snapshot of the new node"
}
t "a new node with retention keeps the state that it receives" t_machine_received 2
