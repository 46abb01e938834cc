# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # raft_conf reads RAFT_ET
# standby.sh - raftctl lead --standby.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# Each hook logs its node. On node I, --standby first runs the commands in $TMP/standby.I.
HOOKS=(--post-up "[ ! -e $TMP/slow.\$NODE ] || sleep 2; echo up\$NODE >>$TMP/ran"
	--standby "touch $TMP/standby.\$NODE; . $TMP/standby.\$NODE; echo standby\$NODE >>$TMP/ran")

# ran HOOKS WHEN: exactly these hooks have run since the last call, in this order.
ran() {
	is "$(xargs <"$TMP/ran")" "$1" "the hooks $2"
	: >"$TMP/ran"
}
in_standby() { local i; for i in "${@:2}"; do echo "$1" >"$TMP/standby.$i"; done; }
hook_hangs() { pgrep -xf 'sleep 700' >/dev/null; }

# two_keepers [OPTION...]: node 1 has the service, and node 2 is its standby. Node 3 only votes.
two_keepers() {
	rm -rf /run/raft
	client_net_up
	cluster g 3
	until_true ctl 1 transfer g 1
	hold 1 --stop 1s "${HOOKS[@]}" "$@"
	reports 1 running
	hold 2 --stop 1s "${HOOKS[@]}" "$@"
	sleep 2
	ran "standby1 up1 standby2" "at the start"
}

t_standby_order() {
	RAFT_ET=$STOCK_ET
	in_standby 'sleep 0.3' 1 2
	two_keepers --stop 8s
	ctl 1 transfer g 2
	sleep 2
	ran "standby1 up2" "in a planned move"
	pull 2
	until_true has_address 1
	sleep 1
	ran "standby2 up1" "with the holder cut off"
	mend 2
	sleep 12
	ran "" "after the standby's return"
	kill "${keeper[1]}"
	wait "${keeper[1]}" || :
	sleep 2
	ran "standby1 up2" "when the holder's keeper is stopped"
}
t "--standby runs at the start, in a planned move, when cut off and at a stop" t_standby_order 4

t_standby_lapse() {
	RAFT_ET=$STOCK_ET
	two_keepers --stop 8s
	# The followers' replies are lost for longer than the lease, but they still hear the leader.
	ns 1 nft 'add table ip t; add chain ip t c { type filter hook input priority 0; }'
	for _ in 1 2 3 4; do
		ns 1 nft 'add rule ip t c udp dport 7000 drop'
		sleep 0.87
		ns 1 nft flush chain ip t c
		sleep 2
	done
	isnt "$(metric 1 raft_gate_lapses_total)" 0 "the lapses"
	ran "" "after short lapses"
}
t "a short lapse of the lease runs no hook" t_standby_lapse 4

t_standby_before_claim() {
	in_standby 'sleep 8' 1
	keepers_up 1 --stop 1s "${HOOKS[@]}"
	keeper_says 1 'waits for --standby'
	state_is 1 starting || fail "during --standby: $(ctl 1 lead g --status --json)"
	reports 1 running
	ran "standby1 up1" "on a node that leads from the start"
}
t "a node takes the service only after its first --standby" t_standby_before_claim 4

t_standby_slow() {
	two_keepers --hook-timeout 60s
	in_standby 'sleep 20' 1 2
	ctl 1 transfer g 2
	sleep 1.5
	ran up2 "1.5 s after a transfer"
	keeper_says 1 'not fit: --standby has not finished'
	sleep 20
	ran standby1 "after the transfer"
	kill "${keeper[2]}"
	sleep 2
	ran up1 "2 s after the holder's keeper was stopped"
	wait "${keeper[2]}" || :
	ran standby2 "when that keeper has exited"
}
t "a slow --standby delays a transfer or a stop by a second, and still finishes" t_standby_slow 4

t_standby_fails() {
	local first next
	in_standby "echo >>$TMP/tries.\$NODE; exit 3" 1 2 3
	keepers_up 3 --stop 1s "${HOOKS[@]}" --check "test ! -e $TMP/sick.\$NODE"
	reports 1 running
	first=$(holder) next=$((first % 3 + 1))
	keeper_says $next '--standby exited with status 3'
	keeper_says $next 'not fit: --standby has failed'
	rm "$TMP"/tries.*
	sleep 31
	is "$(holder) $(n_starts) $(wc -l <"$TMP/tries.$next")" "$first 1 3" "the holder, the starts and a standby's retries"
	[ ! -e "$TMP/tries.$first" ] || fail "--standby is retried on the holder"
	touch "$TMP/sick.$first"
	until_true no_address "$first" || fail "a failing check does not move the service"
	reports 1 running
	rm "$TMP/sick.$first"
	in_standby : "$first"
	sleep 45
	is "$(metric "$first" raft_service_fit)" 1 "the fitness after a successful retry"
}
t "a --standby that fails everywhere is retried, and prevents neither the start nor a failover" t_standby_fails 4

t_standby_program() {
	two_keepers --hook-timeout 5s -- sleep 1d
	in_standby 'setsid sleep 700 & wait' 1
	ctl 1 transfer g 2
	keeper_says 1 '--standby timed out after 5000 ms'
	sleep 1
	! hook_hangs || fail "--standby outlives its timeout"
	until_true hook_hangs || fail "--standby is not retried"
	in_standby : 2
	touch "$TMP/slow.1"
	kill "${keeper[2]}"
	until_true has_address 1 || fail "the last node does not take the program"
	sleep 0.5
	! hook_hangs || fail "--standby runs beside --post-up"
	reports 1 running
	ran "up2 standby2 up1" "of the two moves"
}
t "a --standby that hangs is killed, and its node takes a program as the last resort" t_standby_program 4

hung_children() { pgrep -cx dd; }

t_standby_unkillable() {
	part db 0 1
	trap 'dmsetup resume db' EXIT
	two_keepers --hook-timeout 2s
	dmsetup suspend --noflush --nolockfs db
	in_standby 'dd if=/dev/mapper/db of=/dev/null count=1 bs=4k iflag=direct' 1
	ctl 1 transfer g 2
	keeper_says 1 'timed out'
	sleep 40
	is "$(hung_children)" 1 "the children of --standby after three retries"
	keeper_says 1 'is not started: a process of its last run cannot be killed'
	ran up2 "while the disk hangs"
	dmsetup resume db
	keeper_says 1 'not fit: --standby has failed'
	until_true grep -q standby1 "$TMP/ran" || fail "--standby is not retried after the repair"
}
t "--standby is not started beside a child of its own that cannot be killed" t_standby_unkillable 4

t_standby_beside_stuck_hook() {
	part db 0 1
	trap 'dmsetup resume db' EXIT
	two_keepers --hook-timeout 2s --pre-down 'dd if=/dev/mapper/db of=/dev/null count=1 bs=4k iflag=direct'
	dmsetup suspend --noflush --nolockfs db
	kill "${keeper[1]}"
	wait "${keeper[1]}" || :
	is "$(hung_children) $(grep -c standby1 "$TMP/ran")" "1 1" "the children of --pre-down, and the runs of --standby"
}
t "--standby still runs beside a --pre-down that cannot be killed" t_standby_beside_stuck_hook 4

t_standby_options() {
	rm -rf /run/raft
	client_net_up
	cluster g 3
	refused 2 'expected -- and a command' ctl 1 lead g --standby true
	refused 2 'takes one shell command' ctl 1 lead g --post-up true --standby true --standby false
	refused 2 'full path of ./demote' on_machine 1 'raftctl lead g --enable --post-up true --standby ./demote'
	on_machine 1 'raftctl lead g --enable --post-up true --standby "echo a b"'
	is "$(on_machine 1 'raftctl lead g --show')" "raftctl lead g --enable --post-up true --standby 'echo a b'" "the saved options"
	hold 1 --stop 1s
	reports 1 running
	hold 2 --stop 1s --standby true
	keeper_says 2 'only this node has --standby'
}
t "--standby is validated, saved, and compared with the leader's options" t_standby_options 4
