# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # cluster sets $leader
# bulk.sh - raftctl propose loads a file that is larger than the log, beside a state machine.
# machine: um

# slow_machine I: starts a state machine that is slower than the log. It appends the first word of
# each command to $TMP/applied.I.
slow_machine() {
	LD_LIBRARY_PATH=$RAFT_TOOLS PYTHONPATH=$TOP/tools/libraftko/python \
		nsenter "--net=/run/netns/n$1" /usr/bin/python3 -B - "$TMP/applied.$1" <<-'PYTHON' &
		import raftko, sys, time
		applied = open(sys.argv[1], "ab", buffering=0)
		class Slow:
		    def apply(self, command):
		        applied.write(command.split()[0] + b"\n")
		        time.sleep(0.002)
		    def save(self, out): out.write(b"state")
		    def load(self, source): source.read()
		raftko.run(Slow(), "slow", "g")
	PYTHON
	machine=$!
	until_true shows_now "$1" state_machine yes
}
long_lines() { seq -f "%g $(printf %04000d 0)" "$1"; }

t_bulk_load() {
	local i at
	cluster g 3 -s 1M
	for i in 1 2 3; do slow_machine $i; done
	long_lines 900 >"$TMP/lines"
	for at in "$leader" $((leader % 3 + 1)); do
		ctl "$at" propose -g g - <"$TMP/lines" >"$TMP/indexes"
		is "$(sort -nu "$TMP/indexes" | wc -l)" 900 "the number of indexes"
		sort -nc "$TMP/indexes"
		until_true grep -qx 900 "$TMP/applied.$at"
		tail -n 900 "$TMP/applied.$at" | diff - <(seq 900)
		for i in 1 2 3; do until_true grep -qx 900 "$TMP/applied.$i"; : >"$TMP/applied.$i"; done
	done
}
t "a file of several times the log's size is applied once and in order" t_bulk_load

t_bulk_dead_machine() {
	cluster g 1 -s 1M
	slow_machine 1
	kill -KILL $machine
	long_lines 600 >"$TMP/lines"
	# One timeout for each of the failing batches would exceed this limit.
	refused 1 'log is full' ns 1 timeout 100 "$RAFT_TOOLS/raftctl" propose -g g --keep-going - <"$TMP/lines"
	is "$(raft_log g 1 | cut -d ' ' -f 1 | xargs)" "$(seq "$(wc -l <"$TMP/out")" | xargs)" "the commands"
}
t "beside a dead state machine, the load fails after one timeout" t_bulk_dead_machine 1

t_bulk_never_fits() {
	cluster g 1 -s 1M
	slow_machine 1
	seq -f %01040000g 1 >"$TMP/lines"
	refused 1 'log is full' ns 1 timeout 20 "$RAFT_TOOLS/raftctl" propose -g g - <"$TMP/lines"
}
t "a line that exceeds even the empty log fails without that timeout" t_bulk_never_fits 1
