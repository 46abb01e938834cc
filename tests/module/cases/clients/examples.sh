# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# examples.sh - the programs in examples/ do what Documentation/use/state-machine.rst says.
# machine: um

counter() {
	local i lags session
	cluster demo 3 -s 1M SnapshotAt=5
	for i in 1 2 3; do counter_at $i; done
	is "$(total 1 5)" 5 "the total at node 1"
	is "$(total 2 -7)" -2 "the total at node 2"
	is "$(total 3 five)" "not a number, or too large" "the result of a word"
	is "$(total 3 9223372036854775807)" 9223372036854775805 "the largest number"
	is "$(total 1 3)" "not a number, or too large" "the result of an overflow"
	is "$(total 1 -9223372036854775805)" 0 "the total after it"

	session=$(ctl 1 session)
	is "$(ctl 1 propose --result --session "$session" --serial 1 0)" 0 "the total in a session"

	# As the logs fill, the kernel requests a snapshot from the program on each node. The first
	# snapshots can be too close together to keep an entry, so wait for a later one.
	ones 400
	for i in 1 2 3; do until_true has_snapshot $i 100 || fail "node $i has no snapshot: $(cat "$TMP/counter.$i")"; done
	[ "$(raft_get demo 1 first)" -le "$(raft_get demo 1 snapshot)" ] || fail "no entries are kept for members that lag"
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
	is "$(ctl $lags propose --result --session "$session" --serial 1 0)" 0 "the result of a retry, which only a snapshot has"
	i=$(total "$leader" 0)
	[ "$i" -gt 500 ] || fail "the total after $i"
	is "$(total $lags 1)" $((i + 1)) "the total at the node that lagged"
	kill "${counters[@]}"
}

t_total_c() { program=("$RAFT_TOOLS/example-total"); counter; }
t "examples/total.c: results, retries, restart, snapshots" t_total_c

t_total_py() { use_python_package; program=("$TOP/examples/total.py"); counter; }
t "examples/total.py: the same" t_total_py

t_total_ioctl() {
	program=(unshare -m sh -ec 'for dir in /tmp /var/tmp; do mount -o bind,ro $dir $dir; done; exec "$0" demo'
		"$RAFT_TOOLS/example-total_ioctl")
	counter
}
t "examples/total_ioctl.c: the same, without a writable temporary directory" t_total_ioctl

t_total_refused() {
	local example
	cluster demo 1 RetainEntries=10
	ones 200
	until_true has_snapshot 1 0 || fail "the kernel takes no snapshot"
	for example in total{,_ioctl}; do refused 1 RetainEntries ns 1 "$RAFT_TOOLS/example-$example"; done
	ctl 1 set -g demo RetainEntries=0
	for example in total{,_ioctl}; do refused 1 "is empty" ns 1 "$RAFT_TOOLS/example-$example"; done
}
t "the examples never continue from the kernel's empty snapshot" t_total_refused 1

client_at() { ns "$1" timeout 60 "$RAFT_TOOLS/example-client" "${@:2}"; }
client_without_room() { client_at 1 demo >/dev/full; }

# The tour has the faults, and the outcome "unknown".
t_client_example() {
	raft_conf demo 3
	echo 'Witness = yes' >>"$RAFT_DIR/demo.conf"
	raft_up demo 1 2 3
	program=("$RAFT_TOOLS/example-total")
	counter_at 1
	is "$(printf '5\n\n1\0x\n2' | client_at 1 demo)" "applied: 5
not applied: Message too long
applied: not a number, or too large
applied: 7" "the answers"
	refused 2 usage client_at 1
	is "$(client_at 1 "$(printf %099d 0)" <<<1)" "not applied: Invalid argument" "the answer for an invalid name"
	is "$(client_at 3 demo <<<1)" "not applied: Operation not supported" "the answer on a witness"
	refused 124 'no such group runs here' client_at 1 other <<<1
	refused 1 'stdin: Is a directory' client_at 1 demo <"$TMP"
	refused 1 'stdout: No space' client_without_room <<<$'1\n1'
	is "$(total 1 0)" 8 "the total, as no command follows a lost answer"
	kill "${counters[@]}"
}
t "examples/client.c: results and bad input" t_client_example

has_lines() { [ "$(wc -l <"$1")" = "$2" ]; }

t_tickets() {
	local i last=0
	cluster demo 2 -s 1M SnapshotAt=5
	# The second run on node 1 resumes from the first run's state file. The run on node 2 has no
	# state file, and must catch up.
	for i in 1 1 2; do
		: >"$TMP/drawn"
		nsenter --net=/run/netns/n$i "$RAFT_TOOLS/example-tickets" "$TMP/state.$i" < <(seq 400) >"$TMP/drawn" &
		until_true has_lines "$TMP/drawn" 400 || fail "the tickets: $(tail -1 "$TMP/drawn")"
		seq $((last + 1)) $((last + 400)) | diff - "$TMP/drawn"
		last=$((last + 400))
		refused 1 'another replica holds' ns $i "$RAFT_TOOLS/example-tickets" "$TMP/state.$i"
		until_true has_snapshot $i 0 || fail "node $i has no snapshot"
		kill $!
		wait $! || :
	done
}
t "examples/tickets.c: an event loop, and a state on disk" t_tickets 2

kv() { echo "${*:2}" | socat -t 60 - "UNIX-CONNECT:$TMP/kv.$1"; }

t_kv() {
	local i session
	use_python_package
	cluster demo 3
	for i in 1 2; do
		ns $i "$TOP/examples/kv.py" "$TMP/kv.$i" &
		until_true test -S "$TMP/kv.$i" || fail "server $i does not start"
	done
	session=$(kv 1 session)
	is "$(kv 1 put "${session#ok }" 1 colour dark red)" "ok " "the first put"
	is "$(kv 2 get colour)" "ok dark red" "a read at another node"
	for i in 1 2; do is "$(kv $i put "${session#ok }" 2 colour blue)" "ok dark red" "the same put at node $i"; done
	[[ $(kv 1 put x) = error* ]] || fail "a malformed request gets no error"
	pull 2
	[[ $(kv 2 get colour) = error* ]] || fail "a node that is cut off answers a read"
}
t "examples/kv.py: sessions and linearizable reads" t_kv

# account_as VERSION: replaces the running account.py with that version.
account_as() {
	account_ends
	program=(python3 "$TMP/account$1.py" demo)
	counter_at 1
}
account_ends() { [ -z "${counters[1]:-}" ] || { kill "${counters[1]}"; wait "${counters[1]}" || counters=(); }; }
# rollback_is_refused INDEX: checks that version 1 exits at INDEX, then restarts version 2.
rollback_is_refused() {
	account_ends
	refused 1 "at index $1: .*needs version 2 of this program" ns 1 python3 "$TMP/account1.py" demo
	account_as 2
}

t_account() {
	local index
	use_python_package
	cp "$TOP/examples/account.py" "$TMP/account2.py"
	sed 's/VERSION = 2/VERSION = 1/; /elif verb == b"withdraw"/,+1d' "$TMP/account2.py" >"$TMP/account1.py"
	cluster demo 1 -s 1M
	account_as 1
	is "$(total 1 'deposit 100')" 100 "the balance in version 1"
	account_as 2
	is "$(total 1 'withdraw 1')" "invalid in version 1" "a new command that comes too early"
	account_as 1
	is "$(total 1 'deposit 5')" 105 "the balance after an early rollback"
	account_as 2
	is "$(total 1 'needs version 22')" "invalid in version 1" "a typo"
	is "$(total 1 'needs version 2')" "version 2" "the upgrade"
	index=$(raft_get demo 1 applied)
	is "$(total 1 'needs version 1')" "version 2" "an attempt to undo it"
	is "$(total 1 'withdraw 30')" 75 "the new command"
	rollback_is_refused "$index"
	is "$(total 1 'deposit 0')" 75 "the balance after the second upgrade"
	index=$(head -c 600K /dev/zero | ctl 1 propose -g demo --stdin)
	until_true has_snapshot 1 $((index - 1)) || fail "no snapshot"
	# Restart the node, so that the program has to load the snapshot instead of replaying the
	# log.
	account_ends
	raft_down demo 1
	raft_up demo 1
	rollback_is_refused "$(raft_get demo 1 snapshot)"
	is "$(total 1 'withdraw 5')" 70 "the balance from the snapshot"
}
t "examples/account.py: upgrade, rollback and upgrade lose no command" t_account 1
