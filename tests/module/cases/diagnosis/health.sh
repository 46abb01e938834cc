# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# health.sh - raftctl health agrees with what a client can do.
# machine: um

# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"

t_health() {
	local i last follower other
	cluster g 3
	follower=$((leader % 3 + 1)) other=$(((leader + 1) % 3 + 1))
	passes "$leader" --strict
	last=$(raft_get g "$leader" last)
	for i in 1 2 3; do passes $i; done
	is "$(<"$TMP/health") $(raft_get g "$leader" last)" "g: healthy $last" "the answer and the log"
	succeeds_saying "only the leader, node $leader" ctl $follower health --strict
	# Each of these checks begins before the status shows the fault.
	raft_down g $follower
	unhealthy "$leader" $follower 'SILENT' --strict --timeout 600ms
	passes "$leader"
	raft_up g $follower
	passes "$leader" --strict
	pull "$leader"
	unhealthy "$leader" "$leader" 'NO READ' --timeout 200ms
	unhealthy "$leader" "$leader" 'NO LEADER'
	is "$(grep -c SILENT "$TMP/health")" 2 "the lines about the other members"
	passes $other --timeout 30s
}
t "health needs a quorum now, and --strict needs every member" t_health

t_health_cluster() {
	local i
	cluster g 3
	ctl "$leader" transfer g 1
	for i in 4 5; do blank g $i; done
	member 1 add-witness "$(where 4)"
	member 1 add-learner "$(where 5)"
	for i in 1 2 4 5; do
		passes $i --cluster 2>"$TMP/err"
		is "$(output cat "$TMP/err")" "" "the warnings of node $i"
		# The check begins while the leader still lists node 3.
		raft_down g 3
		unhealthy $i 3 'SILENT' --cluster --timeout 3s
		[ $i = 1 ] || succeeds_saying 'use --cluster' ctl $i health --strict
		raft_up g 3
	done
	raft_down g 5
	passes 2 --cluster
}
t "--cluster fails on every member beside a stopped voter, where --strict passes" t_health_cluster 5

t_health_cluster_limits() {
	RAFT_ET=8s cluster g 2
	succeeds_saying 'fewer than three voters' ctl "$leader" health --cluster --json
	succeeds_saying 'fewer than three voters' ctl $((3 - leader)) health --cluster
	succeeds_saying 'fewer than three voters' ctl "$leader" health --programs
	unhealthy $((3 - leader)) $((3 - leader)) 'NO STATUS' --cluster --timeout 5s
	passes $((3 - leader)) --cluster --timeout "$(grep -oP 'of \K\d+ms' "$TMP/health")"
}
t "--cluster allows for a long election timeout, fails if it cannot tell, and warns of two voters" t_health_cluster_limits 2

# all_groups: runs raftctl health for all groups of machine 1, and prints the exit code and results.
all_groups() {
	on_machine 1 'timeout 5 raftctl health --json' >"$TMP/json" && echo 0 || echo $?
	python3 -c 'import json, sys
for g in map(json.loads, sys.stdin): print(g["name"], g["healthy"], *[c["state"] for c in g["causes"][:1]])' <"$TMP/json"
}

t_health_groups() {
	local name
	is "$(all_groups | xargs)" "1 False no_group" "without a group"
	cluster g 1
	is "$(all_groups | xargs)" "0 g True" "with one group"
	for name in a b; do raft_conf $name 3; raft_up $name 1; done
	touch "$TMP"/node1/etc/{g,web}.conf
	is "$(all_groups | xargs)" "1 a False new_log b False new_log g True web False stopped" "all groups, in one timeout"
	refused 2 'not a valid' ctl 1 health a/b
	refused 2 'expected a duration' ctl 1 health --timeout 5
	ctl 1 down --all
	raft_unload
	is "$(all_groups | xargs)" "1 g False no_device web False no_device" "without the module"
}
t "without a name, health covers the running and the configured groups" t_health_groups 1

t_health_roles() {
	cluster g 2
	blank g 3
	blank g 4
	unhealthy 3 3 'BLANK'
	member "$leader" add-witness "$(where 3)"
	member "$leader" add-learner "$(where 4)"
	passes 3 --strict
	passes 4 --strict
	passes "$leader" --strict
	pull 3
	unhealthy 3 3 'NO LEADER' --timeout 600ms
	member "$leader" remove 4
	shows 4 removed yes
	unhealthy 4 4 'REMOVED'
}
t "health of a witness, a learner, and nodes that are no members" t_health_roles 4

t_health_full() {
	local i
	cluster g 3 -s 1M
	fill_up "$leader"
	sleep 5
	for i in 1 2 3; do unhealthy $i $i 'LOG FULL|FULL' --timeout 1s; done
	passes "$leader" --timeout 30s &
	sleep 2
	for i in 1 2 3; do snap $i --empty; done
	wait $!
}
t "a full log fails health only if it lasts the whole timeout" t_health_full

t_health_full_quorum() {
	raft_conf g 3 -s 1M
	raft_up g 2 3
	raft_conf g 3 -s 4M Priority=1
	raft_up g 1
	shows 1 role leader
	refused 3 . propose g 1 -q --timeout 3s < <(commands_of 20000)
	ctl 1 read g
	unhealthy 1 1 'FULL'
}
t "a full quorum fails health on a node that has room" t_health_full_quorum

t_health_no_commit() {
	local i
	cluster g 3
	passes "$leader" --strict
	for i in $(others 3 "$leader"); do echo "drop append $i 0" >"$(hooks "$leader")"; done
	refused 3 UNKNOWN ctl "$leader" propose -g g --timeout 100ms waits
	unhealthy "$leader" "$leader" 'NO COMMIT' --timeout 1s
}
t "a group that answers reads but commits nothing is unhealthy" t_health_no_commit

t_note_returns() {
	local note='in /etc/raft/g.conf on each node, and run raftctl sync'
	on_machine 1 'raftctl create g --log-size 1M --force; raftctl set g RetainEntries=10'
	lines x 200 | propose g 1 -q
	until_true at_least 1 snapshot 1
	! status_has 1 'full one day' || fail "a note despite the limit"
	on_machine 1 'raftctl down g; raftctl up g; raftctl health g --strict; raftctl status g' | grep "$note"
	echo 'RetainEntries = 10' >>"$TMP/node1/etc/g.conf"
	on_machine 1 'raftctl sync g; raftctl down g; raftctl up g'
	! status_has 1 'full one day' || fail "the advice does not last"
	ctl 1 set g RetainEntries=0
	echo state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
	! status_has 1 'full one day' || fail "retention is advised beside a state machine"
}
t "the note on a filling log names the file, and returns when a limit lapses" t_note_returns 1
