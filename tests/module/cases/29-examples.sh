# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# 29-examples.sh - the programs in examples/ do what Documentation/use/state-machine.rst says.

counter() {
	local i lags
	cluster demo 3 -s 1M SnapshotAt=5
	for i in 1 2 3; do counter_at $i; done
	is "$(total 1 5)" 5 "the total at node 1"
	is "$(total 2 -7)" -2 "the total at node 2"
	is "$(total 3 five)" "not a number, or too large" "the result of a word"
	is "$(total 3 9223372036854775807)" 9223372036854775805 "the largest number"
	is "$(total 1 3)" "not a number, or too large" "the result of an overflow"
	is "$(total 1 -9223372036854775805)" 0 "the total after it"

	# The log asks for snapshots, and each node gives its own.
	ones 400
	for i in 1 2 3; do until_true has_snapshot $i 0 || fail "node $i has no snapshot: $(cat "$TMP/counter.$i")"; done
	is "$(total 2 1)" 401 "the total after a snapshot"

	# A restarted program has the same state.
	kill "${counters[1]}"
	wait "${counters[1]}" || :
	total 2 1 >/dev/null
	counter_at 1
	is "$(total 1 1)" 403 "the total of a program that was restarted"

	# A node that lags gets the leader's snapshot.
	lags=$((leader % 3 + 1))
	raft_down demo $lags
	wait "${counters[lags]}" && fail "the program at node $lags does not tell that the group stopped"
	# shellcheck disable=SC2046
	leader=$(raft_wait_leader demo $(others 3 $lags))
	i=$(raft_get demo "$leader" applied)
	until has_snapshot "$leader" "$i"; do ones 100; done
	raft_up demo $lags
	counter_at $lags
	i=$(total "$leader" 0)
	[ "$i" -gt 500 ] || fail "the total after $i"
	is "$(total $lags 1)" $((i + 1)) "the total at the node that lagged"
	kill "${counters[@]}"
}

t_total_c() { program=("$RAFT_TOOLS/example-total") file=''; counter; }
t "examples/total.c: results, restart, snapshots" t_total_c

t_total_py() { program=("$TOP/examples/total.py") file=1; counter; }
t "examples/total.py: the same with a file for its state" t_total_py
