# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# hooks.sh - raftctl lead --post-up and --pre-down.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# hooked N [OPTION...]: runs raftctl lead with both hooks on N nodes. Each hook finally logs its
# node, whether the client can ping the floating address, and its fencing token.
hooked() {
	cat >"$TMP/hook" <<-END
		[ ! -e $TMP/\$1.\$NODE ] || . $TMP/\$1.\$NODE
		nsenter --net=/run/netns/n4 ping -c 1 -W 1 10.88.0.100 >/dev/null
		echo \$1 \$NODE \$? \$RAFT_TOKEN >>$TMP/hooks
	END
	holders "$1" --post-up "sh $TMP/hook up" --pre-down "sh $TMP/hook down" "${@:2}"
}
last_hooks() { tail -n 2 "$TMP/hooks" | cut -d' ' -f1-3 | xargs; }
hook_hangs() { pgrep -xf 'sleep 700' >/dev/null; }

t_hooks() {
	local old how
	hooked 3
	for how in transfer stop; do
		old=$at
		echo 'sleep 3' >"$TMP/down.$old"
		if [ $how = stop ]; then kill "${keeper[$old]}"; else ctl $((old % 3 + 1)) transfer g; fi
		moves "a $how"
		is "$(last_hooks)" "down $old 0 up $at 0" "the hooks of a $how"
	done
	is "$(ctl 1 lead g --status)" "node $at, token $(tail -n 1 "$TMP/hooks" | cut -d' ' -f4)" "the hook's token"
	never_two
}
t "hooks run in order, while their node has the address" t_hooks 4

t_hooks_lease() {
	local old
	hooked 3 --hook-timeout 45s --stop 20s
	old=$at
	echo 'setsid sleep 700' >"$TMP/down.$old"
	kill "${keeper[$old]}"
	until_true hook_hangs || fail "--pre-down does not run"
	kill -STOP "${keeper[$old]}"
	pull "$old"
	moves "a cut"
	! hook_hangs || fail "a hook outlives the lease"
	mend "$old"
	old=$at
	pull "$old"
	moves "a second cut"
	is "$(last_hooks)" "up $old 0 up $at 0" "the hooks of a cut"
	never_two
}
t "a hook ends with the lease, also if the keeper is frozen, and delays no failover" t_hooks_lease 4

t_hooks_fail() {
	local next
	hooked 3 --hook-timeout 2s
	next=$((at % 3 + 1))
	echo 'exit 3' >"$TMP/down.$at"
	echo 'sleep 700' >"$TMP/up.$next"
	ctl "$at" transfer g $next
	keeper_says "$at" '--pre-down exited with status 3'
	keeper_says "$at" 'not fit: pausing'
	keeper_says $next '--post-up timed out'
	at=$next
	moves "a failed hook"
	! hook_hangs || fail "a hook outlives its timeout"
	refused 2 '10m at most' ctl 1 lead g --post-up true --hook-timeout 11m
}
t "a hook that fails or hangs makes its node unfit" t_hooks_fail 4

t_hooks_alone() {
	echo "sleep 1; echo failed >>$TMP/order; exit 1" >"$TMP/hook"
	keepers_up 1 --stop 1s --post-up "sh $TMP/hook" -- sh -c "echo command >>$TMP/order; exec sleep 600"
	keeper_says 1 'still starting'
	state_is 1 starting || fail "the service is not starting while its hook runs"
	reports 1 degraded
	echo "echo succeeded >>$TMP/order" >"$TMP/hook"
	reports 1 running
	until_true grep -q command "$TMP/order"
	is "$(xargs <"$TMP/order") $(n_starts)" "failed succeeded command 1" "the order, and the starts"
}
t "the command starts after a successful --post-up, which is repeated if no node is better" t_hooks_alone 4

t_hooks_everywhere() {
	local i last
	keepers_up 3 --post-up "test -e $TMP/mended"
	for i in 1 2 3; do ctl $i set g Priority=$((4 - i)); done
	for i in 1 2 3; do keeper_says $i '--post-up exited with status 1'; done
	sleep 2
	last=$(holder)
	sleep 60
	isnt "$(holder)" "" "the holder"
	is "$(holder) $(n_starts)" "$last 3" "the holder and the starts"
	state_is 1 degraded || fail "a failing hook is not reported"
	touch "$TMP/mended"
	until_true has_address 1 || fail "the preferred node does not get the address back"
	reports 2 running
}
t "a hook that fails everywhere is tried once on each node, and then the address stays" t_hooks_everywhere 4

t_hooks_slow() {
	local first
	keepers_up 3 --hook-timeout 10m --post-up 'sleep 70' --pre-down 'sleep 700'
	any_keeper_says 'still starting'
	first=$(holder)
	sleep 60
	state_is $((first % 3 + 1)) starting || fail "the service is not starting while its hook runs"
	reports $((first % 3 + 1)) running
	is "$(holder) $(n_starts)" "$first 1" "the holder and the starts"
	ctl "$first" down g 2>"$TMP/err"
	is "$(output cat "$TMP/err")" "" "the messages of raftctl down"
	keeper_says "$first" '--pre-down timed out after 45000 ms'
}
t "--post-up may take minutes, --pre-down gets 45 s, and raftctl down waits for it" t_hooks_slow 4

has_route() { [ -n "$(ip -n n1 route show default)" ]; }

t_hooks_return() {
	client_net_up
	ip -n n1 addr flush dev eth1
	ADDRESSES=(--address 10.88.0.100/24%eth1)
	keepers_up 1 --post-up "ip route replace default via 10.88.0.4 && echo >>$TMP/hooks"
	reports 1 running
	ip -n n1 addr flush dev eth1
	until_true has_route || fail "the route does not come back with the address"
	# Freeze raftctl lead while the link goes down and up, so that it never sees the down state.
	kill -STOP "${keeper[1]}"
	printf 'link set eth1 %s\n' down up | ip -n n1 -batch -
	sleep 1.5
	! has_route || fail "the route has survived the restart of its link"
	kill -CONT "${keeper[1]}"
	until_true has_route || fail "the route does not come back with the link"
	sleep 25
	is "$(wc -l <"$TMP/hooks") $(n_starts)" "3 1" "the hooks and the starts"
}
t "--post-up runs again when the address or its link returns" t_hooks_return 4

t_hooks_stop() {
	unset HOME
	keepers_up 1 --post-up "sleep 700 & echo \$HOME >$TMP/order" --pre-down "sleep 1; echo hook >>$TMP/order" -- \
		sh -c "trap 'echo signal >>$TMP/order; exit' TERM; sleep 600 & wait"
	reports 1 running
	keeper_says 1 '--post-up left processes in the background'
	! hook_hangs || fail "a hook's child is not killed"
	kill "${keeper[1]}"
	wait "${keeper[1]}" || :
	is "$(xargs <"$TMP/order")" "/root hook signal" "a hook's HOME, and the order of a stop"
}
t "a hook's killed children are reported, and --pre-down comes before the signal of a stop" t_hooks_stop 4

t_hooks_reload() {
	keepers_up 1 --stop 1s --post-up 'sleep 2' -- sh -c "trap 'echo reloaded >&2' HUP; while :; do sleep 1d & wait; done"
	keeper_says 1 'still starting'
	kill -HUP "${keeper[1]}"
	sleep 4
	state_is 1 running && ! grep reloaded "$TMP/keeper.1" || fail "the program got an old signal: $(<"$TMP/keeper.1")"
	kill -HUP "${keeper[1]}"
	keeper_says 1 reloaded
}
t "a reload during --post-up is dropped, and a later one reaches the program" t_hooks_reload 4

t_hooks_no_link() {
	preferred_holder --hook-timeout 45s --pre-down "sleep 8; touch $TMP/worked; sleep 700"
	client_link 1 down
	keeper_says 1 '--pre-down timed out after 10000 ms'
	[ -e "$TMP/worked" ] || fail "--pre-down got no time"
	reports 1 running
}
t "after the loss of a link, --pre-down gets only the default time" t_hooks_no_link 4

# On Linux 7.3, cgroup.events can still say "populated" when the last process has been reaped. That
# moment is too short for a test, so the hook and the command cover the file until they have exited.
t_leftovers_told() {
	local cover
	rm -rf /run/raft
	cluster g 1
	echo 'populated 1' >"$TMP/events"
	cover="events=/sys/fs/cgroup\$(sed -n 's/^0:://p' /proc/self/cgroup)/cgroup.events
		mount --bind $TMP/events \$events; echo \$events >>$TMP/covered"
	ctl 1 lead g --post-up "$cover" -- sh -c "$cover" 2>"$TMP/keeper.1" &
	keeper_says 1 'does not end'
	xargs umount <"$TMP/covered"
	wait $!
	is "$(wc -l <"$TMP/covered")$(matching 'left' cat "$TMP/keeper.1")" 2 "the covers, and the reports without leftovers"
	ctl 1 lead g --post-up 'sleep 1d &' -- sh -c 'sleep 1d &' 2>"$TMP/keeper.1"
	keeper_says 1 'post-up left processes in the background'
	keeper_says 1 'must stay in the foreground'
}
t "leftover processes of a hook or a command are reported only if there are any" t_leftovers_told 1
