# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# mounts.sh - raftctl creates no log under an unmounted mount point, where the mount would hide it.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

# data_disk I: /var/lib/raft has a mount unit, as from /etc/fstab, but is not mounted.
data_disk() {
	unit_file "$1" var-lib-raft.mount '[Mount]' "What=$TMP/node$1/lib" Where=/var/lib/raft Options=bind
	at "$1" 'systemctl stop var-lib-raft.mount'
}
# after_mounting I COMMAND: COMMAND must fail without creating files, and work after the mount that
# its error message recommends.
after_mounting() {
	local files='find /etc/raft /var/lib/raft -type f' before
	before=$(at "$1" "$files")
	refused 1 'is not mounted, and raft@demo would mount it' systemd_on "$1" "$2"
	is "$(at "$1" "$files")" "$before" "the files"
	at "$1" "$(grep -o 'systemctl start [^,]*' "$TMP/err"); $2; systemctl is-active raft@demo"
}

t_mount_missing() {
	systemd_boot 1
	data_disk 1
	after_mounting 1 "raftctl create demo --log-size 1M --force"
	at 1 'raftctl propose kept; systemctl stop var-lib-raft.mount'
	after_mounting 1 'raftctl up demo'
	at 1 'raftctl read demo; raftctl tail --no-follow | grep -x kept'
}
t "create and up name the missing mount" t_mount_missing 1

t_mount_join() {
	local disk
	demo 1
	systemd_boot 2 3
	data_disk 2
	after_mounting 2 "raftctl join demo 10.77.0.1 <$TMP/token"
	# Node 3 has its log on a block device, so only its snapshot files are under the mount
	# point.
	truncate -s 1M "$TMP/image"
	disk=$(losetup --find --show "$TMP/image")
	data_disk 3
	after_mounting 3 "raftctl join demo 10.77.0.1 --log $disk <$TMP/token"
	at 2 'systemctl disable raft@demo; systemctl stop var-lib-raft.mount'
	after_mounting 2 'raftctl join demo 10.77.0.1'
}
t "join names the missing mount of a log or a snapshot" t_mount_join

t_mount_elsewhere() {
	local point=/lab/data-disk
	demo 1
	mkdir -p "$TMP/disk" $point
	unit_file 1 'lab-data\x2ddisk.mount' '[Mount]' "What=$TMP/disk" Where=$point Options=bind
	echo "Log = $point/raft/demo.log" >>"$TMP/node1/etc/demo.conf"
	# raft@demo does not depend on this mount, so it may never be mounted. raftctl only warns.
	succeeds_saying 'warning: .* would hide' at 1 'systemctl stop raft@demo; raftctl up demo; systemctl stop raft@demo'
	unit_file 1 raft@demo.service.d/own.conf '[Unit]' RequiresMountsFor=$point
	succeeds_saying 'warning: .* would hide' at 1 "raftctl up demo; sleep 3; systemctl is-active raft@demo; ! mountpoint $point"
	at 1 "systemctl stop raft@demo; rm -r $point/raft"
	after_mounting 1 'raftctl up demo'
}
t "an existing log starts and stays visible, and an unneeded mount refuses nothing" t_mount_elsewhere 1
