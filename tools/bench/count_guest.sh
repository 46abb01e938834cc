#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# count_guest.sh MODULE... - runs in the guest of count.sh: the loads on each $LAB_OUT/MODULE.ko.
# Leaves raft-bench's results in $LAB_OUT/runs.jsonl; their nanoseconds are instructions.
set -eu
RAFT_TOOLS=/run/count RAFT_DIR=/run/count/group RAFT_KO=none
# shellcheck source=tools/lab/netns.sh
. tools/lab/netns.sh
# shellcheck source=tools/lab/cluster.sh
. tools/lab/cluster.sh

# The clock jumps while the guest waits for the host, so nothing may come from there under load.
mkdir $RAFT_TOOLS
cp build/{raftctl,raft-bench} /usr/bin/chrt "$LAB_OUT"/*.ko $RAFT_TOOLS
cd $RAFT_TOOLS

# With the lowest priority, the client never competes with the kernel's workers.
propose() { ns "$leader" ./chrt --idle 0 ./raft-bench propose -g g -s 256 --json "$@"; }

measure() {
	local result
	result=$(propose "$@")
	echo "{\"module\":\"$module\",\"key\":$key,${result#\{}" >>runs.jsonl
}

# loads KEYED [SETTING]: the log is compacted at about 16,400 entries, then after each 8,200. The
# batches cover one such period, with the compaction in its middle. The cost of a compaction varies,
# so shorter periods would not repeat.
loads() {
	local key=$1 leader i
	raft_conf g 3 -s 16M Heartbeat=100ms RetainEntries=8192 "${@:2}"
	raft_up g 1 2 3
	leader=$(ctl 1 wait-leader g --timeout 60s)
	propose -t 64 -b 64 -n 12288 >/dev/null
	measure -t 64 -b 64 -n 8192
	measure -t 1 -n 512
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	rm -r $RAFT_DIR
}

modinfo -F depends ./*.ko | tr , ' ' | xargs -r modprobe -a
lab_net_up 3
(umask 077; ./raftctl genkey >key)
for module; do
	insmod "$module.ko"
	loads false
	loads true "Keys=$PWD/key"
	rmmod raft
done
cp runs.jsonl "$LAB_OUT"
