# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# unwind.sh - each allocation of a call fails in turn, and the call must undo what it has done so
# far. A leftover makes a later try or the unload fail. um-debug also finds leaks and double frees.
# machine: um

# shellcheck source=tests/module/allocations.sh
. "$TOP/tests/module/allocations.sh"

# Restricts /proc/self/fail-nth to allocations below the module, wherever it is loaded next.
count_allocations() {
	local kind text
	faults_ready
	trap faults_end EXIT
	text=$(</sys/module/raft/sections/.text)
	for kind in failslab fail_page_alloc; do
		faults $kind ignore-gfp-wait=N stacktrace-depth=16 probability=0 \
			require-start=$((text - (256 << 20))) require-end=$((text + (256 << 20)))
	done
}

# each_failure UNDO COMMAND...: runs COMMAND on node 1 with its first allocation failing, then its
# second, and so on, until it succeeds undisturbed. UNDO runs after each success.
each_failure() {
	local n before status refusals=0
	for ((n = 1; ; n++)); do
		before=$(<"$FAULTS_DIR/failslab/times")$(<"$FAULTS_DIR/fail_page_alloc/times") status=0
		(echo $n >/proc/self/fail-nth; exec nsenter --net=/run/netns/n1 "${@:2}") >"$TMP/out" 2>&1 || status=$?
		if [ $status = 0 ]; then "$1"; else refusals=$((refusals + 1)); fi
		[ "$before" != "$(<"$FAULTS_DIR/failslab/times")$(<"$FAULTS_DIR/fail_page_alloc/times")" ] || break
		# The kernel reports ENFILE if it cannot allocate a socket.
		[ $status = 0 ] || grep -qiE 'memory|buffer space|open files in system' "$TMP/out" ||
			fail "allocation $n: $(<"$TMP/out")"
	done
	[ $status = 0 ] || fail "${*:2} fails without a fault: $(<"$TMP/out")"
	[ $refusals != 0 ] || fail "no fault has made ${*:2} fail"
	echo "${2##*/} ${3##*/}: $((n - 1)) allocations, $refusals refusals" >>"$TMP/remarks"
}

unload_module() { rmmod raft; }
t_unwind_load() {
	count_allocations
	raft_unload
	each_failure unload_module insmod "$RAFT_KO"
	raft_load
	cluster g 1
}
t "each allocation of the module's initialization fails" t_unwind_load 1

stop_node() { raft_down g 1; }
t_unwind_start() {
	(umask 077; "$RAFT_TOOLS/raftctl" genkey >"$TMP/key")
	cluster g 1 -s 1M "Keys=$TMP/key"
	echo state >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g first)"
	ctl 1 propose -g g second
	stop_node
	count_allocations
	each_failure stop_node "$RAFT_TOOLS/raftctl" up "$RAFT_DIR/g.conf" --node 1
	raft_up g 1
	ctl 1 propose -g g third
	is "$(snap 1 --save -) $(raft_log g 1 | tail -n 2 | xargs)" "state second third" "the data"
}
t "each allocation of a node's start fails, and its data survives" t_unwind_start 1

t_unwind_calls() {
	local raftctl=$RAFT_TOOLS/raftctl
	cluster g 1
	echo state >"$TMP/state"
	snap 1 --file "$TMP/state" --index "$(ctl 1 propose -g g first)"
	count_allocations
	each_failure : "$raftctl" snapshot g --save -
	each_failure : "$raftctl" read g
	each_failure : "$raftctl" propose -g g "$(printf %08192d 1)"
	each_failure : bash -c "exec $raftctl propose -g g -b 2 - <<<$'a\nb'"
	each_failure : "$RAFT_TOOLS/module-probe" one-gate g
	is "$(raft_get g 1 failed)" none "the node's failure"
}
t "each allocation of a proposal, a barrier, a snapshot's reader and a gate fails" t_unwind_calls 1
