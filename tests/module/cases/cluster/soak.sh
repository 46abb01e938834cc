# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# soak.sh - runs proposers on all nodes and kills some, reads the log, status, sysfs and debugfs,
# and restarts nodes, all at once. Afterwards the logs must be equal, and no acknowledged command
# may be lost, duplicated or reordered.
# machine: vm

SOAK=${SOAK:-15}		# seconds
# Proposers stop when the log has fewer free bytes than this. The test never compacts, so a node
# with a full log could not take part any more.
SOAK_ROOM=24000000

soaking() { [ ! -e "$TMP/soak.end" ]; }
soak_room() { [ "$(ctl "$1" show g log_room 2>/dev/null || echo $SOAK_ROOM)" -ge $SOAK_ROOM ]; }

# soak_proposer P I: proposes batches of lines p<P>-<K>-1, ... on node I, one line at a time. A
# batch ends at its first failure. Every third batch is long, and raftctl is killed during it. The
# acknowledged lines are appended to acked.<P>.
soak_proposer() {
	local p=$1 i=$2 k=0 n pid
	while soaking && soak_room "$i"; do
		k=$((k + 1))
		n=$(((k + p) % 3 ? 40 : 1500))
		lines "p$p-$k" $n >"$TMP/in.$p"
		# Call nsenter directly instead of the ns() helper, so that $! is raftctl's own pid.
		nsenter "--net=/run/netns/n$i" stdbuf -oL "$RAFT_TOOLS/raftctl" propose -g g --batch 1 - \
			<"$TMP/in.$p" >"$TMP/out.$p" 2>>"$TMP/err.$p" &
		pid=$!
		# The pid of a child cannot be reused before we wait for it.
		if [ $n = 1500 ]; then
			sleep "0.$((RANDOM % 8 + 1))"
			kill -KILL $pid 2>/dev/null && echo $pid >>"$TMP/killed"
		fi
		wait $pid 2>/dev/null || sleep 0.2
		head -n "$(wc -l <"$TMP/out.$p")" "$TMP/in.$p" >>"$TMP/acked.$p"
		sleep 0.3
	done
}

# soak_watcher I: keeps reading every interface of node I, whether or not the node runs. Interfaces
# that returned data are listed in $TMP/seen.
soak_watcher() {
	local i=$1
	while soaking; do
		sees status ctl "$i" status g
		sees log ctl "$i" tail -g g --no-follow --local
		timeout -s KILL 1 nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/raftctl" tail -g g || :
		sees sysfs lab_in "$i" sh -c 'cat /sys/class/raft/g/* /sys/class/raft/g/peers/*/*'
		sees debugfs sh -c 'cat /sys/kernel/debug/raft/*/*'
	done >/dev/null 2>&1
}
sees() { ! "${@:2}" | grep -a . || echo "$1" >>"$TMP/seen"; }

# Lines are proposed one at a time, so the log must hold a prefix of each batch, in order.
soak_order() {
	grep '^p' "$TMP/log" | awk -F- '
		$3 != ++n[$1 "-" $2] { print "out of order or twice: " $0; bad++ }
		END { exit bad > 0 }' >&2 || fail "a proposer's lines are not there once each, in order"
}

# Succeeds once a reader has read the log, a proposer has been killed, and a command has committed.
# On a slow kernel, this takes longer than SOAK seconds.
soaked() { grep -qsx log "$TMP/seen" && [ -s "$TMP/killed" ] && grep -qs . "$TMP"/acked.*; }

t_soak() {
	local p i end jobs=() round=0
	raft_conf g 3 -s 48M
	raft_up g 1 2 3
	raft_wait_leader g 1 2 3 >/dev/null
	for p in 1 2 3 4 5 6; do
		soak_proposer $p $((p % 3 + 1)) &
		jobs+=($!)
	done
	for i in 1 2 3; do
		soak_watcher $i &
		jobs+=($!)
	done
	end=$((SECONDS + SOAK))
	while [ $SECONDS -lt $end ] || { ! soaked && [ $SECONDS -lt $((end + RAFT_PATIENCE)) ]; }; do
		sleep $((RANDOM % 3 + 1))
		i=$((RANDOM % 3 + 1))
		raft_down g $i
		sleep "0.$((RANDOM % 10))"
		raft_up g $i
		round=$((round + 1))
	done
	touch "$TMP/soak.end"
	for p in "${jobs[@]}"; do wait "$p" || :; done
	raft_wait_leader g 1 2 3 >/dev/null
	if ! lines last 5 | propose g 1 -q; then
		for i in 1 2 3; do ctl $i status g >&2 || :; done
		fail "no proposal is committed any more"
	fi
	same_logs g 1 2 3
	once 5 last

	is "$(sort -u "$TMP/seen" | xargs)" "debugfs log status sysfs" "what readers saw anything of"
	[ -s "$TMP/killed" ] || fail "no proposer was killed"
	sort "$TMP"/acked.* >"$TMP/acked"
	[ -s "$TMP/acked" ] || fail "nothing was acknowledged"
	soak_order
	sort "$TMP/log" | comm -13 - "$TMP/acked" >"$TMP/lost"
	[ ! -s "$TMP/lost" ] || fail "acknowledged but not in the log: $(head -n 5 "$TMP/lost" | tr '\n' ' ')"
	echo "$(wc -l <"$TMP/acked") acknowledged, $(wc -l <"$TMP/log") in the log, $(wc -l <"$TMP/killed") killed, $round times down"
}
realtime "soak: proposers that are killed, readers, nodes down and up; each acknowledged line once" t_soak
