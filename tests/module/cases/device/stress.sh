# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# stress.sh - random calls from many processes (progs/stress.c) must not harm the machine.
# STRESS_SEED chooses the calls. STRESS_SECONDS is the minimum time of all phases together.
# machine: vm

# stress_start I [WRAPPER...]: starts module-stress on node I with the next seed.
stress_start() {
	nsenter "--net=/run/netns/n$1" "${@:2}" "$TMP/module-stress" g "$seed" >>"$TMP/results" &
	stressors+=($!)
	seed=$((seed + 1))
	until_true pgrep -P $! >/dev/null || fail "no worker starts"
}

stress_ended() { ! pgrep -x module-stress >/dev/null; }
stress_stop() {
	kill "${stressors[@]}"
	# Raise the workers' priority, or under KCSAN they would get too little CPU time to exit.
	# Ignore errors, because some workers have already exited.
	ps -C module-stress -Lo lwp= | xargs -r renice --priority 0 -p &>/dev/null || :
	# List the leftover threads by pid, because a search by name would miss io_uring's threads.
	until_true stress_ended ||
		fail "killed processes are left: $(ps -p "$(pgrep -d, -x module-stress)" -Lo pid,stat,comm)"
	all_succeed "${stressors[@]}"
	stressors=()
}

# stress_phase RESULT...: lets the random calls run until each RESULT, such as "write EFAULT", has
# been reported. This proves that the test has reached those code paths.
stress_phase() {
	local result
	sleep $((${STRESS_SECONDS:-5} / 5))
	for result; do until_true grep -qxE "$result" "$TMP/results" || fail "no call ends with: $result"; done
}

# same_term GROUP TERM: all three nodes must still be in TERM.
same_term() { local i; for i in 1 2 3; do is "$(raft_get "$1" $i term)" "$2" "the term of $1 at node $i"; done; }
memory_is_back() { [ "$(kernel_memory)" -le $((before + 16384)) ]; }

t_stress() {
	local seed=$((${STRESS_SEED:-1} * 10)) stressors=() before follower term other_term i
	local nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups)
	echo "STRESS_SEED=${STRESS_SEED:-1}"
	cp "$RAFT_TOOLS/module-stress" "$TMP"
	chmod 666 /dev/raft
	before=$(kernel_memory)
	# Start two idle groups on the same port as group g. A single idle group would become the
	# default group when g stops, and would then receive the random calls that name no group.
	export RAFT_ET=$STOCK_ET
	cluster spectator 3 -s 1M
	cluster bystander 3 -s 1M
	other_term=$(raft_get bystander 1 term)
	# Use a long election timeout. On an overloaded machine, a follower that is slow to install
	# a snapshot would otherwise depose the leader.
	RAFT_ET=4s cluster g 3 -s 4M Memory=256K MaxUncommitted=256K ProposeTimeout=3600s
	term=$(raft_get g 1 term) follower=$((leader % 3 + 1))

	for i in "$leader" $follower; do stress_start "$i" "${nobody[@]}"; done
	stress_phase {write,read,uring-write,uring-fixed-write,sqpoll,PROPOSE_BATCH,SNAPSHOT}' ok' 'write EFAULT'
	# Deny the stress programs the right to take snapshots, so that they fill the log.
	for i in 1 2 3; do ctl $i set -g g StateGroup=daemon; done
	stress_phase '.* ENOSPC'
	stress_stop
	same_term g "$term"

	for i in "$leader" $follower; do stress_start "$i"; done
	stress_phase {SET,FIT}' ok'
	for i in $(others 3 "$leader"); do ctl "$i" down g --no-transfer; done
	stress_phase 'READ ETIMEDOUT' 'attach ENODEV'
	stress_stop
	stress_start "$leader"
	stress_phase
	ctl "$leader" down g --no-transfer
	stress_stop
	same_term bystander "$other_term"

	for i in 1 2 3; do ctl $i down bystander --no-transfer; ctl $i down spectator --no-transfer; done
	raft_unload
	grep 'calls by' "$TMP/results" >"$TMP/remarks"
	# Skip this check under KASAN, which quarantines freed memory. There, kmemleak finds leaks.
	has_kasan || until_true memory_is_back || fail "$(($(kernel_memory) - before)) KiB are not freed"
}
realtime "random calls, forks and kills, with a full log, without a quorum, and at a stop" t_stress

# A team is a set of identical writers on one node, with at most 32 KiB in flight. Batches use
# smaller commands, because a batch that the kernel splits must queue again for each part.
t_stress_fairness() {
	local kinds=(write batch poll retry uring) teams kind count bytes round i
	echo "STRESS_SEED=${STRESS_SEED:-1}"
	RANDOM=${STRESS_SEED:-1}
	RAFT_ET=$STOCK_ET narrow_cluster 2
	for i in 1 2; do ctl $i set -g g RetainBytes=4M; done
	for ((round = 0; round < ${STRESS_SECONDS:-5} / 5; round++)); do
		teams=()
		for kind in "${kinds[@]}" "${kinds[@]}"; do
			bytes=$((128 << RANDOM % 9))
			count=$((1 + RANDOM % 16 * 2048 / (bytes + 2048)))
			[ "$kind" != batch ] || bytes=$((bytes / 16))
			teams+=("$((1 + RANDOM % 2)):$kind:$count:$bytes")
		done
		rivals 2000000 "${teams[@]}"
	done
}
realtime "no writer starves in a random mix of nodes, sizes and kinds of writes" t_stress_fairness 2
