# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# machine.sh - machines in one guest: each has a network namespace of netns.sh, and its own
# /etc/raft, /var/lib/raft and /run/raft. All other files are shared. Source it.

# machine_fstab DIR [ROOT]: the mounts of a machine whose files are in DIR/etc, DIR/lib and DIR.run.
# The run directory lies outside DIR, because it is not on the machine's disk.
machine_fstab() {
	printf '%s none bind,X-mount.mkdir\n' \
		"$1/etc ${2:-}/etc/raft" "$1/lib ${2:-}/var/lib/raft" "$1.run ${2:-}/run/raft"
}

# machine_exec I COMMANDS: this process becomes a shell on machine I, whose DIR is $TMP/node<I>.
machine_exec() {
	local dir=$TMP/node$1
	[ -d "$dir/etc" ] && [ -d "$dir/lib" ] && [ -d "$dir.run" ] || mkdir -p "$dir"/{etc,lib} "$dir.run"
	[ -s "$dir.fstab" ] || machine_fstab "$dir" >"$dir.fstab"
	PATH=$RAFT_TOOLS:$PATH exec nsenter "--net=/run/netns/n$1" unshare -m \
		bash -euc "mount -n -a -T $dir.fstab; $2"
}

on_machine() { (machine_exec "$@" </dev/null); }
