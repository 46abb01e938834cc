#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# bench.sh - the judges of tools/bench, fed with rounds that went wrong: guard.py must see each,
# and hold_trace.py a leader that falls silent. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# rounds TODAY RELEASED [LINE...]: two rounds with those words in each load, and more lines.
rounds() {
	local n storage
	: >"$tmp/runs"
	for n in 1 2; do
		echo "{\"round\":$n,\"host_load\":1}" >>"$tmp/runs"
		for storage in mem disk nvme; do
			load "$n" raft.ko "$storage" "$1"
			load "$n" "raft.ko, before" "$storage" "$2"
		done
	done
	[ $# = 2 ] || printf '%s\n' "${@:3}" >>"$tmp/runs"
}
load() {
	[ "$4" = none ] || printf '{"round":%s,"system":"%s","storage":"%s","what":"commit","size":256,"threads":64,"elapsed_ns":1000000000,%s}\n' \
		"$@" >>"$tmp/runs"
}
guard() { tools/bench/guard.py "$tmp/runs"; }

ours='"done":60000,"failed":0,"unknown":0,"busy_ns":2000000000'
theirs='"done":70000,"failed":0,"unknown":0,"busy_ns":2000000000'

rounds "$ours" "$theirs"
accepts "guard: two good rounds" guard
rounds "$ours" "$theirs" '{"round":2,"broken":"the machine under stock ended with 125"}'
rejects "guard: a kernel that complained" 'not ok - each round.* 125' guard
rounds none "$theirs" '{"round":1,"cannot":"raft.ko on mem: no leader"}'
rejects "guard: raft.ko elects no leader" 'not ok - commits.* no leader' guard
rounds '"done":0,"failed":0,"unknown":0,"busy_ns":1' "$theirs"
rejects "guard: raft.ko commits nothing" 'not ok - commits' guard
rounds none none
rejects "guard: a machine that died at once" 'not ok - commits' guard
rounds "${ours/\"failed\":0/\"failed\":540000}" "$theirs"
rejects "guard: nine of ten proposals fail" 'not ok - raft.ko refuses.* 540000 of 600000' guard
rounds "${ours%,*}" "$theirs"
rejects "guard: no processor time of raft.ko" 'not ok - processor time' guard
rounds "${ours/60000/34000}" "$theirs"
rejects "guard: less than half as fast as the released version" 'not ok - commits' guard
rounds "${ours/2000000000/4000000000}" "$theirs"
rejects "guard: more than twice its processor time" 'not ok - processor time' guard
rounds "$ours" none
rejects "guard: the released version was not measured" 'not ok - commits.* no figure of raft.ko, before' guard

# The whole script, with a machine that leaves good figures and a kernel that complains.
guard_whole() {
	rounds "$ours" "$theirs"
	copy tools/bench tools/lab/lib.sh
	stand_in tools/lab/deps.sh ''
	stand_in tools/lab/kernel.sh 'echo KDIR=/'
	stand_in tools/lab/module.sh 'echo /none/raft.ko'
	# shellcheck disable=SC2016
	stand_in tools/lab/vm.sh 'until [ "$1" = -o ]; do shift; done
		grep "\"round\":1,.*system" "$RUNS" >"$2/runs.jsonl"
		exit "$RC"'
	stand_in bin/make ''
	stand_in bin/mkfs.ext4 ''
	PATH=$tmp/tree/bin:$PATH RUNS=$tmp/runs RC=$1 GUARD=1 ROUNDS=1 "$tmp/tree/tools/bench/bench.sh"
}
accepts "guard: a machine that ends well" guard_whole 0
rejects "guard: its kernel complains after good figures" 'not ok - each round.* 125' guard_whole 125

# trace BEGIN END: heartbeats of node 1, one each 20 ms, in a trace of 5 s.
trace() {
	local t n
	mkdir -p "$tmp/hold"
	{
		echo ' sh-1 [000] ..... 100.000000: tracing_mark_write: hold-begin'
		for ((t = $1; t < $2; t += 20)); do
			for n in 2 3; do
				printf ' raft-1 [000] ..... %d.%03d000: raft_msg: group=g node=%d in heartbeat from=1\n' \
					$((100 + t / 1000)) $((t % 1000)) $n
			done
		done
		echo ' sh-1 [000] ..... 105.000000: tracing_mark_write: hold-end'
	} >"$tmp/hold/trace-20-1"
}
# held: what hold_report.py makes of it; the leader's term is the same afterwards.
held() {
	echo '{"system":"raft.ko","storage":"mem","stress":"none","what":"hold","host_load":1,"heartbeat":20,"try":1,"held":true,"leader":1}' \
		>"$tmp/hold/runs.jsonl"
	tools/bench/hold_trace.py "$tmp/hold" >"$tmp/hold/out"
	mv "$tmp/hold/out" "$tmp/hold/runs.jsonl"
	tools/bench/hold_report.py "$tmp/hold" | tee /dev/stderr | grep -q 'raft.ko 20,'
}
trace 0 5000
accepts "hold: a leader that is heard" held
trace 0 1000
rejects "hold: a leader that falls silent until the end" 'raft.ko > 20' held
trace 4000 5000
rejects "hold: a leader that is silent at first" 'raft.ko > 20' held
trace 0 0
rejects "hold: a leader that nobody hears" 'raft.ko > 20' held
rm "$tmp/hold/trace-20-1"
rejects "hold: nothing was traced" 'raft.ko > 20' held

tap_done
