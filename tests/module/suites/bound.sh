#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# bound.sh [FAULT...] - rule 9: the kernel's memory does not grow with the log, whatever fault a
# leader or a follower has. TAP on stdout.
#
# The logs are ten times as large as the bound, and each fault gets a load of twice the bound. The
# three nodes share the kernel, so the bound is for all of them. One leader has 16.5 MiB of
# unwritten entries, which take 19 MiB in whole pages. Each node has 5 MiB for its cache, its
# proposals and the buffers that tuning.rst lists.
# machine: um-sim --faults -m 2560 -t 1800
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
export TMP=/run/t
LOG=/run/t.log TEST_LIMIT=3000
for file in lib shared slow_disk; do
	# shellcheck disable=SC1090
	. "$TOP/tests/module/$file.sh"
done
touch "$LAB_EXPECT"

BOUND=34	# MiB
FAULTS=${*:-slow_disk hung_disk disk_error unreadable paused partition deaf mute lossy crash lost_snapshot}

# --- Faults of node 1. Each FAULT_end first checks that the fault has struck. -----

inject() { echo "${*:2}" >"$(hooks "$1")"; }
restart() { ctl 1 down g --no-transfer; raft_up g 1; }
is_behind() { (($(raft_get g "${1:-1}" durable) + 100 < $(raft_get g 2 commit))) || fail "the fault has held no node back"; }
bridge_tc() { nsenter --net=/run/netns/labbr tc qdisc "$@"; }

slow_disk_begin() { disk_delay 200; }
slow_disk_end() { is_behind; disk_delay 0; }
hung_disk_begin() { inject 1 stall 0; }
hung_disk_end() { is_behind; inject 1 disk-ok; }
disk_error_begin() { inject 1 error; }
disk_error_end() { node_failed 1; restart; }
# Node 3 falls behind, and then needs entries that node 1 cannot read back.
unreadable_begin() { inject 1 unread; pull 3; }
unreadable_end() { is_behind 3; mend 3; sleep 5; inject 1 disk-ok; }
paused_begin() { inject 1 pause; }
paused_end() { is_behind; inject 1 resume; }
partition_begin() { pull 1; }
partition_end() { is_behind; mend 1; }
deaf_begin() { bridge_tc add dev v1 root netem loss 100%; }
deaf_end() { is_behind; bridge_tc del dev v1 root; }
mute_begin() { ns 1 tc qdisc add dev eth0 root netem loss 100%; }
mute_end() { is_behind; ns 1 tc qdisc del dev eth0 root; }
lossy_begin() { bridge_tc add dev v1 root netem delay 1ms 1ms loss 3% duplicate 3%; }
lossy_end() { nsenter --net=/run/netns/labbr tc -s qdisc show dev v1 | grep 'dropped [1-9]'; bridge_tc del dev v1 root; }
crash_begin() { inject 1 crash torn; }
crash_end() { is_behind; restart; }
lost_snapshot_begin() {
	local i
	for i in 2 3; do inject $i drop snapshot 1 0; done
	ctl 1 down g --no-transfer
	rm "$RAFT_DIR"/g.1.snap.?
	raft_up g 1
}
lost_snapshot_end() {
	shows 1 applied 0
	inject 2 undrop
	inject 3 undrop
}

# --- The test --------------------------------------------------------------------

# Prints the KiB that are neither free nor reclaimable, and belong to no file or process. The slab
# counters would miss large received commands, which get whole pages. Starting no process keeps this cheap.
unreclaimable() {
	local text field kib
	read -rd '' text </proc/meminfo || :
	[[ $text =~ MemTotal:\ +([0-9]+) ]]
	kib=${BASH_REMATCH[1]}
	for field in MemFree Active Inactive SReclaimable KernelStack PageTables; do
		[[ $text =~ $field:\ +([0-9]+) ]]
		kib=$((kib - BASH_REMATCH[1]))
	done
	echo $kib
}

sample() {
	while :; do
		unreclaimable >>"$TMP/samples"
		read -r -t 0.05 -u "$RAFT_SILENT_PIPE" _ || :
	done
}

# Makes room for the next load, but keeps four times the bound in the logs.
compact() {
	local i
	raft_level g 1 2 3
	for i in 1 2 3; do until_true snap $i --empty --keep $((4 * BOUND * 32)); done
}

t_bound() {
	local fault leads port base peak over=''
	set_mtu 9000
	slow_cluster $((10 * BOUND)) Memory=1M MaxUncommitted=512K MaxInflightBytes=512K ProposeTimeout=60s
	# Evicted entries wait for an RCU grace period. In simulated time, a network without delay
	# would deliver a whole backlog within one period.
	for port in v2 v3; do bridge_tc add dev $port root netem delay 5ms; done
	# MemFree omits the free pages that a CPU caches, so keep them few.
	echo 100000 >/proc/sys/vm/percpu_pagelist_high_fraction
	base=$(unreclaimable)
	offer 1 $((5 * BOUND))
	sample &
	for fault in $FAULTS; do
		for leads in 1 2; do
			compact
			until_true ctl 2 transfer g $leads
			: >"$TMP/samples"
			"${fault}_begin"
			# The sick node's own clients may fail.
			offer 1 $((BOUND / 4)) --timeout 3s &
			offer 2 $((2 * BOUND))
			"${fault}_end"
			wait $! || :
			raft_level g 1 2 3
			sleep 0.2
			peak=$((($(sort -n "$TMP/samples" | tail -n 1) - base) / 1024))
			echo "$fault, while node $leads leads: $peak MiB" >>"$TMP/remarks"
			[ $peak -le $BOUND ] || over+=" $fault:$leads"
		done
	done
	is "$over" "" "faults that took more than $BOUND MiB"
}
t "the kernel's memory stays bounded through each fault" t_bound
tests_done
