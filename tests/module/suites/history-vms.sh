#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# history-vms.sh [NODES] - checks linearizability like history.sh, but with one VM per node (default
# 3). Machines lose power and reboot, freeze, stop or lose their network, and members are removed
# and added. Above all, a leader whose machine was paused must not serve stale reads. TAP on stdout.
#
#   [HISTORY_SECONDS=300] [SEED=N] [ONLY=t_NAME] history-vms.sh [NODES]
#
# A machine can be paused in two ways. If it is frozen (SIGSTOP to QEMU), its clocks advance, as in
# a suspend. If it is stopped (by QEMU's monitor, as for a snapshot or a migration), all its clocks
# stop too, even CLOCK_BOOTTIME. A lease cannot expire then, so leases are unsafe on such machines.
# Barriers without a lease do not depend on clocks.
#
# A resumed machine hears from the new leader within about a millisecond, which leaves little time
# for a stale read. So the tests are repeated with the link down, where the old leader has only its
# clock. Lease reads on a stopped machine must then be caught as stale. That confirms the
# limitation, and shows that the other tests can detect stale reads.
#
# The guests' clocks differ, so the histories use the host's clock: "history tick" writes it to a
# file that all machines read.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"
export VMS=3			# for machines.sh: one machine for each node
mapfile -t NODES < <(seq "${1:-3}")
n=${#NODES[@]}
HISTORY_SECONDS=${HISTORY_SECONDS:-300}
RANDOM=${SEED:=$((RANDOM % 32768))}
echo "# SEED=$SEED HISTORY_SECONDS=$HISTORY_SECONDS"
tmp=$(mktemp -d)
out=build/histories-vms
ticker='' run=0
# shellcheck source=tests/tap.sh
. "$LAB/../../tests/tap.sh"
machine_trouble() { tap_fail "$*"; exit 1; }
# shellcheck source=tools/lab/demo/machines.sh
. "$LAB/demo/machines.sh"
cleanup() {
	[ -z "$ticker" ] || kill "$ticker" 2>/dev/null || :
	machines_off
	rm -rf "$tmp"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

monitor() { echo "$2" | socat - "unix:$tmp/vm$1/monitor" >/dev/null; }
qemu() { kill "-$2" "$(cat "$tmp/vm$1/pid")"; }
others() { printf '%s\n' "${NODES[@]}" | grep -vx "$1" | tr '\n' ' '; }
addr() { echo "$1=10.77.0.$1:7000"; }

# boot NODE...: boot the machines, and start their nodes.
boot() {
	local i
	for i; do
		switch_on "$i"
		ln "$tmp/clock" "$tmp/vm$i/clock"
	done
	wait_ready "$@" || machine_trouble "boot"
	# There is no compaction, so the log must hold the whole run.
	for i; do ask "$i" "modprobe sch_netem; raft_conf demo $n -s 96M; raft_up demo $i"; done
}

# --- Clients -----------------------------------------------------------------

OPTIONS=()		# options for history.c
MODEL=register

# The clients are niced, because on one slow CPU they would starve the fault injection.
clients() { # clients NODE...
	local i
	for i; do
		run=$((run + 1))
		ask "$i" "(nice -n 10 $top/build/history -g demo -i $i -r $run -s $SEED -j -C /mnt/out/clock ${OPTIONS[*]} $MODEL /mnt/out/history 2>/mnt/out/clients.err & echo \$! >/run/clients; rc=0; wait \$! || rc=\$?; echo \$rc >/mnt/out/clients.rc) >/dev/null 2>&1 &"
		ask "$i" "until_true test -s /mnt/out/history"
		ask "$i" "while :; do ctl $i events demo || sleep 0.2; done >>/mnt/out/events 2>/dev/null & echo \$! >/run/events"
	done
}

# keep NODE: save the node's history so far, without a torn last line, and the terms that it led.
keep() {
	local file=$tmp/vm$1/history
	if [ -n "$(tail -c 1 "$file")" ]; then sed '$d' "$file"; else cat "$file"; fi >>"$tmp/seen"
	grep -w role:leader "$tmp/vm$1/events" | grep -oP "\bterm:\d+(?= )" | sed "s/$/ $1/" >>"$tmp/leaders"
}

done_ops() { grep -cE "^[0-9]+ [0-9]+ [0-9]+ $2" "$tmp/vm$1/history" || :; }
more_ops() { # more_ops N NODE REGEX
	local end=$((SECONDS + 300)) before
	before=$(done_ops "$2" "$3")
	until [ $(($(done_ops "$2" "$3") - before)) -ge "$1" ]; do
		[ $SECONDS -lt $end ] || machine_trouble "node $2: not $1 operations"
		sleep 0.2
	done
}

clients_end() {
	local i
	for i in "${NODES[@]}"; do ask "$i" "kill \$(cat /run/clients /run/events)"; done
	for i in "${NODES[@]}"; do
		ask "$i" "while [ ! -e /mnt/out/clients.rc ]; do sleep 0.1; done"
		[ "$(cat "$tmp/vm$i/clients.rc")" = 0 ] || machine_trouble "clients: $(cat "$tmp/vm$i/clients.err")"
		keep "$i"
		rm "$tmp/vm$i"/{history,clients.rc,events}
	done
}

# judge NAME CODE [LEAST]: check the history with judge.sh, which must exit with CODE. Clients log a
# "#?" line before each write. If no result follows, the machine lost power during the write, and
# the outcome counts as unknown.
judge() {
	local rc=0 twice
	twice=$(sort -u "$tmp/leaders" | cut -d' ' -f1 | uniq -d)
	[ -s "$tmp/leaders" ] && [ -z "$twice" ] || machine_trouble "$1: no leader was seen, or two in $twice"
	awk '
		$1 == "model" { if (!seen++) print; next }
		$1 == "#?" { value = $6; sub(/^#\? /, ""); noted[value] = $0; next }
		{ print }
		$4 ~ /write|append/ { delete noted[$5] }
		END { for (v in noted) print noted[v] }
	' "$tmp/seen" >"$out/$1.history"
	cat "$tmp/nemesis" >>"$out/$1.history"
	tests/module/suites/judge.sh "$out/$1.history" "${3:-5}" >"$tmp/verdict" || rc=$?
	sed "s|^|# |; s|$out/||; 1q" "$tmp/verdict"
	[ $rc = "$2" ] && return
	sed 's/^/# /' "$tmp/verdict"
	machine_trouble "$1: judge.sh says $rc, not $2; see $out/$1.history"
}

# --- Faults: KIND_begin NODE, KIND_end NODE ----------------------------------

note() {
	printf '# %s %s\n' "$(od -An -t u8 -N 8 "$tmp/clock" | tr -d ' ')" "$*" >>"$tmp/nemesis"
}

kill_begin() { power_off "$1"; keep "$1"; }
kill_end() { boot "$1"; clients "$1"; }

stop_begin() { monitor "$1" stop; }
stop_end() { monitor "$1" cont; }

freeze_begin() { qemu "$1" STOP; }
freeze_end() { qemu "$1" CONT; }

cut_begin() { ask "$1" "ip link set eth0 down"; }
cut_end() { ask "$1" "ip link set eth0 up"; }

slow_begin() { ask "$1" "tc qdisc replace dev eth0 root netem delay 80ms 60ms loss 15% duplicate 10% reorder 20%"; }
slow_end() { ask "$1" "tc qdisc del dev eth0 root"; }

down_begin() { ask "$1" "raft_down demo $1"; }
down_end() { ask "$1" "raft_up demo $1"; }

# order NODE ARGS...: run raftctl on the leader, or on NODE if NODE knows no leader. Ignore
# failures.
order() {
	local node=$1
	shift
	learn "$node" "raft_get demo $node leader"
	[ "$REPLY" = 0 ] || node=$REPLY
	ask "$node" "timeout -s KILL 15 $top/build/raftctl $* -g demo 2>&1 || :" >/dev/null
}

transfer_begin() { order "$1" transfer "$1"; }
transfer_end() { order "$1" transfer; }

remove_begin() { order "$1" member remove "$1"; }
remove_end() { order "$(others "$1" | cut -d' ' -f1)" member add "$(addr "$1")"; }

demote_begin() { order "$1" member demote "$1"; }
demote_end() { order "$1" member promote "$1"; }

# Inject one fault. All random values are drawn first, so that SEED determines the schedule.
trouble() { # trouble KIND...
	local node kind role hold_ms
	kind=$((RANDOM % $# + 1)) node=$((RANDOM % n + 1)) role=$((RANDOM % 2)) hold_ms=$((RANDOM % 5000 + 500))
	kind=${!kind}
	if [ $role = 1 ]; then
		learn "$node" "raft_get demo $node leader"
		[ "$REPLY" = 0 ] || node=$REPLY
	fi
	note "$kind $node for $hold_ms ms"
	"${kind}_begin" "$node"
	sleep "$((hold_ms / 1000)).$(printf %03d $((hold_ms % 1000)))"
	note "end of $kind $node"
	"${kind}_end" "$node"
}

# Make every node a voter again.
heal() {
	local i
	note heal
	for i in "${NODES[@]}"; do
		until learn "$i" "echo \$(raft_get demo $i member) \$(raft_get demo $i role)" && [[ $REPLY = yes* && $REPLY != *learner ]]; do
			demote_end "$i"
			remove_end "$i"
		done
	done
}

# Recreate the group, because a history must start from the empty state.
fresh() {
	local i
	for i in "${NODES[@]}"; do ask "$i" "raft_down demo $i; rm -f /lab/raft/demo.*.log"; done
	for i in "${NODES[@]}"; do ask "$i" "raft_up demo $i"; done
	: >"$tmp/seen"
	: >"$tmp/leaders"
	: >"$tmp/nemesis"
	clients "${NODES[@]}"
}

# history_of NAME KIND...: inject these kinds of faults for a while, then check the history.
history_of() {
	local name=$1 end
	shift
	fresh
	end=$((SECONDS + HISTORY_SECONDS))
	while [ $SECONDS -lt $end ]; do trouble "$@"; done
	heal
	clients_end
	judge "$name" 0 100
}

link() { monitor "$1" "set_link n0 $2"; }

# still HOW [pulled]: pause the leader's machine until a new leader has committed writes, then
# resume it. With "pulled", its link stays down for three more seconds.
still() {
	local old other how=${2:-}
	fresh
	more_ops 5 1 '0/read'
	learn 1 "wait_other 1 0"
	old=${REPLY% *}
	read -r other _ <<<"$(others "$old")"
	[ -z "$how" ] || link "$old" off
	"$1_begin" "$old"
	ask "$other" "wait_other $other $old" >/dev/null
	more_ops 20 "$other" '0/write'
	"$1_end" "$old"
	[ -z "$how" ] || { sleep 3; link "$old" on; }
	more_ops 20 "$old" '0/read'
	clients_end
}

t_stop() {
	MODEL=register OPTIONS=(-k 1 -w 20 -t 5 -l 0)
	still stop
	judge stopped 0
	tap_pass "a leader's machine is stopped and goes on, its clocks stood still: no stale barrier"
}

t_freeze() {
	MODEL=register OPTIONS=(-k 1 -w 20 -t 5 -l 100)
	still freeze
	judge frozen 0
	tap_pass "a leader's machine is frozen and wakes up, its clocks went on: no stale read, by lease neither"
}

t_stop_pulled() {
	MODEL=register OPTIONS=(-k 1 -w 20 -t 5 -l 0)
	still stop pulled
	judge stopped-pulled 0
	tap_pass "a leader's machine is stopped and goes on without its link: no stale barrier"
}

t_freeze_pulled() {
	MODEL=register OPTIONS=(-k 1 -w 20 -t 5 -l 100)
	still freeze pulled
	judge frozen-pulled 0
	tap_pass "a leader's machine is frozen and wakes up without its link: no stale read, by lease neither"
}

# Lease reads must be stale after a VM's clocks have stopped, as the manual warns. This verifies
# that the suite detects stale reads and that the clocks really stop. It does not test the module.
t_stop_lease() {
	MODEL=register OPTIONS=(-k 1 -w 20 -t 5 -l 100)
	still stop pulled
	judge stopped-lease 1
	tap_pass "a leader's machine is stopped and goes on without its link: its lease lies, and that is seen"
}

t_random_stop() {
	MODEL=list OPTIONS=(-l 0)
	history_of machines-list kill stop freeze cut slow down transfer remove demote
	tap_pass "list: $n machines in trouble, linearizable"
}

t_random_lease() {
	MODEL=register OPTIONS=(-l 50)
	history_of machines-register kill freeze freeze cut slow down transfer remove demote
	tap_pass "register: $n machines in trouble, leases too, linearizable"
}

ko=$(tools/lab/module.sh stock)
make -s tools build/history
mkdir -p "$out"
build/history tick "$tmp/clock" &
ticker=$!
machines_new
boot "${NODES[@]}"
for t in ${ONLY:-t_stop t_freeze t_stop_pulled t_freeze_pulled t_stop_lease t_random_stop t_random_lease}; do "$t"; done
tap_done
