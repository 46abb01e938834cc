# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# failback.sh - raftctl lead: when a preferred node takes the service back.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# cut_off I SECONDS: partitions node I at the bridge, so that its link keeps its carrier.
cut_off() {
	ip -n labbr link set "v$1" nomaster
	sleep "$2"
	ip -n labbr link set "v$1" master br0
}

returns() { until_true has_address 1 || fail "node 1 does not take the service $1"; }

t_partition_pauses() {
	preferred_holder
	ctl 1 transfer g 2
	sleep 2
	returns "after a transfer"
	! grep pausing "$TMP"/keeper.* || fail "a transfer counts as a fault"
	cut_off 1 2
	sleep 7
	no_address 1 || fail "node 1 does not pause"
	returns "after its pause"
	cut_off 1 2
	keeper_says 1 'pausing for 20 s'
	kill "${keeper[2]}" "${keeper[3]}"
	sleep 4
	is "$(holder)" 1 "the holder once no other node can serve"
}
t "a partition makes the holder pause, unless no other node can serve; a transfer does not" t_partition_pauses 4

t_partition_preempt_delay() {
	preferred_holder --preempt-delay 15s
	sleep 12
	truncate -s 0 "$TMP"/keeper.*
	cut_off 1 12
	sleep 12
	cut_off 1 0.8
	sleep 13
	is "$(n_starts)" 1 "the starts during the delay"
	returns "after the delay"
	! grep pausing "$TMP"/keeper.[23] || fail "an election or a transfer restarts a healthy node's delay"
}
t "--preempt-delay counts from the end of the last partition" t_partition_preempt_delay 4

t_failed_transfer_no_pause() {
	local fault
	preferred_holder
	fault=$(hooks 1)
	echo "drop timeout_now 0 0" >"$fault"
	refused 3 . ctl 1 transfer g 2
	keeper_says 1 'the service has stopped'
	echo undrop >"$fault"
	returns "after a failed transfer"
	! grep pausing "$TMP"/keeper.* || fail "a failed transfer counts as the holder's fault"
}
t "a lease that was given up for a failed transfer causes no pause" t_failed_transfer_no_pause 4

t_slow_standby_stays_out() {
	local i disk term
	rm -rf /run/raft
	client_net_up
	for i in 1 2 3; do part log$i $i 1; done
	RAFT_LOG=/dev/mapper/log%n cluster g 3 -s 1M
	raft_down g 1
	for i in 2 3; do hold $i; done
	reports 2 running
	term=$(raft_get g 2 term) disk=$(the_disk)
	dmsetup load log1 --table "0 2048 delay $disk 2048 0 $disk 2048 400"
	dmsetup resume log1
	raft_up g 1
	ctl 1 set g Priority=5
	hold 1
	sleep 20
	is "$(raft_get g 2 term) $(n_starts)" "$term 1" "the term and the starts"
	dmsetup load log1 --table "0 2048 linear $disk 2048"
	dmsetup resume log1
	kill "${keeper[2]}" "${keeper[3]}"
	returns "when no other node can serve"
}
t "a preferred standby with a slow disk leaves the holder alone, but still takes over" t_slow_standby_stays_out 4
