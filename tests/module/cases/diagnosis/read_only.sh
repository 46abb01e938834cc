# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# read_only.sh - an idle node reports a file system that has turned read-only, but not a frozen one.
# ext4 shows that state differently in 6.1, 6.12 and 6.15, so the step idle-ext4 adds Debian's 6.1.
# machine: um

# The module first probes an idle disk after ten minutes.
# shellcheck disable=SC2034 # lib.sh reads it
TEST_LIMIT=3000

# mount_ext4 SECTOR: mounts a new ext4 at /mnt/t1, on a device $disk with sectors of this size.
mount_ext4() {
	truncate -s 16M "$TMP/ext4"
	disk=$(losetup --find --show --sector-size "$1" "$TMP/ext4")
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 "$disk"
	mkdir -p /mnt/t1
	mount -o errors=remount-ro,strictatime "$disk" /mnt/t1
}

idle_node() {
	RAFT_ET=10s RAFT_LOG=/mnt/t1/log cluster g 1 -s 1M
	sleep 10
	passes 1 --strict
	scrape 1
}

overwrites() { dd if=/dev/zero of=/mnt/t1/other bs=4k count=1 conv=notrunc oflag=direct,dsync status=none; }

ext4_error() {
	overwrites
	echo 'a test' >"/sys/fs/ext4/${disk#/dev/}/trigger_fs_error"
	! touch /mnt/t1/new || fail "ext4 is still writable"
}

# Late versions of 6.1 only abort the journal, which a direct overwrite does not need.
only_journal_aborted() { [[ $(uname -r) == 6.1.* ]] && overwrites; }

log_still_works() {
	sleep 660
	lines a 20 | propose g 1 -q
	raft_down g 1
	until_true umount /mnt/t1
	e2fsck -fy "$disk" || [ $? = 1 ]
	mount "$disk" /mnt/t1
	raft_up g 1
	same_logs g 1
	once 20 a
}

error_is_reported() {
	sleep 660
	unhealthy 1 1 'BAD DISK' --strict --timeout 1s
	alert_fires 1 RaftDiskBad peer=1
}

t_idle_read_only() {
	mount_ext4 512
	idle_node
	ext4_error
	if only_journal_aborted; then log_still_works; else error_is_reported; fi
}
t "an idle node reports an ext4 that an error has made read-only, unless its log still works" t_idle_read_only 1

# A log that was made for small sectors cannot use direct I/O on large ones.
t_idle_read_only_buffered() {
	part small 0 1
	RAFT_LOG=/dev/mapper/small cluster g 1
	raft_down g 1
	mount_ext4 4096
	cat /dev/mapper/small >/mnt/t1/log
	idle_node
	klog_has 'made for sectors of 512 bytes'
	ext4_error
	! only_journal_aborted || skip "this kernel shows the error only to a real write"
	error_is_reported
}
t "an idle node without direct I/O reports a read-only ext4" t_idle_read_only_buffered 1

# The disk's image covers the log's bytes and its timestamps.
disk_state() { sync; sha1sum <"$TMP/ext4"; }

t_idle_frozen() {
	local before
	mount_ext4 512
	idle_node
	before=$(disk_state)
	sleep 660
	is "$(disk_state)" "$before" "the disk after a probe"
	fsfreeze --freeze /mnt/t1
	trap 'fsfreeze --unfreeze /mnt/t1' EXIT
	sleep 660
	passes 1 --strict --timeout 1s
	alert_quiet 1 RaftDiskBad
	fsfreeze --unfreeze /mnt/t1
	trap - EXIT
	! klog_has 'periodic test' || fail "the kernel log blames the disk"
	ctl 1 propose -g g thawed
}
t "the probe changes nothing on the disk, and a long freeze raises no alert" t_idle_frozen 1
