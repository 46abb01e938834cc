#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# fence.sh - raftctl lead --fence: the kernel panics before a second instance of the service starts,
# and only if the first cannot be stopped. Each scenario of fence-guest.sh boots its own machine.
# Time is simulated, so a busy host cannot trigger the fence. TAP on stdout.
#
#   fence.sh [STORY...]      by default all
set -eu
cd "$(dirname "$0")/../../.."
. tests/module/service.sh
. tests/tap.sh
RAFT_KO=${RAFT_KO:-$(tools/lab/module.sh um --faults)}
export RAFT_KO
only=$*

lives() { [ "$rc" = 0 ]; }
panics() { [ -e "$out/doomed" ] && grep -q 'Kernel panic.*raft: g: fenced: node 1' "$out/log"; }

# story NAME lives|panics TEXT: run scenario NAME, and check that the guest survives or panics.
story() {
	local out=build/fence/$1 rc=0
	[[ -z $only || " $only " == *" $1 "* ]] || return 0
	TICKS=$out/ticks
	rm -rf "$out"
	mkdir -p "$out"
	touch "$TICKS"
	tools/lab/boot.sh -o "$out" tests/module/suites/fence-guest.sh "$1" >"$out/log" 2>&1 || rc=$?
	if "$2" && [ -z "$(output two)" ]; then
		tap_pass "fence: $3"
	else
		tap_fail "fence: $3"
		{ echo "the machine ended with $rc"; two; tail -n 25 "$out/log"; } | sed 's/^/# /'
	fi
}

story refused lives "wrong arguments, missing rights and a group without a key are refused"
story spared lives "no panic while the keeper or its guard can stop the service"
story standby lives "no panic if --standby takes longer than --stop"
story alone lives "no panic at the only voter, even if its lease expires"
story rtnl_running lives "no panic if a driver holds the network lock, and the keeper blocks"
story rtnl_stopped lives "no panic if the keeper is asked to exit meanwhile"
story rtnl_frozen lives "no panic if the keeper is frozen meanwhile"
story rtnl_killed lives "no panic if the keeper is killed meanwhile"
story rtnl_unkillable panics "a driver holds the network lock, and the program cannot be killed"
RAFT_MUTANT=gate-not-offered story rtnl_ungated panics "a driver holds the network lock, and the address has no gate"
story mounted lives "no panic if the program's private mount ends with it"
story visited panics "a visitor keeps the program's disk mounted"
story visited_frozen panics "a visitor keeps that mount, and the keeper is frozen"
story cached lives "no panic if a cached write reaches its raw disk in time"
story cached_stalled panics "a cached write waits for a stalled disk"
story cut panics "keeper and guard stand still, and the node is cut off"
story paused panics "the module's own thread stands still, too"
story again panics "the node leads again, in a later term"
story longer panics "the election time-out has grown since the claim"
tap_done
