# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backups.sh - scheduled backups and their copy, on the machines of machine.sh or units.sh. Source it.

STAMP=/var/lib/raft/demo.backup-done

# Prometheus sees all running machines, whose metrics come from the sandboxed unit.
watch_machines() {
	watched=("$@")
	metrics_of() {
		local i
		for i in "${watched[@]}"; do
			at "$i" 'systemctl start raft-metrics; cat /var/lib/prometheus/node-exporter/raft.prom'
			sleep 3		# systemd allows five starts in ten seconds.
		done
	}
}
back_up() { at "$1" 'systemctl start raft-backup@demo'; }
age() { at "$1" "touch -c -d '$2 ago' $STAMP"; }

# machine_mount I SOURCE TARGET: machine I has this bind mount from now on, also after a boot.
machine_mount() {
	local fstab=$TMP/node$1.fstab
	[ -s "$fstab" ] || machine_fstab "$TMP/node$1" >"$fstab"
	echo "$2 $3 none bind,X-mount.mkdir" >>"$fstab"
	[ ! -e "$TMP/node$1.init" ] || at "$1" "mount -o bind,X-mount.mkdir $2 $3"
}

# own_backups I: /var/backups of machine I is $TMP/backups<I>.
own_backups() { mkdir -p "$TMP/backups$1"; machine_mount "$1" "$TMP/backups$1" /var/backups; }

# monitor_up I...: on these machines, ssh runs the forced command of accept-backups in the account's
# home, $TMP/monitor. It fails while $TMP/monitor/away exists.
monitor_up() {
	local i
	mkdir -p "$TMP"/{monitor/files,keys}
	install /dev/stdin "$TMP/ssh" <<-SCRIPT
		#!/bin/sh -e
		while [ "\$1" != rsync ]; do shift; done
		cd $TMP/monitor
		[ ! -e away ]
		SSH_ORIGINAL_COMMAND="\$*" exec $(grep -oP 'command=\\"\K[^\\]+' "$TOP/tools/dist/accept-backups.sh")
	SCRIPT
	touch "$TMP/keys/raft-backup"
	for i; do
		machine_mount "$i" "$TMP/ssh" /usr/bin/ssh
		machine_mount "$i" "$TMP/keys" /root/.ssh
	done
}
