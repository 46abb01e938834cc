# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# udev.sh - a node keeps its log on a whole disk, which udev locks and probes under the
# distribution's standard rules.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

is_locked() { ! flock -n "$@" true; }

t_udev_whole_disk() {
	[ "$LAB_GUEST" != installed ] || skip "this machine has its own udev"
	modprobe dm_delay
	# Give the disk latency. In simulated time, udev's probe would otherwise finish instantly.
	truncate -s 4M "$TMP/image"
	dmsetup create slow --table "0 8192 delay $(losetup --find --show "$TMP/image") 0 50"
	disk=$(losetup --find --show --direct-io=on /dev/mapper/slow)
	/lib/systemd/systemd-udevd &
	trap 'udevadm control --exit; rm -r /run/udev; losetup -d "$disk"' EXIT
	until_true udevadm control --ping
	udevadm trigger --settle "$disk"
	RAFT_LOG=$disk cluster g 1
	ctl 1 propose kept
	for _ in 1 2; do
		stop 1
		until_true is_locked --exclusive "$disk" || fail "udev does not probe the disk"
		raft_up g 1
	done
	has_log 1 kept
	is_locked --shared "$disk" || fail "released tools cannot see that the log is in use"
	refused 1 'has the log open' ctl 1 start second --node 1 --peer 1=10.77.0.1:7001 --log "$disk" --keys "$(raft_none_key)"
	stop 1
	exec 8<"$disk"
	flock 8
	refused 1 'has the log open' ctl 1 up "$RAFT_DIR/g.conf"
	exec 8<&-
}
t "a node restarts while udev probes its disk, and a disk in use is refused" t_udev_whole_disk 1
