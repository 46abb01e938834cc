# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# filesystems.sh - raftctl lead with the file systems that only Debian's kernel has.
# machine: vm

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

# An emulated machine is too slow for the usual timeouts.
# shellcheck disable=SC2034 # raft_conf and holders.sh read them
RAFT_ET=2s OPTIONS=(--stop 4s)

t_disk_btrfs() {
	modprobe -q btrfs || lacking um btrfs
	part db 0 16
	mkfs.btrfs -q --mixed /dev/mapper/db
	in_namespace 'mount /dev/mapper/db /mnt/tdb; exec sleep 1d'
	until_true grep -q /mnt/tdb "/proc/$program/mounts"
	visit
	ctl 1 transfer g 2
	keeper_says 1 "/dev/mapper/db is still mounted, and process $visitor"
	signal_both KILL 1
	keeper_says 2 'still stopping on node 1'
	still_awaited "without any process of raftctl"
	kill "$visitor"
	keeper_says 2 'the service starts'
}
t "a visited btrfs is awaited, although its files do not have the disk's number" t_disk_btrfs 4

# No process serves these file systems, so any request to them would hang.
t_disk_fuse() {
	modprobe -q fuse || lacking um FUSE
	part db 0 1
	in_namespace "exec 7<>/dev/fuse 8<>/dev/fuse; mkdir -p /mnt/tfuse; options=rootmode=40700,user_id=0,group_id=0
		mount -i -t fuse -o fd=7,\$options /dev/mapper/db /mnt/tfuse
		mount -i -t fuseblk -o fd=8,\$options /dev/mapper/db /mnt/tdb; exec sleep 1d"
	until_true grep -q fuseblk "/proc/$program/mounts"
	visit
	moves_at_once
}
t "FUSE delays no move, even with a visitor, because it writes only through a process" t_disk_fuse 4
