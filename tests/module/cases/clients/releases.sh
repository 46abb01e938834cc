# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# releases.sh - what raftctl tells of the replicas while a program's new release is shipped.
# machine: um

# shellcheck source=tests/module/drifting.sh
. "$TOP/tests/module/drifting.sh"
# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

restart() { replica_down "$1"; replica "$@"; }
steady_load() { while echo 1; do nap 0.5; done > >(propose g 1 -q) & }

t_release_wrong() {
	local replicas=() odd
	cluster g 3
	odd=$((leader % 3 + 1))
	replicas_up --digest quick
	seq 5 | propose g 1 -q
	agree state 1 2 3
	ctl 1 propose -g g -q 1
	restart "$odd" --digest quick --start 7
	unhealthy "$odd" "$odd" DRIFTED --programs

	# After a reboot, the node has not heard the other replicas yet.
	replica_down "$odd"
	raft_down g "$odd"
	raft_up g "$odd"
	replica "$odd" --digest quick --start 7
	unhealthy "$odd" "$odd" DRIFTED --programs
}
t "release: a wrong replica never passes health --programs, after a restart or a reboot" t_release_wrong

t_release_slow() {
	local replicas=()
	cluster g 3
	replicas_up --digest quick
	ctl 1 propose -g g -q 1
	agree state 1 2 3
	restart 3 --digest slow
	unhealthy 3 3 'NOT COMPARED' --programs --timeout 4s
	status_has 1 '^  replicas node 1 fit, node 2 fit, node 3 fit$'
	is "$(ctl 3 show g conditions)" none "the conditions of a node that waits"
	restart 3 --digest slow
	passes 3 --programs
	has_compared 3 state
}
t "release: the check waits for a slow digest, and the replica is fit meanwhile" t_release_slow

t_release_sound() {
	local i replicas=()
	cluster g 3
	replica 3 --digest quick
	passes 3 --programs
	for i in 1 2; do replica $i --digest quick; done
	passes 1 --programs
	has_compared 1 state
	steady_load
	for i in 2 3; do
		restart $i --digest quick
		passes $i --programs
		has_compared $i state
	done
	restart 3 --digest quick --version 2
	passes 3 --programs
	restart 3
	passes 3 --programs
	# A further replica on a node must not fail the monitoring there.
	replica 2 --digest failing
	nap 3
	passes 2 --programs --timeout 4s
}
t "release: a sound replica passes alone, under load, with another digest, and with none" t_release_sound

t_release_etcd() {
	local i began
	cluster g 3
	daemons 1 2 3
	while call 1 kv/put '{"key":"key1"}' -m 2 || :; do nap 1; done >/dev/null &
	for i in 1 2 3; do
		passes $i --may-stop
		kill_daemon $i
		mark
		began=$SECONDS
		daemon $i
		until_true page $i readyz -f >/dev/null
		! has_compared $i state || fail "daemon $i was ready only after its comparison"
		passes $i --programs
		has_compared $i state
		echo "daemon $i passed after $((SECONDS - began)) s" >>"$TMP/remarks"
	done
}
t "release: raft-etcd is ready before its comparison, and passes the check after it" t_release_etcd

# lowest_is N: all five nodes show this lowest release.
lowest_is() { local i; for i in 1 2 3 4 5; do [ "$(ctl $i show g lowest_release)" = "$1" ] || return; done; }
release_metric() { ctl "$1" metrics | sed -n 's/^raft_program_release{.*} //p'; }

t_release_shown() {
	local i replicas=()
	create --log-size 2M
	joins 2
	joins 3
	joins 4 --learner
	joins 5 --witness
	for i in 1 2 3; do replica $i --release 4294967295; done
	replica 4 --release 1
	within 10 lowest_is 1
	for i in 1 4 5; do
		status_says $i '^  replicas (node [123] fit \(release 4294967295\), ){3}node 4 fit \(release 1\)$'
	done
	is "$(release_metric 4) $(release_metric 5)" '1 ' "the metrics of the learner and the witness"
	is "$(ctl 2 status g --json | grep -oP '"(lowest_)?release": ?\K\d+' | xargs)" \
		'1 4294967295 4294967295 4294967295 1 0' "the releases in JSON"
	restart 4 --release 2
	within 10 lowest_is 2
	replica_down 4
	is "$(ctl 4 show g lowest_release)$(release_metric 4)" 0 "what the node without a replica shows"
	within 30 lowest_is 0
}
t "release: every node shows the releases, and the lowest counts learners but no witnesses" t_release_shown 5

no_warning() {
	local i
	for i in 1 2 3; do ! status_has $i 'working replica' || fail "$1: $(<"$TMP/page")"; done
}

t_release_all_dead() {
	local i n replicas=()
	cluster g 3
	! status_has 1 replicas || fail "a group without a program shows replicas"
	replicas_up
	agree results 1 2 3
	# The leader hands over meanwhile.
	replica_down "$leader"
	for ((n = 0; n < 20; n++)); do
		! status_has "$leader" 'working replica' || fail "one stopped replica: $(<"$TMP/page")"
		nap 0.05
	done
	status_says "$leader" "^  replicas .*node $leader no report"
	no_warning "one stopped replica"
	for i in $(others 3 "$leader"); do replica_down "$i"; done
	for i in 1 2 3; do status_says $i '^  WARNING +no member has a working replica'; done
	! seq -f %030000g 300 | propose g 1 -q --timeout 3s 2>/dev/null || fail "the log does not fill up"
	nap 10
	for i in 1 2 3; do status_has $i '^  WARNING +no member has a working replica'; done
	replica 2
	until_true status_has 1 'node 2 fit'
	until_true status_has 3 'node 2 fit'
	no_warning "one working replica"
}
t "release: the status warns once no replica works, also with a full log" t_release_all_dead

t_release_script() {
	local i index
	cluster g 3
	index=$(ctl 1 propose -g g 1)
	echo state >"$TMP/state"
	for i in 1 2 3; do
		ctl $i read g >/dev/null
		ctl $i snapshot g --file "$TMP/state" --index "$index" >/dev/null
		status_says $i '^  replicas node 1 no report, '
	done
	no_warning "snapshots from a script"
}
t "release: a group whose snapshots come from a script gets no warning" t_release_script
