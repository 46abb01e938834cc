#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh RUNNER FILE... - in the guest, sets up the network and module, and runs the scenarios.
# machine: um --time-travel --faults --no-leaks -m 1024
. "$(dirname "$0")/../netns.sh"
runner=$1
shift
nodes=$("$runner" --count-nodes "$@") || exit 2
insmod "${RAFT_KO:?}" || exit 2
lab_net_up "$nodes" || exit 2
# Use static neighbour entries, so that ARP does not delay the first packet.
for i in $(seq "$nodes"); do
	for j in $(seq "$nodes"); do
		[ "$i" = "$j" ] || echo "neigh replace 10.77.0.$j lladdr $(
			ip netns exec "n$j" cat /sys/class/net/eth0/address
		) nud permanent dev eth0"
	done | ip -n "n$i" -batch - || exit 2
done
# Give the links time to come up.
sleep 2
"$runner" "$nodes" "$@"
rc=$?
lab_net_down
rmmod raft || rc=2
exit $rc
