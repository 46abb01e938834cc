# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# hooks.sh - raftctl lead --post-up and --pre-down.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# A hook notes its node, its token, and whether the client reaches the address at its end.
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
	refused 2 '45s at most' ctl 1 lead g --post-up true --hook-timeout 1m
}
t "a hook that fails or hangs makes its node unfit" t_hooks_fail 4

t_hooks_alone() {
	echo "sleep 1; echo hook >>$TMP/order; exit 1" >"$TMP/up.1"
	hooked 1 -- sh -c "echo command >>$TMP/order; exec sleep 600"
	reports 1 degraded
	stays 1 "after a failed hook"
	rm "$TMP/up.1"
	reports 1 running
	is "$(xargs <"$TMP/order")" "hook command" "the order"
}
t "the command starts after --post-up, which is repeated if no node is better" t_hooks_alone 4
