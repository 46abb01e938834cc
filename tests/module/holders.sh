# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# holders.sh - keepers of a floating address, for the cases in cases/lead. Source this file.

# shellcheck source=tests/module/service.sh
. "$TOP/tests/module/service.sh"
# shellcheck source=tests/module/address.sh
. "$TOP/tests/module/address.sh"

declare -A keeper

hold() {
	( NODE=$1 holder_at "$1" --stop 4s "${@:2}" ) 2>>"$TMP/keeper.$1" &
	keeper[$1]=$!
}

# keepers_up N [OPTION...]: starts a group of N nodes, each with a keeper (raftctl lead).
keepers_up() {
	local i
	rm -rf /run/raft
	ip -n labbr link show br1 &>/dev/null || client_net_up
	cluster g "$1"
	for ((i = 1; i <= $1; i++)); do hold $i "${@:2}"; done
}

# holders N [OPTION...]: like keepers_up, but also starts the client. $at is the node that answers.
holders() {
	keepers_up "$@"
	sleep 6
	ask 100 ping echo arp nd
	moves "the start"
}

# preferred_holder [OPTION...]: starts three keepers. Node 1 has priority, and must get the service.
preferred_holder() {
	local i
	rm -rf /run/raft
	client_net_up
	cluster g 3
	ctl 1 set g Priority=5
	for i in 1 2 3; do hold $i "$@"; done
	sleep 4
	reports 2 running
	is "$(holder) $(n_starts)" "1 1" "the first holder and the starts"
}

# stuck_program [OPTION...]: starts the service on the preferred node 1, and makes it hang in a disk read.
stuck_program() {
	part db 0 1
	trap 'dmsetup resume db' EXIT
	mkfifo "$TMP/read"
	preferred_holder --stop 1s --check "test ! -e $TMP/hung.\$NODE" "$@" -- sh -c \
		"read _ <$TMP/read; exec dd if=/dev/mapper/db of=/dev/null count=1 bs=4k iflag=direct"
	scrape 2
	dmsetup suspend --noflush --nolockfs db
	echo >"$TMP/read"
}

# forks PID fail|work: under SCHED_DEADLINE, fork() fails with EAGAIN, as it does at TasksMax.
forks() {
	if [ "$2" = work ]; then chrt -o -p 0 "$1"; else chrt -d -T 1000000 -P 10000000 -p 0 "$1"; fi
}

moves() { until_true answered_by_other "$at" || fail "no new node answers after $1: $(tail -n 4 "$TMP"/keeper.*)"; }
never_two() { is "$(output answered_twice | head -n 3)" "" "two nodes answered"; }
has_address() { [[ $(ip -n "n$1" -o addr) == *" ${2:-10.88.0.100}/"* ]]; }
no_address() { [[ $(ip -n "n$1" -o addr) != *100/* ]]; }
signal_both() { kill "-$1" "${keeper[$2]}" "$(guard_of "${keeper[$2]}")"; }
pings() { ns "$1" ping -c 1 -W 1 "$2" >/dev/null 2>&1; }
state_is() { [[ $(ctl "$1" lead g --status --json) == *"\"state\":\"$2\""* ]]; }
reports() { until_true state_is "$@" || fail "not $2: $(ctl "$1" lead g --status --json)"; }
keeper_says() { until_true grep -q -- "$2" "$TMP/keeper.$1" || fail "node $1 does not say '$2': $(tail "$TMP/keeper.$1")"; }
any_keeper_says() { until_true grep -rqs --include='keeper.*' -- "$1" "$TMP" || fail "no node says '$1'"; }
client_link() { ip -n labbr link set "s$1" "$2"; }
# move_to I: moves the address to node I by a leadership transfer.
move_to() { [ "$at" = "$1" ] || { ctl "$1" transfer g "$1" >/dev/null; moves "a transfer"; }; is "$at" "$1" "the holder"; }
# stays SECONDS WHEN: the holder keeps the address.
stays() {
	local before=$at
	sleep "$1"
	answered_by_other 0 || fail "nobody answers $2"
	is "$at" "$before" "the holder $2"
}
# holder: prints the nodes that have the address on an interface. Needs no client.
holder() { local i; for i in 1 2 3; do ! has_address $i || echo $i; done; }
n_starts() { cat "$TMP"/keeper.* | grep -c 'the service starts'; }
# metric I NAME: prints the value of this metric on node I.
metric() { ctl "$1" metrics | sed -n "s/^$2{.*} //p"; }

# still_awaited WHEN: the leader waits for node 1, well beyond the timed wait.
still_awaited() {
	sleep 10
	is "$(n_starts)" 1 "the starts $1"
	refused 1 'still stopping on node 1' ctl "$(raft_wait_leader g 1 2 3)" lead g --status
}

# node_1_leaves: runs raftctl leave on a machine that has node 1's configuration and its keeper's files.
node_1_leaves() {
	ln -s /run/raft "$TMP/node1.run"
	on_machine 1 "cp $RAFT_DIR/g.conf /etc/raft; raftctl leave g"
}

OPTIONS=()
# program_on_1 COMMAND...: node 1 runs this program with $OPTIONS, and node 2 is a standby whose program only sleeps.
program_on_1() {
	rm -rf /run/raft
	ip -n labbr link show br1 &>/dev/null || client_net_up
	cluster g 3
	until_true ctl 1 transfer g 1
	hold 1 --stop 1s "${OPTIONS[@]}" -- "$@"
	keeper_says 1 'the service runs'
	hold 2 --stop 1s -- sleep 1d
	keeper_says 2 'waits: node 1 leads'
}

# in_namespace SCRIPT: like program_on_1, for a script in a mount namespace of its own. Sets $program.
# shellcheck disable=SC2034 # the cases read it
in_namespace() {
	mkdir -p /mnt/tdb
	program_on_1 unshare --mount sh -ec "echo \$\$ >$TMP/program; $1"
	sleep 2
	program=$(<"$TMP/program")
}

# visit: a process enters the program's mount namespace, as a backup does. Sets $visitor.
# shellcheck disable=SC2034
visit() {
	nsenter -m -t "$program" sleep 1d &
	visitor=$!
	until_true test "/proc/$visitor/ns/mnt" -ef "/proc/$program/ns/mnt"
}

# moves_at_once: after a transfer, node 1 releases its claim without waiting for anything.
moves_at_once() {
	ctl 1 transfer g 2
	keeper_says 2 'the service starts'
	keeper_says 1 'the service has stopped'
	is "$(matching 'does not end|is still mounted|in flight' cat "$TMP/keeper.1")" "" "the waits of node 1"
}
