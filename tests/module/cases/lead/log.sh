# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# log.sh - raftctl lead writes to the Raft log whenever it starts a service. These cases test
# services that keep failing or moving, and logs that fill up.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"
# shellcheck source=tests/module/space.sh
. "$TOP/tests/module/space.sh"

failing_service() {
	rm -rf /run/raft
	cluster g "$1" -s 1M
	ADDRESSES=()
	SERVICE=(--stop 1s --check true -- sh -c "echo >>$TMP/starts; test -e $TMP/mended && exec sleep 1d")
}
# old_starts N: proposes N records of raftctl lead, as many restarts of a service would.
old_starts() { seq -f 'lead release line=9%0130g' "$1" | propose g 1 -q --batch 50; }

t_lead_log() {
	local i
	failing_service 3
	for i in 1 2; do hold $i "${SERVICE[@]}"; done
	for i in {1..12}; do old_starts 1000; sleep 2; done
	any_keeper_says 'no restart for 16 s'
	[ "$(wc -l <"$TMP/starts")" -le 12 ] || fail "restarts do not slow down"
	for i in 1 2 3; do at_least $i first 6000 || fail "the log of node $i is not compacted"; done
	touch "$TMP/mended"
	reports 3 running
}
t "the log of a failing service is compacted, also on a voter without a keeper" t_lead_log

t_lead_foreign_command() {
	failing_service 1
	ctl 1 propose -g g 'lead the way'
	until shows_now 1 snapshot_wanted yes; do old_starts 200; done
	hold 1 "${SERVICE[@]}"
	sleep 25
	keeper_says 1 'no restart for 32 s'
	refused 1 'full' old_starts 5000
	# Single commands may still fit after a batch was refused. Use up that space too.
	while old_starts 1 2>/dev/null; do :; done
	refused 1 'the log is full.*RetainEntries' ctl 1 lead g --status
	status_says 1 'the service cannot move.*RetainEntries'
	is "$(raft_log g 1 | sed -n 1p)" 'lead the way' "the first command"
	touch "$TMP/mended"
	ctl 1 set g RetainEntries=100
	# Allow time for the backoff with which raftctl lead restarts the service.
	RAFT_PATIENCE=120 reports 1 running
}
t "another program's command is kept, and restarts slow down further instead" t_lead_foreign_command 1

t_lead_flaps() {
	local i old
	rm -rf /run/raft
	client_net_up
	cluster g 3 -s 1M
	ctl 1 propose -g g 'lead the way'
	for i in 1 2 3; do hold $i; done
	reports 1 running
	for i in {1..70}; do
		old=$(raft_wait_leader g 1 2 3)
		client_link "$old" down
		sleep 1
		client_link "$old" up
		sleep 0.3
	done
	reports 1 running
	shows_now 1 full no || fail "the log is full"
	keeper_says $((old % 3 + 1)) 'nearly full.*RetainEntries'
	client_link "$old" down
	until_true no_address "$old" || fail "a lasting fault does not move the address"
	reports "$old" running
}
t "flapping links do not fill a log that has another program's command" t_lead_flaps 4

# full_log SIZE: runs raftctl lead with a floating address on three nodes, and fills their logs with
# the commands of another program.
full_log() {
	local i
	rm -rf /run/raft
	client_net_up
	cluster g 3 -s "$1"
	for i in 1 2 3; do hold $i; done
	sleep 6
	reports 1 running
	leader=$(holder)
	fill_up "$leader"
	shows "$leader" full yes
}

t_lead_reserve() {
	local i old
	full_log 16M
	for i in {1..6}; do
		old=$(holder)
		client_link "$old" down
		sleep 1
		client_link "$old" up
		no_address "$old" && state_is "$old" running || fail "failover $i waits: $(tail -n 4 "$TMP"/keeper.*)"
	done
	for i in {1..40}; do
		old=$(raft_wait_leader g 1 2 3)
		client_link "$old" down
		sleep 0.7
		client_link "$old" up
		sleep 0.3
	done
	any_keeper_says 'nearly full'
	sleep 20
	old=$(holder)
	client_link "$old" down
	sleep 1
	no_address "$old" && state_is "$old" running || fail "a failover after a rest waits: $(tail -n 4 "$TMP"/keeper.*)"
}
t "on a full log, occasional failovers are prompt, and flapping spares the reserve" t_lead_reserve 4

t_lead_reserve_spent() {
	local i term
	full_log 1M
	while echo 'lead release line=1' | propose g "$leader" -q 2>/dev/null; do :; done
	ctl "$leader" transfer g
	sleep 5
	term=$(raft_get g 1 term)
	sleep 30
	is "$(raft_get g 1 term)" "$term" "the term while no keeper can claim"
	! grep 'asks for the lead' "$TMP"/keeper.* || fail "a keeper asks for a useless election"
	for i in 1 2 3; do refused 1 'the log is full.*RetainEntries' ctl $i lead g --status; done
	for i in 1 2 3; do ctl $i set g RetainEntries=5; done
	reports "$(raft_wait_leader g 1 2 3)" running
}
t "keepers hold no elections once the reserve is spent, and their advice helps" t_lead_reserve_spent 4

t_lead_full_standby() {
	local i
	rm -rf /run/raft
	client_net_up
	cluster g 3 -s 1M
	for i in 1 2; do ctl $i set g RetainEntries=5; hold $i; done
	reports 3 running
	leader=$(holder)
	for i in {1..17}; do propose g "$leader" -q < <(commands_of 60000 | head -n 1); done
	shows 3 full yes
	rotate 1 1 2
	reports "$leader" running
	refused 1 "this node's log is full: ask the leader" ctl 3 lead g --status
}
t "a full standby does not deny a service that has moved without it" t_lead_full_standby 4

t_lead_retention() {
	local first standby
	rm -rf /run/raft
	client_net_up
	cluster g 3 RetainEntries=10
	hold "$leader" --stop 1s
	reports "$leader" running
	first=$leader standby=$((leader % 3 + 1))
	lines other 300 | propose g "$first" -q --batch 50
	reports $standby unknown
	hold $standby --stop 1s
	sleep 8
	is "$(holder) $(n_starts)" "$first 1" "the holder and the starts"
	kill "${keeper[$first]}"
	until_true has_address $standby || fail "the standby does not take over"
}
t "a standby leaves the service alone after retention has dropped the claim" t_lead_retention 4
