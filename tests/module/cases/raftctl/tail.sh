# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # cluster sets $leader
# tail.sh - raftctl tail neither skips commands nor takes old ones for new ones, and then succeeds.
# machine: um

# follows FILE OPTION...: starts a tail on node 1, as the process $reader.
follows() {
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" tail g "${@:2}" >"$TMP/$1" 2>"$TMP/$1.err" &
	reader=$!
}
# succeeds_silently WORDS COMMAND...: COMMAND prints these words, and no warning.
succeeds_silently() { "${@:2}" >"$TMP/out" 2>&1; is "$(xargs <"$TMP/out")" "$1" "the output"; }
compacted() { lines job 50 | propose g 1 -q --batch 10; ctl 1 snapshot g --empty >"$TMP/base"; ctl 1 propose -g g -q later; }

t_tail_from_gap() {
	local at
	cluster g 1
	at=$(ctl 1 propose -g g first)
	compacted
	refused 1 "may have dropped unread commands.* --from $(($(<"$TMP/base") + 1))\$" ctl 1 tail g --from $((at + 1)) --no-follow
	is "$(output cat "$TMP/out")" "" "the output"
	is "$(ctl 1 tail g --from $(($(<"$TMP/base") + 1)) --no-follow)" later "the output after the advice"
	is "$(ctl 1 tail g --no-follow; ctl 1 tail g --last 5 --no-follow)" $'later\nlater' "the output without --from"
	ctl 1 tail g --from $((at + 1)) --no-follow --json >"$TMP/out"
	grep -q '"snapshot":true' "$TMP/out"
	refused 1 'would skip future commands' ctl 1 tail g --from 1000 --no-follow
	ctl 1 tail g --from $(($(raft_get g 1 applied) + 1)) --no-follow
}
t "tail --from fails at a gap, and beyond the end of the log" t_tail_from_gap 1

t_tail_json_killed() {
	cluster g 1
	lines job 2000 | propose g 1 -q --batch 50
	{ ns 1 timeout 2 "$RAFT_TOOLS/raftctl" tail g --json || :; } | { sleep 4; cat; } >"$TMP/out"
	(($(wc -l <"$TMP/out") > 100 && $(wc -l <"$TMP/out") < 2000)) || fail "the pipe was not full"
	is "$(tail -c 2 "$TMP/out")" '}' "the end of the output"
}
t "tail --json leaves whole lines if it is killed while its reader lags" t_tail_json_killed 1

t_tail_overtaken() {
	local empty code=0
	cluster g 1
	ctl 1 read g
	follows empty
	empty=$reader
	sleep 1
	kill -STOP $empty
	ctl 1 propose -g g -q first
	follows slow
	until_true grep -q first "$TMP/slow"
	kill -STOP $reader
	compacted
	kill -CONT $reader $empty
	wait $reader || code=$?
	is "$code $(<"$TMP/slow")" "1 first" "the status and the output"
	! wait $empty || fail "a tail that began on an empty log has succeeded"
	grep -q 'may have dropped' "$TMP/empty.err"
	# This reader has seen only a snapshot.
	ctl 1 snapshot g --empty
	follows late
	until_true grep -q 'going on after it' "$TMP/late.err"
	kill -STOP $reader
	compacted
	kill -CONT $reader
	! wait $reader || fail "a tail that began at a snapshot has succeeded"
}
t "a tail that compaction has overtaken fails" t_tail_overtaken 1

t_tail_terminal() {
	cluster g 1
	ctl 1 propose -g g -q first
	compacted
	ns 1 script -qec "$RAFT_TOOLS/raftctl tail g --from 2 --count 1" /dev/null >"$TMP/out"
	grep -q 'going on after it' "$TMP/out"
	grep -q later "$TMP/out"
}
t "on a terminal, tail follows the log across a gap" t_tail_terminal 1

t_tail_keeps_up() {
	cluster g 3
	ctl 1 propose -g g -q first
	follows out --count 2
	until_true grep -q first "$TMP/out"
	ctl "$leader" transfer g "$(others 3 "$leader" | cut -c1)"
	ctl 1 read g
	# The reader must pass the new term's no-op, and may not get the CPU until simulated time advances.
	sleep 0.1
	ctl 1 snapshot g --empty
	ctl 1 propose -g g -q second
	wait $reader || fail "tail has exited with $?: $(<"$TMP/out.err")"
	is "$(xargs <"$TMP/out")" "first second" "the output"
}
t "a tail that keeps up survives an election and a compaction" t_tail_keeps_up

t_tail_new_only() {
	cluster g 3
	raft_down g 1
	raft_wait_leader g 2 3
	lines old 50 | propose g 2 -q
	pull 1
	raft_up g 1
	ctl 1 tail g --last 0 --no-follow
	follows out --last 0 --count 1
	until_true grep -q 'waiting for a quorum' "$TMP/out.err"
	mend 1
	ctl 1 read g
	sleep 3
	ctl 2 propose -g g -q new
	wait $reader
	is "$(<"$TMP/out")" new "the output"
}
t "tail --last 0 on a node that has just started prints only new commands" t_tail_new_only

t_tail_current() {
	cluster g 3
	ctl 1 propose -g g -q price=1
	raft_level g 1 2 3
	raft_down g 3
	ctl 1 propose -g g -q price=2
	raft_up g 3
	is "$(ctl 3 tail g --last 1 --no-follow)" price=2 "the last command after a start"
	pull 3
	raft_wait_leader g 1 2
	ctl 1 propose -g g -q price=3
	refused 5 'later commands may be missing; --local' ctl 3 tail g --no-follow
	is "$(xargs <"$TMP/out")" 'price=1 price=2' "the output without a quorum"
	refused 5 'may be missing' ctl 3 tail g --no-follow --count 3
	refused 5 'may be missing' ctl 3 tail g --no-follow --last 1 --count 1
	succeeds_silently 'price=1 price=2' ctl 3 tail g --no-follow --count 2
	succeeds_silently 'price=1 price=2' ctl 3 tail g --no-follow --local
	mend 3
	ctl 1 member remove g 3
	shows 3 removed yes
	refused 1 'not a member' ctl 3 tail g --no-follow
	succeeds_silently price=1 ctl 3 tail g --no-follow --local --count 1
}
t "tail --no-follow prints every acknowledged command or fails, except with --local" t_tail_current

t_tail_slow_election() {
	local reader
	RAFT_ET=5s cluster g 4
	ctl "$leader" propose -g g -q a
	reader=$((leader % 4 + 1))
	ctl "$leader" member demote g $reader
	raft_level g 1 2 3 4
	ctl "$leader" down g --no-transfer
	chmod 644 /dev/raft
	cp "$RAFT_TOOLS/raftctl" "$TMP"
	succeeds_silently a ns $reader setpriv --reuid 4321 --regid 9 --clear-groups "$TMP/raftctl" tail g --no-follow
}
t "it outlasts a slow election, also on a learner, and for a user who may only read" t_tail_slow_election 4

t_tail_new_in_election() {
	local i round at writer
	cluster g 3
	for i in 1 2 3; do tc -n n$i qdisc replace dev eth0 root netem delay 500us; done
	for round in 1 2 3 4 5 6; do
		leader=$(raft_wait_leader g 1 2 3)
		ctl "$leader" propose -g g -q old
		at=$((leader % 3 + 1)) writer=$(((leader + round % 2) % 3 + 1))
		ctl "$leader" down g --no-transfer
		ctl $at tail g --last 0 --count 1 >"$TMP/out" &
		reader=$!
		sleep 0.3
		ctl $writer propose -g g -q "job-$round"
		sleep 2
		ctl $writer propose -g g -q later
		wait $reader
		is "$(<"$TMP/out")" "job-$round" "the first command"
		raft_up g "$leader"
		sleep 3
	done
}
t "tail --last 0 prints a command that was proposed during an election" t_tail_new_in_election

# The reader is paused between two attempts at its barrier, so the command is sure to overtake it.
t_tail_new_overtakes() {
	local faults
	cluster g 3
	faults=$(hooks 1)
	ctl "$leader" transfer g 3
	ctl 3 propose -g g -q old
	same_logs g 1 2 3
	# Node 1 can only vote for node 2, and its barrier gets no answer.
	printf 'drop %s 0 0\n' prevote read_index >"$faults"
	pull 2
	ctl 3 down g --no-transfer
	follows out --last 0 --count 1
	sleep 2
	mend 2
	ctl 2 propose -g g -q first
	echo undrop >"$faults"
	sleep 2
	ctl 2 propose -g g -q later
	wait $reader
	is "$(<"$TMP/out")" first "the first command"
}
t "... also if that command is committed before the reader's barrier" t_tail_new_overtakes

# new_only_after PAUSE: node 1 is cut off while the others commit, and for PAUSE after tail's start.
new_only_after() {
	pull 1
	raft_wait_leader g 2 3
	ctl 2 propose -g g -q old
	follows out --last 0 --count 1
	sleep "$1"
	mend 1
	sleep 5
	ctl 2 propose -g g -q new
	wait $reader
	is "$(<"$TMP/out")" new "the output"
	grep -q 'waiting for a quorum' "$TMP/out.err" || fail "it did not say that it waits"
}

t_tail_new_after_cut() {
	cluster g 3 PreVote=no
	until_true ctl 1 transfer g 2
	new_only_after 0.3
	# Without PreVote, node 1 votes for itself in terms that the others have used too.
	for _ in 1 2 3; do
		until_true ctl 1 transfer g 1
		new_only_after 2.5
	done
}
t "after a cut, tail --last 0 has said that it waits, and prints nothing old" t_tail_new_after_cut

t_tail_new_log() {
	cluster g 1
	lines old 50 | propose g 1 -q
	sed -i '/^\[Peer\]/,$d' "$RAFT_DIR/g.conf"
	echo 'Listen = 10.77.0.2:7000' >>"$RAFT_DIR/g.conf"
	raft_up g 2
	ctl 2 tail g --last 0 --count 1 >"$TMP/out" &
	reader=$!
	sleep 3
	ctl 1 member add g 2=10.77.0.2:7000
	sleep 3
	ctl 1 propose -g g -q new
	wait $reader || fail "tail has exited with $?"
	is "$(<"$TMP/out")" new "the output"
}
t "tail --last 0 waits while a node with a new log does not know that it is a member" t_tail_new_log 2

# behind_slow_link: node 1 is down while the others commit 2 MB, and will need 8 s to fetch them.
behind_slow_link() {
	cluster g 3 -s 16M
	until_true ctl 1 transfer g 2
	raft_down g 1
	seq -f %020000g 100 | ctl 2 propose -g g -q -
	tc -n labbr qdisc add dev v1 root netem rate 2mbit limit 200
}
# compacts_others BYTES: nodes 2 and 3 replace their logs by a snapshot of that size.
compacts_others() {
	local i
	head -c "$1" /dev/zero >"$TMP/state"
	for i in 2 3; do ctl $i snapshot g --file "$TMP/state" --index "$(ctl $i read g)" --keep 0 >/dev/null; done
}

t_tail_new_catching_up() {
	behind_slow_link
	raft_up g 1
	follows out --last 0
	sleep 2
	for job in a b c; do ctl 2 propose -g g -q $job; sleep 1; done
	(($(raft_get g 1 applied) < 100)) || fail "node 1 has caught up too early"
	until_true grep -qx c "$TMP/out"
	is "$(xargs <"$TMP/out")" "a b c" "the output"
}
t "tail --last 0 skips no new command on a node that is catching up" t_tail_new_catching_up

# The core merges the barriers that wait, once there are more than eight.
t_tail_new_beside_barriers() {
	local barriers=()
	behind_slow_link
	tc -n labbr qdisc change dev v1 root netem rate 1mbit limit 200
	raft_up g 1
	barriers() { local n; for ((n = 0; n < $1; n++)); do ctl 1 read g --timeout 1m >>"$TMP/indexes" & barriers+=($!); sleep 0.3; done; }
	barriers 14
	follows out --last 0
	sleep 2
	for job in a b c; do ctl 2 propose -g g -q $job; barriers 2; done
	(($(raft_get g 1 applied) < 100)) || fail "node 1 has caught up too early"
	ctl 2 propose -g g -q d
	until_true grep -qx d "$TMP/out"
	is "$(xargs <"$TMP/out")" "a b c d" "the output"
	all_succeed "${barriers[@]}"
	(($(sort -n "$TMP/indexes" | head -n 1) > 100)) || fail "a barrier has missed an acknowledged command"
}
t "... also beside the barriers of other programs" t_tail_new_beside_barriers

t_tail_new_after_snapshot() {
	behind_slow_link
	compacts_others 2M
	raft_up g 1
	follows out --last 0 --count 1
	sleep 2
	ctl 2 propose -g g -q new
	is "$(raft_get g 1 snapshot)" 0 "the snapshot of node 1 so far"
	wait $reader || fail "tail has exited with $?: $(<"$TMP/out.err")"
	is "$(<"$TMP/out")" new "the output"
}
t "... nor does it fail at a snapshot that has only older commands" t_tail_new_after_snapshot

t_tail_new_in_snapshot() {
	behind_slow_link
	raft_up g 1
	follows out --last 0 --count 1
	sleep 2
	ctl 2 propose -g g -q covered
	compacts_others 1K
	ctl 2 propose -g g -q later
	! wait $reader || fail "tail has skipped a command, and succeeded"
	grep 'may have dropped unread commands' "$TMP/out.err"
}
t "... but it reports the gap if a snapshot covers new commands" t_tail_new_in_snapshot
