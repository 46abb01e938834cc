# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# service.sh - raftctl lead runs a service on the leader, and never on two nodes at once. The
# checker in tests/module/service.sh verifies when and where the service ran.
# machine: um

# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"

TICKS=$TMP/ticks
declare -A keeper

# keepers N [OPTION...]: starts N nodes, runs raftctl lead on each, and waits for the service.
keepers() {
	local i n=$1
	shift
	rm -rf /run/raft
	# A long timeout avoids spurious elections on a busy host.
	RAFT_ET=1s cluster g "$n"
	for ((i = 1; i <= n; i++)); do keep "$i" "$@"; done
	starts
}

# keep I [OPTION...]: starts raftctl lead (the keeper of the service) on node I.
keep() {
	local i=$1
	( NODE=$i service_at "$i" --stop 2s "${@:2}" ) 2>>"$TMP/keeper.$i" &
	keeper[$i]=$!
}

starts() { until_true started "$token" || fail "the service does not start: $(tail -n 3 "$TMP"/keeper.*)"; }

alone() { is "$(output two | head -n 3)" "" "two at once"; }

t_lead() {
	local rc=0 first
	keepers 3
	is "$at" "$(raft_wait_leader g 1 2 3)" "where it runs"
	until_true ctl 2 lead g --status
	is "$(ctl 2 lead g --status)" "node $at, token $token" "--status"
	refused 1 "another raftctl lead of node $at runs here" ctl "$at" lead g --stop 1s -- true
	# After a leadership transfer, the old leader logs a "lead release" record once its service
	# has stopped. The new leader can then start the service without further waiting.
	first=$at
	ctl 1 transfer g $((first % 3 + 1)) >/dev/null
	starts
	is "$at" $((first % 3 + 1)) "where it runs after a transfer"
	ctl "$at" tail g --no-follow | grep -B 9 "^lead claim node=$at " | grep -q '^lead release' ||
		fail "no release before the claim: $(ctl "$at" tail g --no-follow)"
	# When an operator stops raftctl lead, leadership moves to another node.
	first=$at
	kill "${keeper[$first]}"
	kill -KILL "$(pgrep -P "${keeper[$first]}" -x sh)"
	wait "${keeper[$first]}" || rc=$?
	is $rc 137 "exit code of a keeper whose command had to be killed"
	starts
	isnt "$at" "$first" "where it runs after that"
	alone
}
t "raftctl lead: a service follows the leader" t_lead

t_lead_command() {
	local rc=0
	cluster g 1
	is "$(ctl 1 lead g --status)" "unknown: the log has no claim" "before the first start"
	# shellcheck disable=SC2016
	ctl 1 lead g --stop 1s -- sh -c 'echo "$RAFT_TOKEN" >"$0"; exit 7' "$TMP/token" 2>"$TMP/err" || rc=$?
	is $rc 7 "exit code: $(cat "$TMP/err")"
	ctl 1 tail g --no-follow --long | grep -q "^$(cat "$TMP/token")"$'\t.*lead claim' || fail "the token is no claim"
	ctl 1 lead g --stop 1s -- sh -c 'kill -9 $$' 2>"$TMP/err" || rc=$?
	is $rc 137 "exit code of a command that was killed: $(cat "$TMP/err")"
	ctl 1 lead g --stop 1s -- sh -c 'sleep 600 &' 2>"$TMP/err"
	grep -q 'must stay in the foreground' "$TMP/err" || fail "it said: $(cat "$TMP/err")"
	is "$(output or_none pgrep -f 'sleep 600')" "" "what a command has left"
	( exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" lead g --stop 1s --signal USR1 -- \
		sh -c 'trap "exit 9" USR1; touch "$0"; while :; do sleep 0.1; done' "$TMP/up" ) 2>"$TMP/err" &
	until_true test -e "$TMP/up" || fail "it does not start: $(cat "$TMP/err")"
	kill $!
	wait $! || rc=$?
	is $rc 9 "exit code of a command that was asked to end: $(cat "$TMP/err")"
	refused 127 'no such command' ctl 1 lead g -- no-such-command
	refused 2 'there is no interface "eth7"' ctl 1 lead g --address 10.77.0.99/24%eth7 -- true
	refused 2 'expected one such as' ctl 1 lead g --address 224.0.0.1/24%eth0
	refused 2 'expected -- and a command' ctl 1 lead g --address 10.77.0.99/24%eth0 --
	refused 2 'one shell command' ctl 1 lead g --check true --check true -- true
	refused 2 'start needs --check' ctl 1 lead g --start 5s -- true
}
t "raftctl lead: exit codes, and nothing is left" t_lead_command 1

# trouble_lead FAULT: injects FAULT on the node that runs the service, waits for the service to
# start again, and repairs the fault.
trouble_lead() {
	local i=$at guard
	guard=$(guard_of "${keeper[$i]}")
	echo "$1 at node $i, token $token" >&2
	case $1 in
	cut) ip -n labbr link set "v$i" down ;;
	frozen) kill -STOP "${keeper[$i]}"; ip -n labbr link set "v$i" down ;;
	unguarded) kill -STOP "$guard"; ip -n labbr link set "v$i" down ;;
	killed) kill -KILL "${keeper[$i]}" ;;
	paused) echo pause >"$(hooks "$i")" ;;
	down) ctl "$i" down g --no-transfer --force ;;
	esac
	starts
	case $1 in
	cut | frozen | unguarded) ip -n labbr link set "v$i" up ;;
	paused) echo resume >"$(hooks "$i")" ;;
	down) raft_up g "$i" ;;
	esac
	kill -CONT "${keeper[$i]}" "$guard" 2>/dev/null || :
	if [ "$1" = killed ] || [ "$1" = down ]; then
		wait "${keeper[$i]}" || :
		keep "$i"
	fi
}

t_lead_trouble() {
	local what
	keepers 3
	for what in cut frozen unguarded killed down ${TEST_FAULTS:+paused}; do trouble_lead $what; done
	raft_wait_leader g 1 2 3 >/dev/null
	alone
}
realtime "raftctl lead: never two, whatever is cut off, frozen or killed" t_lead_trouble

# Tests the checker itself. With raftctl lead and its guard process frozen, nothing stops the
# service on a partitioned node, so the checker must detect two running instances.
t_lead_two() {
	local i guard
	keepers 3
	i=$at guard=$(guard_of "${keeper[$i]}")
	kill -STOP "${keeper[$i]}" "$guard"
	ip -n labbr link set "v$i" down
	until_true seen_two || fail "the judge sees one service"
	kill -CONT "${keeper[$i]}" "$guard"
}
seen_two() { [ -n "$(two)" ]; }
t "raftctl lead: two run if keeper and guard stand still, and the judge sees it" t_lead_two

# The test service records a tick at this interval. The remaining cases run for minutes, so they use
# a longer interval to save CPU time.
export TICK_MS=50

said() { until_true grep -q "$2" "$TMP/keeper.$1" || fail "node $1 does not say '$2': $(tail "$TMP/keeper.$1")"; }

# Kills the service, raftctl lead and its guard process together, as systemd does to a unit that
# does not stop.
t_lead_killed() {
	local first
	keepers 3
	first=$at
	ctl "$first" set g Priority=10
	# shellcheck disable=SC2016
	ns "$first" unshare -m sh -c 'mount -t tmpfs none /run/raft && "$0" lead g --cleanup' "$RAFT_TOOLS/raftctl"
	is "$(ctl "$first" lead g --status)" "node $at, token $token" "after --cleanup with another /run"
	kill -STOP "${keeper[$first]}"
	echo 1 >"/sys/fs/cgroup/lead.g.$first/cgroup.kill"
	kill -KILL "$(guard_of "${keeper[$first]}")" "${keeper[$first]}"
	ctl "$first" lead g --cleanup
	ctl "$first" tail g --no-follow --local | grep -qx "lead release line=$token" || fail "--cleanup releases nothing"
	starts
	sleep 20
	is "$(now_runs)" "$token $at" "the service while the preferred node has no keeper"
	keep "$first"
	starts
	is "$at" "$first" "where it runs when that keeper is back"
	alone
}
t "raftctl lead: the service leaves a node without a keeper, whatever its priority" t_lead_killed

t_lead_pause() {
	local first pause
	keepers 3
	first=$at
	ctl "$first" set g Priority=10
	for pause in 10 20; do
		kill -KILL "$(pgrep -P "${keeper[$first]}" -x sh)"
		wait "${keeper[$first]}" || :
		keep "$first"
		starts
		isnt "$at" "$first" "where it runs after a failure"
		said "$first" "pausing for $pause s"
		sleep $((pause - 2))
		starts
		is "$at" "$first" "where it runs after the pause"
	done
	alone
}
t "raftctl lead: the pause after a failure grows, and survives the keeper" t_lead_pause

t_lead_check() {
	local first i
	keepers 3 --start 1s --check "test ! -e $TMP/hangs.\$NODE || sleep 700; test ! -e $TMP/wrong"
	first=$at
	touch "$TMP/hangs.$first"
	starts
	isnt "$at" "$first" "where it runs after its check hung"
	said "$first" 'the check timed out'
	is "$(output or_none pgrep -xf 'sleep 700')" "" "checks that are left"
	rm "$TMP/hangs.$first"
	touch "$TMP/wrong"
	for i in 1 2 3 4; do starts; done
	for i in 1 2 3; do kill -0 "${keeper[$i]}"; done
	alone
}
t "raftctl lead: a failing check moves the service, and a wrong one never ends it" t_lead_check

t_lead_notify() {
	rm -rf /run/raft
	cluster g 1
	socat -u "UNIX-RECV:$TMP/notify" "CREATE:$TMP/keeper.1" &
	# shellcheck disable=SC2016
	NOTIFY_SOCKET=$TMP/notify ctl 1 lead g --stop 1s --check false -- sh -c '[ -z "$NOTIFY_SOCKET" ] && sleep 600' &
	said 1 '^STATUS=the service runs on node 1'
	sleep 10
	is "$(tail -n 2 "$TMP/keeper.1" | cut -d, -f1 | xargs)" "READY=1 STATUS=the service runs on node 1" "the last message"
	is "$(grep -c stop "$TMP/keeper.1")" 0 "stops within the time to start"
}
t "raftctl lead: systemd is told the state; a command has time to pass its check" t_lead_notify 1

# Moves the service's process out of its cgroup, as pam_systemd does for su.
escape() { pgrep -xf "$RAFT_TOOLS/module-ticker $TICKS $at" >/sys/fs/cgroup/cgroup.procs; }

t_lead_escape() {
	local how old
	keepers 3
	for how in CONT STOP KILL; do
		old=${keeper[$at]}
		escape
		[ $how != KILL ] || sleep 6
		kill -$how "$old"
		[ $how != CONT ] || ctl "$at" transfer g >/dev/null
		starts
		sleep 0.5
		alone
		[ $how != STOP ] || kill -CONT "$old"
	done
}
t "raftctl lead: a process that leaves the control group ends with the service" t_lead_escape

t_lead_foreign() {
	local pid_max foreign
	pid_max=$(</proc/sys/kernel/pid_max)
	# shellcheck disable=SC2064
	trap "echo $pid_max >/proc/sys/kernel/pid_max" EXIT
	# Only the pids from 300 on are reused.
	echo 600 >/proc/sys/kernel/pid_max
	until ( [ $BASHPID -ge 300 ] ); do :; done
	sleep 1d &
	foreign=$!
	mkfifo "$TMP/go"
	cat >"$TMP/program" <<-END
		read -r <$TMP/go
		for _ in {300..600}; do
			(
				[ \$BASHPID = $foreign ] || exit
				echo 0 >/sys/fs/cgroup/cgroup.procs
				touch $TMP/left
				exec sleep 1d
			)
		done
	END
	rm -rf /run/raft
	cluster g 1
	nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" lead g --stop 2s -- bash "$TMP/program" &
	keeper[1]=$!
	sleep 60
	searched "${keeper[1]}" >"$TMP/files"
	grep -q /status "$TMP/files"
	is "$(matching "^/proc/$foreign/" cat "$TMP/files")" "" "what the keeper reads of a foreign process"
	kill "$foreign"
	wait "$foreign" || :
	echo >"$TMP/go"
	until_true test -e "$TMP/left"
	until_true grep -qvx '0::/' "/proc/$foreign/cgroup"
}
t "raftctl lead: a foreign process is not searched again, but the next one with its pid is" t_lead_foreign 1

t_lead_flapping() {
	local i old
	keepers 3
	old=$at
	pull "$old"
	for ((i = 0; i < 12; i++)); do
		sleep 1.5
		started "$token" && break
		ctl $((old % 3 + 1)) transfer g >/dev/null 2>&1 || :
	done
	isnt "$at" "$old" "where it runs while each term is shorter than the wait"
	alone
}
t "raftctl lead: a new election does not restart the wait" t_lead_flapping

t_lead_alerts() {
	local i
	keepers 1
	: >"$TMP/state"
	snap 1 --index "$(raft_get g 1 applied)" --file "$TMP/state"
	is "$(matching 'lead claim' ctl 1 tail g --no-follow)" "" "claims in the compacted log"
	is "$(ctl 1 lead g --status)" "node 1, token $token" "--status"
	scrape 1
	kill -KILL "${keeper[1]}"
	for i in 1 2 3 4; do ctl 1 lead g --stop 2s -- true; done
	alert_fires 1 RaftServiceDown group=g
	alert_fires 1 RaftServiceFlapping group=g
	alert_fires 1 RaftServiceNodeUnfit node=1
	keep 1
	until_true ctl 1 health g --programs
	alert_ends 1 RaftServiceDown
	alert_ends 1 RaftServiceFlapping
	alert_ends 1 RaftServiceNodeUnfit
}
t "raftctl lead: a service that keeps exiting raises alerts" t_lead_alerts 1
