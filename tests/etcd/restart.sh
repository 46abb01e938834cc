#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# restart.sh KEYS... - measures the memory and the CPU time of a restart of raft-etcd, for stores of
# these sizes. TAP on stdout.
# machine: um --faults -m 1600 -t 1200
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../tools/lab/guest.sh"
raft_load
lab_net_up 1
mkdir -p /etc/raft /var/lib/raft
mount -t tmpfs -o size=1200M tmpfs /var/lib/raft
PATH=$RAFT_TOOLS:$PATH exec ip netns exec n1 tests/etcd/restart.py "${1:?usage: restart.sh KEYS...}" "${@:2}"
