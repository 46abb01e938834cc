#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# size.sh KEYS - measures the disk writes, the longest put and a restart of one node with so many
# keys of 5 KB, on ext4 in User-mode Linux. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
keys=${1:?usage: size.sh KEYS}

if [ -n "${LAB_GUEST:-}" ]; then
	# shellcheck source=tools/lab/netns.sh
	. tools/lab/netns.sh
	insmod "$RAFT_KO"
	lab_net_up 1
	mkdir -p /etc/raft /var/lib/raft
	mkfs.ext4 -q -b 4096 -N 64 -E lazy_itable_init=0 /dev/ubda
	mount /dev/ubda /var/lib/raft
	exec ip netns exec n1 tests/etcd/size.py "$keys"
fi
make -s build/raftctl build/raft-etcd
ko=$(tools/lab/module.sh um --faults)
disk=$(mktemp)
trap 'rm "$disk"' EXIT
truncate -s $((100 + keys / 14))M "$disk"
tools/lab/um.sh -m $((400 + keys / 25)) -t "${TEST_LIMIT:-1200}" --disk "$disk" \
	-e "RAFT_KO=$ko" -e "PATH=$PWD/build:$PATH:/usr/sbin:/sbin" tests/etcd/size.sh "$keys"
