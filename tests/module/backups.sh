# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# backups.sh - the manual's scheduled backups and their copy, on the machines of units.sh. Source it.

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

# monitor_up: in place of ssh, $TMP/ssh runs the checklist's forced command in the account's home,
# $TMP/monitor.
monitor_up() {
	mkdir -p "$TMP/monitor/files"
	install /dev/stdin "$TMP/ssh" <<-SCRIPT
		#!/bin/sh
		shift 3
		cd $TMP/monitor
		SSH_ORIGINAL_COMMAND="\$*" exec $(example Documentation/operate/checklist.rst 'Back up every night' 2 | cut -d '"' -f 2)
	SCRIPT
}

# copy_to_monitor: sets up the checklist's nightly copy on machine 1, with the backups in $TMP/local.
copy_to_monitor() {
	monitor_up
	unit_file 1 raft-backup@.service.d/copy.conf "$(example Documentation/operate/checklist.rst 'Back up every night' 3)" \
		"Environment=RSYNC_RSH=$TMP/ssh DIRECTORY=$TMP/local"
}

# minute_example GROUP N: prints the Nth example of the section on a backup every minute.
minute_example() { example Documentation/operate/backup.rst 'A backup every minute' "$2" | sed "s/^node1# //; s/demo/$1/"; }

# minute_files GROUP [LINE...]: saves that section's files on machine 1, with more lines for the service.
minute_files() {
	at 1 "$(minute_example "$1" 1)"
	minute_example "$1" 2 | at 1 "cat >/etc/systemd/system/raft-backup@$1.timer.d/minute.conf"
	{ minute_example "$1" 3; printf '%s\n' "${@:2}"; } |
		at 1 "cat >/etc/systemd/system/raft-backup@$1.service.d/copy.conf"
}
