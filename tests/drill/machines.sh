# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# machines.sh - the drill's machines, for the drill and for the scripts that it prints.
#
# Machine I has the network namespace nI and the root /mnt/drill/mI. Its own folders are in
# /run/drill/mI. All other files are shared.
. tools/lab/netns.sh
. tools/lab/machine.sh

machines_up() {
	local i root own
	umask 077
	[ -c /dev/raft ] || insmod "$RAFT_KO" || return
	lab_net_up "$1" || return
	for ((i = 1; i <= $1; i++)); do
		root=/mnt/drill/m$i own=/run/drill/m$i
		printf '%s,X-mount.mkdir\n' >/run/fstab \
			"/ $root none bind" "/dev $root/dev none rbind" "proc $root/proc proc rw" \
			"/run $root/run none rbind" "sysfs $root/sys sysfs rw" "cgroup $root/sys/fs/cgroup cgroup2 rw" \
			"etc $own/etc tmpfs mode=755" "lib $own/lib tmpfs mode=755,size=200M" "run $own.run tmpfs rw" \
			"state $own/state tmpfs mode=755" "$own/state $root/var/lib/state none bind"
		machine_fstab "$own" "$root" >>/run/fstab
		nsenter --net=/run/netns/n$i mount -n -a -T /run/fstab || return
	done
}

# devices_up N SIZE: each machine gets a block device, which it knows as /run/raft/disk.
devices_up() {
	local i
	for ((i = 1; i <= $1; i++)); do
		truncate -s "$2" "/run/drill/m$i/disk" &&
			ln -s "$(losetup -f --show "/run/drill/m$i/disk")" "/run/drill/m$i.run/disk" || return
	done
}

# shell_on I COMMAND: prints COMMAND, and runs it on machine I.
shell_on() {
	echo "node$1# $2"
	PATH=$RAFT_TOOLS:$PATH nsenter --net="/run/netns/n$1" --root="/mnt/drill/m$1" \
		--wd="/mnt/drill/m$1/run/drill" sh -c "$2" </dev/null || echo "[exit $?]"
}

# crash I: stops node I without flushing its log.
crash() { echo crash >"/sys/kernel/debug/raft/$(stat -c %i "/run/netns/n$1")-demo/fault"; }

# kill_daemons I
kill_daemons() { ip netns pids "n$1" | xargs -r kill -KILL; }

# signal_daemon I NAME SIGNAL
signal_daemon() { ip netns pids "n$1" | grep -xF "$(pgrep -x "$2")" | xargs -r kill -s "$3"; }
