#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# pipeline.sh - counts the instructions per command for each way in which one thread can keep many
# commands in flight. The method is that of count.sh, but no log is compacted.
set -eu
cd "$(dirname "$0")/../.."
if [ -z "${LAB_GUEST:-}" ]; then
	make -s build/{raftctl,bench-pipeline}
	ko=$(tools/lab/module.sh stock)
	strip -g -o build/pipeline.ko "$ko"
	exec tools/lab/vm.sh --count -m 512 -t 1800 tools/bench/pipeline.sh
fi

RAFT_TOOLS=/run/count RAFT_DIR=/run/count/group RAFT_KO=build/pipeline.ko
# shellcheck source=tools/lab/netns.sh
. tools/lab/netns.sh
# shellcheck source=tools/lab/cluster.sh
. tools/lab/cluster.sh
mkdir $RAFT_TOOLS
cp build/{raftctl,bench-pipeline} $RAFT_TOOLS
modinfo -F depends $RAFT_KO | tr , ' ' | xargs -r modprobe -a
lab_net_up 3
raft_load

echo "way bytes in-flight instructions"
for load in "256 512" "16 1024"; do
	raft_conf g 3 -s 12M Heartbeat=100ms SnapshotAt=100
	raft_up g 1 2 3
	leader=$(ctl 1 wait-leader g --timeout 60s)
	for way in packed library batch io_uring; do
		# shellcheck disable=SC2086
		count=$(ns "$leader" chrt --idle 0 $RAFT_TOOLS/bench-pipeline $way $load 4096)
		echo "$way $load $count"
	done
	for i in 1 2 3; do ctl $i down g --no-transfer; done
	rm -r $RAFT_DIR
done
