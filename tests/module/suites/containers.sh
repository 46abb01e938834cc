#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# containers.sh [CASE...] - runs the units of Documentation/use/run.rst as printed, under systemd and
# Podman. It needs QEMU, because User-mode Linux enforces no device policy. TAP on stdout.
# machine: vm -m 1536 -t 1700
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
export TMP=/run/t
LOG=/run/t.log TEST_LIMIT=1200 RAFT_PATIENCE=300
for file in lib shared units; do
	# shellcheck disable=SC1090
	. "$TOP/tests/module/$file.sh"
done
only=("$@")
touch "$LAB_EXPECT"

# block N: prints the Nth literal block of the page.
block() { awk -v n="$1" '/^[^ ]/ { inside = 0 } inside { print substr($0, 5) } /::$/ { inside = ++seen == n }' Documentation/use/run.rst; }
grant() { example_commands Documentation/operate/checklist.rst 'Who may use the group' 1 | grep -v ^runuser; }

# Only the groups of the host's network have a device, so machine 1 gets that network.
host_machine() {
	ip netns delete n1
	ip netns attach n1 1
	trap 'systemd_shutdown 1' EXIT
	# The machine mounts the host's sysfs again, which fails directly on top of itself.
	{ machine_fstab "$TMP/node1"; echo 'cover /sys tmpfs rw'; } >"$TMP/node1.fstab"
	install "$RAFT_TOOLS/example-total" /usr/local/bin/total
	install "$RAFT_TOOLS/libraftko.so.0" /usr/lib
	systemd_boot 1
	at 1 'systemctl start udev'
	printf '%s\n' '[Group]' 'Keys = /etc/raft/demo.key' 'LogSize = 1M' '[Peer]' 'Id = 1' 'Address = 10.78.0.1:7000' |
		at 1 'cat >/etc/raft/demo.conf; umask 077; raftctl genkey >/etc/raft/demo.key'
	ip address replace 10.78.0.1/32 dev lo
}

restarts() { at 1 'systemctl show --value -p NRestarts total'; }
restarts_exceed() { [ "$(restarts)" -gt "$1" ]; }
major() { cut -d: -f1 /sys/class/raft_log/demo/dev; }
has_replica() { grep -qs '^raft-group:' /proc/"$(pgrep -x total)"/fdinfo/*; }
replica_runs() { until_true has_replica || fail "$(journal 1 -n 30)"; }
total_is() { replica_runs; is "$(at 1 "$(block 2 | grep raftctl)")" "$@"; }

# survives BLOCK: the unit in this block gets through a late group, snapshots and a new device number.
survives() {
	local before
	unit_file 1 total.service "$(block "$1")"
	at 1 "$(block 2 | grep systemctl)"
	until_true restarts_exceed 0
	unit_is 1 inactive raft@demo
	at 1 'systemctl enable --now raft@demo'
	total_is 5 "the total with a late group"

	before=$(pgrep -x total)
	refused 1 Read-only touch "/proc/$before/root/usr/file"
	grep -P '^CapEff:\t0+$' "/proc/$before/status"
	bash -c "$(grep -oP '``\Kfind /proc[^`]*' Documentation/runbooks/upgrade.rst) || :" | grep "^/proc/$before/"
	touch -d @0 /var/lib/total
	for _ in {1..20}; do until_true host_ctl propose -q -g demo "$(printf %60000s x)"; done
	total_is 10 "the total after more commands than the log holds"
	is "$(pgrep -x total)" "$before" "the process after its snapshots"
	[ "$(stat -c %Y /var/lib/total)" != 0 ] || fail "the snapshots have not used the unit's folder"

	before=$(major)
	at 1 'systemctl stop raft@demo'
	until_true rmmod raft
	# This module takes the major number that has become free.
	modprobe uio
	raft_load
	rmmod uio
	at 1 'systemctl start raft@demo'
	[ "$(major)" != "$before" ] || fail "the device has kept its number"
	total_is 15 "the total with a new device number"

	systemd_shutdown 1
	raft_unload
	raft_load
	systemd_boot 1
}

# sandboxed COMMAND [SETTING...]: runs COMMAND once in the page's service, and prints its output.
sandboxed() {
	unit_file 1 once.service "$(block 1)" '[Service]' Type=oneshot Restart=no ExecStart= "ExecStart=-$1" \
		"StandardOutput=truncate:$TMP/once" "${@:2}"
	at 1 'systemctl start once'
	cat "$TMP/once"
}

t_service() {
	local settings
	host_machine
	at 1 "$(grant)"
	survives 1
	# These machines keep udev's rules in memory.
	at 1 "systemctl start udev; $(grant | grep -v useradd)"
	total_is 20 "the total after a boot"
	is "$(ps -o user= -C total)" app "the user"

	sandboxed 'raftctl status demo' BindPaths= | grep BindPaths=
	for settings in ProcSubset=pid 'PrivateNetwork=no RestrictAddressFamilies=AF_UNIX' User=root; do
		# shellcheck disable=SC2086
		sandboxed 'raftctl status demo' $settings | grep leader
		! grep MOVED "$TMP/once" || fail "a false MOVED with $settings"
	done
	ip address del 10.78.0.1/32 dev lo
	sandboxed 'raftctl status demo' PrivateNetwork=no | grep MOVED
}

# The machine has neither D-Bus nor cgroup controllers, and its root is an overlay already.
podman_image() {
	local programs=(/usr/local/bin/total /usr/local/bin/raftctl /bin/sh)
	printf '%s\n' '[storage]' 'driver = "vfs"' 'graphroot = "/lab/images"' 'runroot = "/run/containers"' >/etc/containers/storage.conf
	printf '%s\n' '[containers]' 'pids_limit = 0' \
		'[engine]' 'runtime = "crun"' 'cgroup_manager = "cgroupfs"' 'events_logger = "none"' >/etc/containers/containers.conf
	install "$RAFT_TOOLS/raftctl" /usr/local/bin
	ldd "${programs[@]}" | grep -oP '/\S+(?= \()' | sort -u | tar -chf "$TMP/image.tar" -T - "${programs[@]}"
	at 1 "podman import $TMP/image.tar localhost/total; podman run --rm --network none localhost/total /bin/sh -c :"
}

t_podman() {
	local run='podman run --rm' propose='localhost/total /usr/local/bin/raftctl propose -g demo --result 1'
	host_machine
	podman_image
	survives 3
	total_is 20 "the total after a boot"
	at 1 "podman exec total /bin/sh -ec 'echo 1 >/dev/raft-demo/log; echo 2 >/dev/raft'"
	total_is 28 "the total after a command through each path"

	refused 4 "not the host's network" systemd_on 1 "$run --privileged --network none $propose"
	is "$(at 1 "$run --privileged --network host $propose")" 29 "the result in a privileged container"
	chgrp 4711 /dev/raft-demo/log
	chmod 660 /dev/raft-demo/log
	is "$(at 1 "$run --network none --device /dev/raft-demo/log --user 1000 --group-add 4711 $propose")" 30 "a user's result"
	at 1 'systemctl stop total'
	! pgrep -x total || fail "the container has outlived its unit"
}

# The container has a volume on a disk of the host, and a visitor.
t_podman_lead() {
	host_machine
	podman_image
	part volume 0 8
	mkfs.ext4 -q /dev/mapper/volume
	at 1 'mount -m /dev/mapper/volume /mnt/volume; mkfifo /mnt/volume/never; raftctl up demo
		raftctl lead demo --enable --stop 20s -- /usr/bin/podman run --rm --network none -v /mnt/volume:/data localhost/total \
			/bin/sh -c "trap exit TERM; : >/data/runs; read _ </data/never"'
	until_true systemd_on 1 'test -e /mnt/volume/runs'
	systemd_on 1 'exec nsenter -m -t "$(pgrep -f "^/bin/sh -c trap")" /bin/sh -c ": >/data/visited; read _ </data/never"' &
	until_true systemd_on 1 'test -e /mnt/volume/visited'
	at 1 'raftctl down demo; pgrep -f "^/bin/sh -c : >/data/visited"; ! pgrep -f "^/bin/sh -c trap"'
}

t "the hardened unit survives a late group, snapshots, a new device number and a boot" t_service 1
t "so does the unit that runs a container" t_podman 1
t "a container's mounts do not keep raftctl lead from ending it" t_podman_lead 1
tests_done
