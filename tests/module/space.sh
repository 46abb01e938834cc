# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# space.sh - helpers that fill the logs of group g and use up their reserve. Source this file.

# sectors BYTES: points $RAFT_DIR at a new file system on a disk with this sector size.
sectors() {
	local disk
	truncate -s 400M "$TMP/sectors.$1"
	disk=$(losetup --find --show --sector-size "$1" "$TMP/sectors.$1")
	mkfs.ext4 -q -b 4096 -O ^has_journal "$disk"
	RAFT_DIR=/mnt/t$1
	mkdir -p "$RAFT_DIR"
	mount "$disk" "$RAFT_DIR"
}

# snapshot_disk: mounts the directories for "Snapshots=/mnt/t%n/snap". Node 1's supports fsfreeze.
snapshot_disk() {
	local i
	mkdir -p /mnt/t{1,2,3}
	truncate -s 8M "$TMP/snapshots"
	mkfs.ext4 -q -O ^has_journal "$TMP/snapshots"
	mount -o loop "$TMP/snapshots" /mnt/t1
	for i in 2 3; do mount -t tmpfs tmpfs /mnt/t$i; done
	trap 'fsfreeze -u /mnt/t1 2>/dev/null || :' EXIT
}

commands_of() { yes "$(printf "%0$1d" 0)"; }

# fill_up I [OPTION...]: node I proposes until not even a small command fits.
fill_up() {
	local size
	for size in 60000 10; do refused 1 'log is full' propose g "$1" -q "${@:2}" < <(commands_of $size); done
}

# rotate N I...: transfers leadership N times among these nodes, and updates $leader.
rotate() {
	local n nodes=("${@:2}") next=0
	for ((n = 1; n <= $1; n++)); do
		while [ "${nodes[next]}" = "$leader" ]; do next=$(((next + 1) % ${#nodes[@]})); done
		until_true ctl "$leader" transfer -g g "${nodes[next]}" >/dev/null || fail "change $n of the leader fails"
		leader=${nodes[next]}
	done
}

# new_disk I: node I loses its log, and is readmitted.
new_disk() {
	raft_down g "$1"
	rm "$RAFT_DIR/g.$1".*
	raft_up g "$1"
	raft_level g 1 2 3
}
