# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# 76-lead.sh - raftctl lead: a service runs on the node that leads, and never on two. At the end
# the judge of service.sh reads when and where it ran.

# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"

TICKS=$TMP/ticks
declare -A keeper

# keepers N [OPTION...]: a group with a keeper at each of N nodes; the service has started.
keepers() {
	local i n=$1
	shift
	# Not on each wink of a busy machine another leader.
	RAFT_ET=1s cluster g "$n"
	for ((i = 1; i <= n; i++)); do keep "$i" "$@"; done
	starts
}

# keep I [OPTION...]: a keeper at node I.
keep() {
	local i=$1
	( service_at "$i" --stop 2s "${@:2}" ) 2>>"$TMP/keeper.$i" &
	keeper[$i]=$!
}

starts() { until_true started "$token" || fail "the service does not start: $(tail -n 3 "$TMP"/keeper.*)"; }

alone() { is "$(two | head -n 3)" "" "two at once"; }

t_lead() {
	local rc=0 first
	keepers 3
	is "$at" "$(raft_wait_leader g 1 2 3)" "where it runs"
	raft_level g 1 2 3
	is "$(ctl 2 lead g --status)" "node $at, token $token" "--status"
	refused 1 "another raftctl lead of node $at runs here" ctl "$at" lead g --stop 1s -- true
	# It follows the leader, and the next one need not wait: the old one says that it has stopped.
	first=$at
	ctl 1 transfer g $((first % 3 + 1)) >/dev/null
	starts
	is "$at" $((first % 3 + 1)) "where it runs after a transfer"
	ctl "$at" tail g --no-follow | grep -B 9 "^lead claim node=$at " | grep -q '^lead release' ||
		fail "no release before the claim: $(ctl "$at" tail g --no-follow)"
	# An operator stops it here: another node asks for the lead.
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
	is "$(pgrep -f 'sleep 600')" "" "what a command has left"
	( exec nsenter --net=/run/netns/n1 "$RAFT_TOOLS/raftctl" lead g --stop 1s --signal USR1 -- \
		sh -c 'trap "exit 9" USR1; touch "$0"; while :; do sleep 0.1; done' "$TMP/up" ) 2>"$TMP/err" &
	until_true test -e "$TMP/up" || fail "it does not start: $(cat "$TMP/err")"
	kill $!
	wait $! || rc=$?
	is $rc 9 "exit code of a command that was asked to end: $(cat "$TMP/err")"
	refused 127 'no such command' ctl 1 lead g -- no-such-command
	refused 2 'there is no interface "eth7"' ctl 1 lead g --address 10.77.0.99/24%eth7 -- true
}
t "raftctl lead: exit codes, and nothing is left" t_lead_command 1

# Each trouble at the node that has the service; it comes back somewhere, and the old one is gone
# before.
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
	down) ctl "$i" down g --no-transfer ;;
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

# Nobody is left to stop the service. The judge must see that two run.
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

# reached: the address answers a machine beside the cluster.
reached() { ns 4 ping -c 1 -W 1 "$1" >/dev/null 2>&1; }
address_at() {
	local i
	for i in 1 2 3; do ns $i ip -o addr show dev eth0 | grep -qF " $1/" && echo $i; done
	:
}
t_lead_address() {
	local a first
	keepers 3 --address 10.77.0.100/24%eth0 --address fd77::100/64%eth0
	for a in 10.77.0.100 fd77::100; do until_true reached $a || fail "$a cannot be reached"; done
	first=$at
	ip -n labbr link set "v$first" down
	starts
	for a in 10.77.0.100 fd77::100; do
		until_true reached $a || fail "$a cannot be reached after a move"
		is "$(address_at $a)" "$at" "the nodes that have $a"
	done
	alone
}
t "raftctl lead: addresses move along" t_lead_address 4
