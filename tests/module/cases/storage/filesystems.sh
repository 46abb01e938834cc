# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# filesystems.sh - a log's mtime (for backups), other sector sizes, and copy-on-write file systems.
# machine: vm

# mounted TYPE MIB: creates a file system, mounts it at /mnt/tfs, and points RAFT_LOG there.
mounted() {
	part fs 0 "$2"
	"mkfs.$1" -q /dev/mapper/fs
	mkdir -p /mnt/tfs
	mount -t "$1" /dev/mapper/fs /mnt/tfs
	# shellcheck disable=SC2034 # raft_conf uses it
	RAFT_LOG=/mnt/tfs/log
}

# A start and a stop must update the log's mtime, or rsync would skip the file in a backup. rsync
# compares only the size, which is fixed, and the mtime in whole seconds.
t_log_times() {
	local step before
	mounted ext4 8
	cluster g 1 -s 1M
	for step in raft_down raft_up; do
		before=$(stat -c %Y /mnt/tfs/log)
		sleep 1.1
		$step g 1
		isnt "$(stat -c %Y /mnt/tfs/log)" "$before" "the log's time after $step"
	done
}
t "a stop and a start change the log's time" t_log_times 1

t_larger_sectors() {
	local small large
	modprobe loop
	truncate -s 1M "$TMP/log"
	small=$(losetup --find --show --sector-size 512 "$TMP/log")
	RAFT_LOG=$small cluster g 1
	ctl 1 propose -g g -q kept
	raft_down g 1
	! klog_has 'made for sectors' || fail "a warning on the first disk"
	large=$(losetup --find --show --sector-size 4096 "$TMP/log")
	RAFT_LOG=$large cluster g 1
	klog_gets 'the log was made for sectors of 512 bytes, but this disk has 4096'
	ctl 1 read g
	is "$(raft_log g 1)" kept "the log"
}
t "a log that moves to larger sectors opens with a warning" t_larger_sectors 1

t_btrfs_full() {
	modprobe -q btrfs || lacking um btrfs
	mounted btrfs 128
	cluster g 1 -s 4M
	grep -q 'copy-on-write' "$RAFT_DIR/up.err" || fail "raftctl up does not warn"
	refused 1 'No space' dd if=/dev/zero of=/mnt/tfs/rest bs=64k
	sync -f /mnt/tfs
	refused 1 'No space' dd if=/dev/zero of=/mnt/tfs/more bs=4k
	large 1 propose g a 20 100000
}
t "a log on btrfs goes on when the file system is full" t_btrfs_full 1
