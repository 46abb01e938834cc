# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# quorum.sh - a membership change that would lose the quorum, as after a mistyped id, is refused.
# machine: um

t_wrong_id() {
	local i
	raft_conf g 3 -s 1M
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	raft_down g 3
	top_says 1 3 'SILENT'
	for i in 1 2; do
		refused 1 'would lose its quorum' ctl $i member remove g 2
		refused 1 'node 3 is silent' ctl $i member change g 2=learner
		refused 1 'node 2 would move' ctl $i member address g 2=10.77.0.33:7000
	done
	ctl 2 propose -g g x
	refused 3 UNKNOWN ctl 2 member demote g 2 --force --timeout 1s
	raft_up g 3
	until_true ctl 2 member promote g 2 || fail "the forced change does not complete"
	raft_down g 3
	until_true ctl 2 member remove g 3 || fail "the dead node cannot be removed"
}
t "a change that needs a dead node is refused and names it, unless it is forced" t_wrong_id

knows_no_leader() { [ "$(ctl "$1" show g leader)" = 0 ]; }

t_removed_forgets() {
	raft_conf g 3 -s 1M
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	until_true ctl 1 member remove g 3
	until_true knows_no_leader 3 || fail "node 3 names a leader that it does not hear"
	sleep 4
	status_has 3 REMOVED
	! status_has 3 SILENT || fail "node 3 takes the members for dead"
}
t "a removed node forgets the leader, and blames nobody for the silence" t_removed_forgets

t_stalled_voter() {
	cluster g 3 -s 1M
	until_true ctl 1 transfer g 1
	ns 3 nft 'add table inet t; add chain inet t in { type filter hook input priority 0; }
		add rule inet t in udp length > 1200 drop'
	seq -f %04000g 1 | propose g 1
	status_says 1 'LAGS +node 3: it replies, but stores nothing'
	refused 1 'node 3 .*cannot store entries' ctl 1 member remove g 2
	refused 1 'too few voters' ctl 2 resize "$RAFT_DIR/g.conf" 2M
	refused 3 'member abort' ctl 1 member remove g 2 --force --timeout 1s
	ctl 1 member abort g
	ctl 1 member remove g 3
}
t "a voter that large packets do not reach does not count, but can be removed" t_stalled_voter
