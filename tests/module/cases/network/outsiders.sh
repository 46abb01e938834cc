# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# outsiders.sh - forged or replayed datagrams from a sender without the key change only counters.
# machine: um

outsider() { ns "$1" "$RAFT_TOOLS/module-outsider" "${@:2}"; }

# keyed N: starts group g with N nodes and a key.
keyed() {
	( umask 077; "$RAFT_TOOLS/raftctl" genkey >"$RAFT_DIR/g.key" )
	RAFT_ET=2s cluster g "$1" "Keys=$RAFT_DIR/g.key"
}

# Prints the state that an outsider must not change: each node's leader, term and dup_id_seen.
state() {
	local i
	for i; do echo "$i $(raft_get g "$i" leader) $(raft_get g "$i" term) $(raft_get g "$i" dup_id_seen)"; done
}
refused_more() { [ "$(raft_get g "$1" keys_refused)" -ge "$2" ]; }

t_outsider_forges() {
	local before id at sent
	keyed 3
	lines fine 5 | propose g 1 -q
	before=$(state 1 2 3)
	id=$(raft_get g 1 keys)
	for at in 1 2 3; do
		sent=$(outsider 4 forge "10.77.0.$at" 7000 "$(raft_get g 1 group_id)" "$at" $((at % 3 + 1)) "$id")
		is "${sent#* answers }" 0 "answers"
		sent=${sent#sent } sent=${sent% answers*}
		until_true refused_more "$at" "$sent" || fail "node $at did not refuse all $sent datagrams"
	done
	is "$(state 1 2 3)" "$before" "the group"
	lines more 5 | propose g 2 -q
	same_logs g 1 2 3
	once 5 fine
	once 5 more
	! grep forged "$TMP/log" || fail "a forged command was applied"
}
t "a group with a key: forged datagrams do nothing" t_outsider_forges 4

t_outsider_repeats() {
	local i other before refused secret=only-for-members
	keyed 3
	for i in 1 2 3; do
		( exec nsenter "--net=/run/netns/n$i" "$RAFT_TOOLS/module-outsider" record eth0 7000 "$TMP/record.$i" ) >"$TMP/n.$i" &
	done
	for i in 1 2 3; do until_true test -e "$TMP/record.$i"; done
	lines $secret 50 | propose g 1 -q
	same_logs g 1 2 3
	pkill -TERM -f 'module-outsider record'
	wait
	[ -s "$TMP/record.2" ] || fail "nothing was recorded"
	! grep -qa $secret "$TMP"/record.? || fail "commands can be read on the network"
	# A change of the key list must not reset the replay window.
	"$RAFT_TOOLS/raftctl" genkey >>"$RAFT_DIR/g.key"
	for i in 1 2 3; do ctl "$i" sync "$RAFT_DIR/g.conf" >/dev/null; done
	before=$(state 1 2 3)
	for i in 1 2 3; do
		refused=$(raft_get g "$i" keys_refused)
		outsider 4 play "$TMP/record.$i" "10.77.0.$i" 7000 >/dev/null
		until_true refused_more "$i" $((refused + $(cat "$TMP/n.$i"))) || fail "node $i took copies"
		# Also replay the datagrams for other nodes, including those that this node sent.
		for other in $(others 3 $i); do outsider 4 play "$TMP/record.$other" "10.77.0.$i" 7000 >/dev/null; done
	done
	is "$(state 1 2 3)" "$before" "the group"
	# A restarted node forgets which datagrams it has seen. Replayed datagrams must still change
	# nothing, because they date from before the restart.
	i=$(others 3 "$leader")
	i=${i%% *}
	raft_down g "$i"
	raft_up g "$i"
	until_true raft_agree g 1 2 3 || fail "no leader"
	before=$(raft_get g "$leader" term)
	outsider 4 play "$TMP/record.$i" "10.77.0.$i" 7000 >/dev/null
	lines more 5 | propose g "$i" -q
	is "$(raft_get g "$leader" term)" "$before" "term"
	same_logs g 1 2 3
	once 50 $secret
	once 5 more
}
t "a group with a key: datagrams that are sent again count once" t_outsider_repeats 4

t_outsider_beacons() {
	keyed 3
	copies_refused $((leader % 3 + 1))
}
t "a group with a key: beacons that are sent again count once" t_outsider_beacons 4
