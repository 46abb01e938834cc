# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# settings.sh - the settings of a group change while its service runs.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"
# shellcheck disable=SC2034
RAFT_ET=1s

# Each setting takes these values in turn. The last one is its default.
declare -A VALUES=(
	[ElectionTimeout]='10s 100ms 30s 1s' [Heartbeat]='500ms 20ms 100ms' [LeaseDrift]='50% 1ppm 1%'
	[PreVote]='off on' [Join]='off on' [StateGroup]='root any' [ProposeTimeout]='1ms 1440m 30s'
	[MaxInflight]='1 256' [MaxInflightBytes]='1 256M 3M' [MaxBatch]='1 256 64' [MaxUncommitted]='1 1G 4M'
	[SnapshotAt]='1 100 50' [RetainEntries]='1 0' [RetainBytes]='1 0' [Memory]='1 1G 64M'
)
declare -A EXCEPTIONS=(
	[Priority]='its purpose is to move the service: see failback.sh'
	[CheckQuorum]='the lease rests on it: see t_lead_check_quorum'
)

service_up() {
	keepers_up 3 -- sleep infinity
	sleep 10
	reports 1 running
	first=$(holder)
}

# change KEY ORDER...: a timeout's effect shows only when the lease of the previous one has expired.
change() {
	local value i pause=1
	[ "$1" != ElectionTimeout ] || pause=16
	for value in ${VALUES[$1]:?add $1 to VALUES}; do
		for i in "${@:2}"; do ctl "$i" set g "$1=$value"; sleep $pause; done
		is "$(metric "$first" raft_gate_lapses_total) $(n_starts)" "0 1" \
			"lapses and starts after $1=$value on nodes ${*:2}, with leader $first"
	done
}

t_lead_settings() {
	local key keys followers
	service_up
	read -ra followers <<<"$(others 3 "$first")"
	keys=$(grep -oP '^RAFT_SETTING\w*\("\K\w+' "$TOP/kmod/lib/settings_table.h")
	for key in $keys; do
		[ -z "${EXCEPTIONS[$key]:-}" ] || continue
		change "$key" "$first" "${followers[@]}"
		change "$key" "${followers[@]}" "$first"
	done
	state_is "$first" running
}
TEST_LIMIT=1200 t "each setting goes up and down, leader first and leader last, without a lapse or a restart" t_lead_settings 4

t_lead_check_quorum() {
	local i standby
	cluster plain 1 -p 7001
	is "$(errors ctl 1 set plain CheckQuorum=off)" "" "the warnings without a service"
	service_up
	standby=$((first % 3 + 1))
	succeeds_saying 'warning: CheckQuorum = off ends' ctl $standby set g CheckQuorum=off
	keeper_says $standby 'CheckQuorum is off'
	succeeds_saying 'warning: CheckQuorum is off' ctl $standby lead g --status
	raft_conf g 3 CheckQuorum=off
	for i in $(others 3 $standby); do succeeds_saying 'warning: CheckQuorum = off ends' ctl "$i" sync "$RAFT_DIR/g.conf"; done
	sleep 10
	for i in 1 2 3; do refused 1 'CheckQuorum is off' ctl $i lead g --status; done
	for i in 1 2 3; do is "$(errors ctl $i set g CheckQuorum=on)" "" "the warnings on node $i"; done
	reports 1 running
}
t "CheckQuorum = off says that it ends the service, and on brings it back" t_lead_check_quorum 4
