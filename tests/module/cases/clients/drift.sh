# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster, and $took by within
# drift.sh - libraftko reports replicas that differ, reports no others, and stops none.
# machine: um

# shellcheck source=tests/module/drifting.sh
. "$TOP/tests/module/drifting.sh"

# Fewer heartbeats make the minutes between two checks cheaper to simulate.
# shellcheck disable=SC2034 # read by raft_conf
RAFT_ET=3s

metric() { ctl "$1" metrics | sed -n "s/^raft_replica_$2{.*} //p"; }
leader_is_not() { [[ $(raft_get g "$1" leader) != @(0|"$1") ]]; }

# The leader runs total.c, which has no warn callback. The others have reworded its error.
t_drift_results() {
	local i replicas=() index first last term
	cluster g 3
	nsenter "--net=/run/netns/n$leader" "$RAFT_TOOLS/example-total" g &
	replicas[leader]=$!
	for i in $(others 3 "$leader"); do replica "$i" --invalid reworded; done
	seq 40 | propose g 1 -q
	agree results 1 2 3
	is "$(output metric 1 state_compared_seconds)" "" "the age of a comparison of states, without a digest"
	scrape "$leader"
	term=$(raft_get g 1 term)
	index=$(ctl 1 propose -g g five)
	within 5 verdict_is "$leader" disagrees
	echo "one wrong result was reported after $took s" >>"$TMP/remarks"

	first=$(metric "$leader" drift_first_index) last=$(metric "$leader" drift_last_index)
	is "$first $last" "$index $index" "the range of indexes"
	status_says "$leader" "^  DISAGREES +node $leader: a command from index $first to $last gave another result"
	top_says "$leader" "$leader" 'DISAGREES'
	klog_gets "g: node $leader: a command from index $first to $last gave another result than on node"
	for i in $(others 3 "$leader"); do
		within 5 grep -q "index $first to $last gave another result on node $leader" "$TMP/said$i"
	done
	nap 10
	mark
	minutes=40 alert_fires "$leader" RaftReplicaDisagrees
	passes "$leader" --programs
	passes "$leader" --may-stop
	is "$(raft_get g 1 term)" "$term" "the term"
	# shellcheck disable=SC2046
	agree results $(others 3 "$leader")

	replica_down "$leader"
	replica "$leader" --invalid reworded
	agree results 1 2 3
	alert_ends "$leader" RaftReplicaDisagrees
}
t "drift: a reworded result is reported with its index, fails no check and moves no leader" t_drift_results

t_drift_under_load() {
	local i replicas=() index
	cluster g 3
	for i in 1 2 3; do replica $i --invalid "job$i"; done
	while printf '%s\n' {1..30}; do nap 0.2; done | ctl 1 propose -g g -q - &
	agree results 1 2 3
	index=$(ctl 2 propose -g g take)
	for i in 1 2 3; do
		within 5 verdict_is $i disagrees
		(($(ctl $i show g drift_first) <= index && index <= $(ctl $i show g drift_last))) ||
			fail "the range of node $i lacks index $index: $(cat "$TMP/said$i")"
	done
}
t "drift: one command among many that gives three results is reported on all nodes" t_drift_under_load

t_drift_leader_in_result() {
	local replicas=() term
	cluster g 3
	replicas_up --digest quick --says-leader
	agree state 1 2 3
	term=$(raft_get g 1 term)
	mark
	for _ in 1 2 3; do ctl 1 propose -g g -q 1; nap 6; done
	compared state 1 2 3
	is "$(drift_verdict "$leader") $(raft_get g 1 term)" "disagrees $term" "the leader's verdict, and the term"
}
t "drift: with equal states, results that name the leader do not move it" t_drift_leader_in_result

t_drift_state() {
	local replicas=() odd
	cluster g 3
	odd=$leader
	replicas_up --digest quick
	seq 5 | propose g 1 -q
	agree state 1 2 3
	scrape "$odd"
	kill -USR1 "${replicas[odd]}"
	within 70 verdict_is "$odd" drifted
	status_says "$odd" "^  DRIFTED +node $odd: at index [0-9]+, its replica has another state than node"
	top_says "$odd" "$odd" 'DRIFTED'
	klog_gets "g: node $odd: at index [0-9]+, its replica has another state than node"
	is "$(lab_in "$odd" cat /sys/class/raft/g/faults)" replica_drifted "the faults in sysfs"
	alert_fires "$odd" RaftReplicaDrifted
	within 10 leader_is_not "$odd"
	unhealthy "$odd" "$odd" DRIFTED --strict
	passes "$odd"
	mark
	# shellcheck disable=SC2046
	agree results $(others 3 "$odd")
	is "$(ctl "$odd" propose -g g --result 1)" 16 "the result from the drifted replica, which still runs"

	replica_down "$odd"
	replica "$odd" --digest quick
	agree state 1 2 3
	alert_ends "$odd" RaftReplicaDrifted
	passes "$odd" --programs
}
t "drift: a replica with another digest is reported and gives up the lead, but keeps running" t_drift_state

notes_up() {
	nsenter "--net=/run/netns/n$1" "$TOP/examples/notes.py" "$TMP/db$1" 8080 g 2>>"$TMP/said$1" &
	replicas[$1]=$!
	mark
}
notes_of() { ns "$1" curl -s '127.0.0.1:8080/list?after=0'; }

t_drift_notes() {
	local i replicas=()
	use_python_package
	cluster g 3
	for i in 1 2 3; do notes_up $i; done
	printf 'key\0/add?text=pay+100\n' | ctl 1 propose -g g -q -
	agree state 1 2 3
	/usr/bin/python3 - <<-END
		import sqlite3
		sqlite3.connect("$TMP/db3/notes.db").executescript("UPDATE notes SET text = 'pay 900'")
	END
	within 70 verdict_is 3 drifted
	mark
	agree results 1 2
	is "$(notes_of 3)" '[[1, "pay 900"]]' "the notes of node 3, which still serves"

	# The runbook's steps for a program with files of its own. A restart is not enough.
	replica_down 3
	notes_up 3
	within 30 verdict_is 3 drifted
	replica_down 3
	raft_down g 3
	mkdir "$TMP/aside"
	mv "$TMP/db3" "$RAFT_DIR"/g.3*.snap.[01] "$TMP/aside"
	raft_up g 3
	notes_up 3
	agree state 3
	is "$(notes_of 3)" '[[1, "pay 100"]]' "the notes after the repair"
}
t "drift: notes.py reports a row that was edited by hand, until its state is replaced" t_drift_notes

t_drift_no_majority() {
	local i replicas=() term
	cluster g 3
	for i in 1 2 3; do replica $i --digest quick --start $i; done
	for i in 1 2 3; do within 20 verdict_is $i drifted; done
	term=$(raft_get g 1 term)
	nap 15
	is "$(raft_get g 1 term)" "$term" "the term"
	is "$(ctl 3 propose -g g --result 10)" 13 "a result"
}
t "drift: if all replicas differ, all are reported, and the leader stays" t_drift_no_majority

t_drift_second_replica() {
	local replicas=()
	cluster g 3
	replicas_up --digest quick --every 4
	agree state 1 2 3
	replica 3 --digest quick
	nap 10
	agree results 1 2 3
	kill -USR1 "${replicas[3]}"
	within 70 verdict_is 3 drifted
	replica_down 3
	within 5 verdict_is 3 ''
	replica 3 --start 900
	within 10 verdict_is 3 disagrees
	agree results 1 2
}
t "drift: a second replica on a node is compared too" t_drift_second_replica

is_not_comparable() { [ "$(metric "$1" comparable)" = 0 ]; }
# is_older I results|state SECONDS: the metric has at least this age.
is_older() { (($(metric "$1" "$2_compared_seconds" | cut -d. -f1) >= $3)) || fail "the $2 of node $1 was compared"; }

t_drift_not_compared() {
	local i replicas=()
	cluster g 3
	replicas_up --digest quick
	agree state 1 2 3
	scrape 3
	for i in 1 2; do replica_down $i; done
	within 30 is_not_comparable 3
	is_older 3 results 10

	# With a new version of the digest, only the results are compared.
	kill -USR1 "${replicas[3]}"
	# A replica takes no second digest at the same index.
	ctl 1 propose -g g -q 1
	for i in 1 2; do replica $i --digest quick --version 2; done
	agree state 1 2
	nap 15
	agree results 1 2 3
	is_older 3 state 30

	replica_down 3
	raft_down g 3
	raft_up g 3
	replica 3 --digest failing --version 2
	within 20 grep -q "the digest has failed" "$TMP/said3"
	agree results 1 2 3
	is "$(ctl 3 show g state_compared_ns)" never "the age with a failing digest"
	minutes=70 alert_fires 3 RaftReplicaNotCompared
	unhealthy 3 3 'NOT COMPARED' --programs
	replica_down 3
	replica 3 --digest quick --version 2
	agree state 3
	alert_ends 3 RaftReplicaNotCompared
}
t "drift: a comparison that does not happen shows in its age, and raises an alert" t_drift_not_compared

t_drift_alone() {
	local replicas=()
	cluster g 1
	scrape 1
	replica 1 --digest failing
	sleep 20
	is "$(ctl 1 propose -g g --result 1) $(drift_verdict 1)$(cat "$TMP/said1")" "1 " "the result, and any complaint"
	minutes=70 alert_quiet 1 RaftReplicaNotCompared
}
t "drift: a group of one node takes no digest, and raises no alarm" t_drift_alone 1

t_drift_rates() {
	local pause replicas=() writer
	cluster g 3
	replicas_up --digest quick
	for pause in 0.1 2.2 3.8 9; do
		while echo 1; do nap $pause; done > >(propose g 1 -q) &
		writer=$!
		# The new replica asks for a check.
		replica_down 3
		replica 3 --digest quick
		agree state 1 2 3
		kill $writer
	done
}
t "drift: the digests meet under a steady load, and under a trickle" t_drift_rates

t_drift_slow_digest() {
	local replicas=()
	cluster g 3
	replica 1 --digest quick --every 2
	replica 2 --digest quick
	replica 3 --digest slow
	agree state 1 2 3
}
t "drift: the others wait for a digest that takes longer in the background" t_drift_slow_digest

t_drift_members() {
	local i replicas=() session
	create --log-size 8M
	ctl 1 set g ElectionTimeout=3s Heartbeat=300ms
	joins 2
	joins 3
	joins 4 --learner
	for i in 1 2 3 4; do replica $i --digest quick --every 9; done
	session=$(ctl 1 session g)
	for i in 1 2 3; do ctl $i propose -g g -q --session "$session" --serial 1 9; done
	ctl 1 propose -g g -q long 1100000
	agree state 1 2 3 4

	replica_down 3
	on 3 leave g
	joins 3
	replica 3 --digest quick
	kill -STOP "${replicas[2]}"
	nap 70
	kill -CONT "${replicas[2]}"
	mark
	agree results 1 2 3 4
	agree state 1 2 3 4
	is "$(output cat "$TMP"/said?)" "" "the warnings"

	kill -USR1 "${replicas[4]}"
	within 80 verdict_is 4 drifted
	mark
	agree results 1 2 3
}
t "drift: no alarm for a learner, a new member, a long lag, retries or long results" t_drift_members 4
