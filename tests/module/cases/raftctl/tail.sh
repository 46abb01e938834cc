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
	ctl 1 snapshot g --empty
	ctl 1 propose -g g -q second
	wait $reader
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
