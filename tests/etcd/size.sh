#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# size.sh KEYS - measures the disk writes, the longest put and a restart of one node with KEYS keys
# of 5 KB, on ext4 in User-mode Linux. TAP on stdout.
# machine: um --faults -m 1200 -t 1200 --blank 2G
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../tools/lab/guest.sh"
raft_load
lab_net_up 1
mkdir -p /etc/raft /var/lib/raft
mkfs.ext4 -q -b 4096 -N 64 -E lazy_itable_init=0 /dev/ubda $((100 + ${1:?usage: size.sh KEYS} / 14))M
mount /dev/ubda /var/lib/raft
PATH=$RAFT_TOOLS:$PATH exec ip netns exec n1 tests/etcd/size.py "$1"
