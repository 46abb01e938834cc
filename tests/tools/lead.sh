#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# lead.sh - raftctl lead on three nodes with mock kernels, whose leader, term and lease this test
# controls. The service logs when and where it runs, and a checker looks for overlaps. TAP on
# stdout.
#
# Needs root and cgroup v2, which it mounts in a private mount namespace.
set -u
# shellcheck source=tests/tap.sh
. "$(dirname "$0")/../tap.sh"
if [ -z "${LEAD_MOUNTED:-}" ]; then
	# shellcheck source=tests/runner/needs.sh
	. "$(dirname "$0")/../runner/needs.sh"
	needs_cgroups "raftctl lead" || tap_done
	exec "$(dirname "$0")/../runner/private-cgroup.sh" "$0"
fi
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/module/service.sh
. "$top/tests/module/service.sh"
TICKS=$tmp/ticks
term=0
declare -A keeper
# Kill the keepers, and wait for their guards to kill the services.
ends() {
	kill -CONT "${keeper[@]}"
	kill -KILL "${keeper[@]}"
	wait
	while pgrep -f "^$top/build/module-ticker $TICKS"; do sleep 0.1; done
	rm -rf "$tmp"
}
trap 'ends >/dev/null 2>&1' EXIT

fresh
for i in 1 2 3; do
	mkdir "$tmp/n$i"
	cp "$STANDIN/device" "$STANDIN/group" "$tmp/n$i"
	for file in log applied calls; do ln -s "$STANDIN/$file" "$tmp/n$i/$file"; done
done

# node I LINE...: sets the status that node I's mock kernel reports.
node() {
	local i=$1
	shift
	printf '%s\n' "node_id $i" "term $term" "events $RANDOM$RANDOM" "election_timeout_ms 100" \
		'peer 1 0 10' 'peer 2 0 10' 'peer 3 0 10' "$@" >"$tmp/new.$i"
	mv "$tmp/new.$i" "$tmp/n$i/status"
}
# elect I [CUT]: makes node I the leader of a new term, unknown to the partitioned node CUT.
elect() {
	local i
	term=$((term + 1))
	for i in 1 2 3; do
		[ "$i" != "${2:-0}" ] || continue
		if [ "$i" = "$1" ]; then node "$i" 'role 3' "leader $1" 'lease_left_ns 100000000'
		else node "$i" 'role 0' "leader $1"; fi
	done
}
# cut_off I: node I still considers itself leader, but has no lease.
cut_off() { node "$1" 'role 3' "leader $1" 'lease_left_ns 0'; }

keep() {
	# shellcheck disable=SC2016
	( export STANDIN=$tmp/n$1 LD_PRELOAD=$top/build/standin.so
	exec "$top/build/raftctl" lead demo --stop 1s -- \
		sh -c 'trap "" TERM; setsid "$0" "$@" & wait' "$top/build/module-ticker" "$TICKS" "$1" ) 2>>"$tmp/keeper.$1" &
	keeper[$1]=$!
}

kill_keeper() {
	kill -KILL "${keeper[$1]}"
	{ wait "${keeper[$1]}"; } 2>/dev/null
}

# runs_at I: prints "yes" if the service runs on node I within a minute.
runs_at() {
	local end=$((SECONDS + 60)) now
	while [ $SECONDS -lt $end ]; do
		now=$(now_runs)
		[ "${now#* }" != "$1" ] || { echo yes; return; }
		sleep 0.05
	done
	tail -n 3 "$tmp"/keeper.*
}

token() { tail -n 1 "$TICKS" | cut -d' ' -f2; }
# runs_anew BEFORE: waits until the service runs with a token other than BEFORE.
runs_anew() {
	local end=$((SECONDS + 60))
	while [ "$(token)" = "$1" ] && [ $SECONDS -lt $end ]; do sleep 0.1; done
}

# reaches_state PID STATE: prints "yes" once ps(1) shows the process in that state.
reaches_state() {
	local end=$((SECONDS + 60)) state
	while [ $SECONDS -lt $end ] && state=$(ps -o state= -p "$1"); do
		[ "$state" != "$2" ] || { echo yes; return; }
		sleep 0.05
	done
}

elect 1
for i in 1 2 3; do keep $i; done
is "$(runs_at 1)" yes "it starts where the group leads"
elect 2
is "$(runs_at 2)" yes "it follows the leader"
has 'lead release' "$STANDIN/calls" "the old leader says that it has stopped"
cut_off 2
elect 3 2
# A delayed claim from term 1 commits now. If it counted, node 3 would not wait for node 2.
late="lead claim node=3 term=1 boot=$(cat /proc/sys/kernel/random/boot_id) wait=1"
STANDIN=$tmp/n3 ctl propose -q -g demo "$late"
is "$(runs_at 3)" yes "a leader is cut off, and a late claim means nothing"
before=$(token)
elect 3
# In the new term, node 3 has to claim the service again.
runs_anew "$before"
kill -STOP "${keeper[3]}"
cut_off 3
elect 1 3
is "$(runs_at 1)" yes "a leader is cut off, and its keeper stands still"
kill -CONT "${keeper[3]}"
end=$((SECONDS + 60))
while ! tail -n 1 "$tmp/keeper.3" | grep -q waits && [ $SECONDS -lt $end ]; do sleep 0.1; done
is "$(kill -0 "${keeper[3]}" && [ $SECONDS -lt $end ] && echo yes)" yes "a keeper whose guard ended the service goes on"

# The guard stalls just before it kills the service, and resumes after the keeper has restarted it.
before=$(token) guard=$(guard_of "${keeper[1]}")
kill -STOP "${keeper[1]}"
touch "$tmp/n1/stall"
cut_off 1
is "$(reaches_state "$guard" T)" yes "the guard stalls before its kill"
elect 1
kill -CONT "${keeper[1]}"
runs_anew "$before"
before=$(token)
kill -CONT "$guard" 2>/dev/null && reaches_state "$guard" S >/dev/null
is "$(runs_at 1) $(token)" "yes $before" "... and does not kill the restarted service"

guard=$(guard_of "${keeper[1]}")
kill -STOP "$guard"
cut_off 1
elect 2 1
is "$(runs_at 2)" yes "a leader is cut off, and the guard stands still"
elect 2
before=$(token)
kill_keeper 2
keep 2
# The service of the first keeper may run a moment longer.
runs_anew "$before"
is "$(runs_at 2)" yes "its keeper is killed, and starts again"
is "$(output two)" "" "never two at a time"
# Node 1's keeper is killed next. If its guard stayed frozen, nothing would stop the service.
kill -CONT "$guard" 2>/dev/null

# Node 2 gives up a long lease. Node 1 has a short timeout, and its log has lost the claim.
before=$(token)
elect 2
node 2 'role 3' 'leader 2' 'election_timeout_ms 20000' 'lease_left_ns 19000000000'
runs_anew "$before"
kill_keeper 1
rm "$tmp/n1/log"
touch "$tmp/n1/log"
keep 1
before=$(token)
elect 1
runs_anew "$before"
is "$(runs_at 1)" yes "the lead goes to a node that does not know the last claim"
is "$(output two)" "" "... and never two, though their time-outs differ"
kill_keeper 1
end=$((SECONDS + 60))
while [ -n "$(now_runs)" ] && [ $SECONDS -lt $end ]; do sleep 0.1; done
is "$(output now_runs)" "" "the service stops when its keeper is killed"
elect 2
is "$(runs_at 2)" yes "it comes back"

# With keeper and guard frozen, nothing stops the service. The checker must detect two instances.
guard=$(guard_of "${keeper[2]}")
kill -STOP "${keeper[2]}" "$guard"
cut_off 2
elect 3 2
end=$((SECONDS + 60))
while [ -z "$(two)" ] && [ $SECONDS -lt $end ]; do sleep 0.2; done
has . <(two) "two run if keeper and guard stand still, and the judge sees it"
kill -CONT "${keeper[2]}" "$guard"
tap_done
