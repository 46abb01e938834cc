#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# fence-vms.sh - raftctl lead --fence on three VMs with Debian's kernel. A machine that cannot stop
# its service must panic before another machine starts it. TAP on stdout.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"
export VMS=3
NODES=(1 2 3)
tmp=$(mktemp -d)
# shellcheck source=tests/tap.sh
. "$LAB/../../tests/tap.sh"
machine_trouble() { tap_fail "fence: $*" "$tmp"/vm?/keeper; exit 1; }
# shellcheck source=tools/lab/demo/machines.sh
. "$LAB/demo/machines.sh"
trap 'machines_off; rm -rf "$tmp"' EXIT

# starts NODE...: wait until the service runs on one of the nodes, and set $at to that node.
starts() {
	local end=$((SECONDS + 300))
	while [ $SECONDS -lt $end ]; do
		for at; do [ ! -s "$tmp/vm$at/ticks" ] || return 0; done
		sleep 0.05
	done
	machine_trouble "the service does not start"
}

ko=$(tools/lab/module.sh stock)
make -s tools build/module-ticker
key=$(build/raftctl genkey)
machines_new
for i in "${NODES[@]}"; do switch_on "$i"; done
wait_ready "${NODES[@]}" || machine_trouble "boot"
for i in "${NODES[@]}"; do
	ask "$i" "umask 077; echo $key >/run/key; RAFT_ET=3s raft_conf demo 3 Keys=/run/key; raft_up demo $i
		sysctl -q kernel.panic=0
		ctl $i lead demo --fence -- $top/build/module-ticker /mnt/out/ticks $i 2>/mnt/out/keeper &"
done
starts "${NODES[@]}"
first=$at
ask "$first" "echo freezer >/sys/power/pm_test; echo freeze >/sys/power/state && exit 1
	dmesg | grep -q 'stays awake while the fence is armed'"
tap_pass "fence: the machine of the service refuses to suspend"

# Trigger the fence with the test that use/failover-program.rst suggests to operators.
send "$first" "pkill -STOP raftctl; ctl $first transfer demo"
starts $((first % 3 + 1)) $(((first + 1) % 3 + 1))
written=$(stat -c %s "$tmp/vm$first/ticks")
timeout 120 tail --pid "${pids[first]}" -f /dev/null || machine_trouble "machine $first does not restart"
grep -aq 'Kernel panic.*raft: demo: fenced' "$tmp/vm$first.log" || machine_trouble "machine $first was not fenced"
[ "$(stat -c %s "$tmp/vm$first/ticks")" = "$written" ] || machine_trouble "two ran at once"
tap_pass "fence: the machine restarts, and only then another one starts the service"
tap_done
