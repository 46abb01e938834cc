#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# memory.sh [ENTRIES...] - the kernel memory of a node with Memory=4M, and with ENTRIES commands of
# 64 bytes in its log. The default is 10000 and 1000000.
# machine: um -m 2560 -t 3000 --ext4 8G
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../lab/guest.sh"

kernel_kib() {
	sleep 2
	awk '/^(SUnreclaim|VmallocUsed|Percpu):/ { kib += $2 } END { print kib }' /proc/meminfo
}
start() { raft_up g 1 && raft_wait_leader g 1 >/dev/null; }

mount /dev/ubda /lab
lab_net_up 1
raft_load
[ $# != 0 ] || set -- 10000 1000000
for n; do
	before=$(kernel_kib)
	raft_conf g 1 -s $((n * 400 / 1048576 + 64))M Memory=4M
	start
	ns 1 "$RAFT_TOOLS/raft-bench" propose -g g -t 64 -s 64 -n "$n" >/dev/null
	echo "$n entries: kernel total $(($(kernel_kib) - before)) KiB, memory_used $(($(raft_get g 1 memory_used) / 1024)) KiB"
	raft_down g 1
	start
	echo "$n entries, after a restart: $(($(kernel_kib) - before)) KiB"
	raft_down g 1
	rm "$RAFT_DIR"/g.1.*
done
