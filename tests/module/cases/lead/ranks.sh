# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# ranks.sh - raftctl lead ranks the nodes by their links, health checks and hook results. The
# service must move to the node with the best rank.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

t_rank_check() {
	holders 3 --check 'exit 1'
	client_link "$at" down
	moves "the loss of the link, while all checks fail"
	never_two
}
t "a node with a failing check beats one without a link" t_rank_check 4

t_rank_hook() {
	touch "$TMP/sick.1" "$TMP/sick.2"
	keepers_up 3 --check "test ! -e $TMP/sick.\$NODE" --post-up false
	ctl 1 set g Priority=5
	keeper_says 3 '--post-up has failed'
	sleep 15
	is "$(holder) $(n_starts)" "3 1" "the holder and the starts"
}
t "a passing check beats a hook that has not failed yet" t_rank_hook 4

t_rank_pause() {
	local old
	holders 3
	move_to 1
	kill "${keeper[3]}"
	for _ in 1 2 3 4; do
		old=$at
		client_link "$old" down
		moves "the loss of the link"
		client_link "$old" up
	done
	keeper_says 2 'pausing for 20 s'
	is "$(matching 'is fit' sed -n '/pausing for 10 s/,/service starts/p' "$TMP"/keeper.[12])" "" "pauses that were waited for"
	ctl 2 set g Priority=5
	stays 3 "while the preferred node pauses"
	never_two
}
t "a pause never keeps the address on a node without a link" t_rank_pause 4

t_rank_broken_standby() {
	rm -rf /run/raft
	ADDRESSES=()
	cluster g 3
	hold 1 --stop 1s --post-up "test -e $TMP/once || ! touch $TMP/once"
	keeper_says 1 '--post-up has failed'
	hold 2 --stop 1s --post-up false
	keeper_says 2 '--post-up has failed'
	reports 3 running
}
t "a service returns from a broken standby to a node whose hook has failed once" t_rank_broken_standby

t_rank_broken_favorite() {
	rm -rf /run/raft
	ADDRESSES=()
	cluster g 3
	hold 2 --stop 1s --post-up true
	reports 3 running
	ctl 1 set g Priority=5
	hold 1 --stop 1s --hook-timeout 4s --post-up 'sleep 700'
	keeper_says 1 'pausing for'
	grep -q 'pausing for [345]. s' "$TMP/keeper.1" || fail "after a start of 4 s: $(grep pausing "$TMP/keeper.1")"
	kill "${keeper[1]}"
	wait "${keeper[1]}" || :
	: >"$TMP/keeper.1"
	hold 1 --stop 1s --post-up true
	keeper_says 1 'the service starts'
	! grep pausing "$TMP/keeper.1" || fail "a restart does not end the pause"
}
t "a slow failed start lengthens the pause, and a restart ends it" t_rank_broken_favorite

t_rank_shared_outage() {
	local i
	rm -rf /run/raft
	ADDRESSES=()
	cluster g 3
	# Restart raftctl lead whenever it exits, as its systemd unit would.
	for i in 1 2 3; do
		while [ ! -e "$TMP/over" ]; do
			hold $i -- sh -c "test -e $TMP/mended && exec sleep 1d; sleep 1; exit 1"
			wait $! || sleep 1
		done &
	done
	trap 'touch "$TMP/over"' EXIT
	sleep 150
	touch "$TMP/mended"
	sleep 40
	reports 1 running
	is "$(cat "$TMP"/keeper.* | grep -oP 'pausing for \K\d+' | sort -n | tail -n 1)" 300 "the longest pause"
}
t "a program that exits everywhere makes no node pause for more than 5 minutes" t_rank_shared_outage

# only_standbys_mended: waits until --post-up has failed on all nodes. Then repairs the hook on
# every node except the one that has the floating address.
only_standbys_mended() {
	local i
	for i in 1 2 3; do keeper_says $i '--post-up exited with status 1'; done
	sleep 2
	for i in 1 2 3; do has_address $i || touch "$TMP/works.$i"; done
}

t_rank_never_worked() {
	keepers_up 3 --post-up "test -e $TMP/works.\$NODE"
	only_standbys_mended
	sleep 240
	reports 1 running
}
t "standbys are tried again although no keeper has seen the hook work" t_rank_never_worked 4

t_rank_holder_saw_work() {
	touch "$TMP/works.1"
	preferred_holder --post-up "test -e $TMP/works.\$NODE"
	sleep 11
	kill "${keeper[2]}" "${keeper[3]}"
	wait "${keeper[2]}" "${keeper[3]}" || :
	rm "$TMP/works.1"
	ip -n n1 addr del 10.88.0.100/32 dev eth1
	keeper_says 1 '--post-up has failed'
	hold 2 --post-up "test -e $TMP/works.2"
	keeper_says 2 'has not worked anywhere'
	touch "$TMP/works.2"
	reports 1 running
}
t "a restarted standby is soon tried again if the holder has seen the hook work" t_rank_holder_saw_work 4

# verdicts RESULT...: runs raftctl lead with a health check that exits with these codes in turn.
# Prints the sequence number of each check, and "fit" or "unfit" when the node's health changes.
verdicts() {
	printf '%s\n' "$@" | cat -n >"$TMP/results"
	hold 1 --rise 2 --fall 2 --check 'read n result <&5; echo "check $n" >&2; exit $result' 5<"$TMP/results"
	keeper_says 1 'check $'
	sed -n 's/^check //p; s/.*node is fit/fit/p; s/.*not fit.*/unfit/p' "$TMP/keeper.1" | xargs
}

t_rise_fall() {
	rm -rf /run/raft
	client_net_up
	cluster g 1
	verdicts 0 1 0 0 1 0 1 1 >"$TMP/verdicts"
	[[ $(<"$TMP/verdicts") == *" 2 3 4 fit 5 6 7 8 unfit" ]] || fail "the verdicts: $(<"$TMP/verdicts")"
	refused 2 'rise needs --check' ctl 1 lead g --rise 2 -- true
	refused 2 'from 1 to' ctl 1 lead g --fall 0 -- true
}
t "--rise and --fall count checks in a row" t_rise_fall 4

t_track_preempt() {
	local i
	for i in 1 2 3; do ip -n n$i link add wan up type veth peer name far; ip -n n$i link set far up; done
	holders 3 --track-interface wan --preempt-delay 16s
	i=$at
	ctl "$i" set g Priority=5
	ip -n "n$i" link set far down
	moves "the loss of a tracked link"
	keeper_says "$i" 'the link of wan is down'
	: >"$TMP/keeper.$i"
	ip -n "n$i" link set far up
	keeper_says "$i" 'pausing for --preempt-delay'
	stays 2 "during the delay"
	moves "the delay"
	is "$at" "$i" "the holder"
	refused 2 'no interface "lan"' ctl 1 lead g --track-interface lan -- true
}
t "a tracked link moves the address, which returns after --preempt-delay" t_track_preempt 4
