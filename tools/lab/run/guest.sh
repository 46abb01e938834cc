#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh RUNNER FILE... - in the guest, sets up the network and module, and runs the scenarios.
# machine: um --time-travel --faults --no-leaks -m 1024
. "$(dirname "$0")/../netns.sh"
runner=$1
shift
nodes=$("$runner" --count-nodes "$@") || exit 2
insmod "${RAFT_KO:?}" fresh_votes_at_once=1 || exit 2
lab_net_up "$nodes" || exit 2
lab_static_arp || exit 2
# Give the links time to come up.
sleep 2
"$runner" "$nodes" "$@"
rc=$?
lab_net_down
rmmod raft || rc=2
exit $rc
