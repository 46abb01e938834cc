# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# slow_disk.sh - the group g of three nodes, in which node 1 has a disk that can be slowed. Source it.

# disk_delay MS: each write of node 1 takes so long. A write has at most 1 MiB.
disk_delay() {
	dmsetup load slow --table "0 $slow_sectors delay $slow_loop 0 0 $slow_loop 0 $1 $slow_loop 0 0"
	dmsetup resume --nolockfs slow
}

# slow_cluster MIB [SETTING...]: node 1 leads, and its disk is still fast.
slow_cluster() {
	truncate -s "$1M" "$TMP/slow"
	slow_loop=$(losetup --find --show "$TMP/slow") slow_sectors=$(($1 * 2048))
	dmsetup create slow --table "0 $slow_sectors linear $slow_loop 0"
	ln -s /dev/mapper/slow "$RAFT_DIR/g.1.log"
	RAFT_ET=1s cluster g 3 -s "$1M" "Snapshots=$RAFT_DIR/%g.%n.snap" SnapshotAt=100 "${@:2}"
	until_true ctl 1 transfer g 1
}

# offer I MIB [OPTION...]: 16 clients on node I propose commands of 32 KiB, at up to 32 MiB/s.
offer() { ns "$1" "$RAFT_TOOLS/raft-bench" propose -g g -t 16 -s 32K -r 1024 -n $(($2 * 32)) "${@:3}"; }
