#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# upgrade-check.sh upgrade - refuses to skip a release while a group runs, or to stop the backups
# that 0.13 has set up. It changes nothing.
#
# The packages run it before they are unpacked, so it uses none of their files. rpm passes a count
# instead of "upgrade", and expands macros in this file: do not double a percent sign.
set -eu
PATH=$PATH:/usr/sbin:/sbin

is_skipping() {
	[ -n "$(ls /sys/class/raft 2>/dev/null)" ] || return 1
	{
		raftctl --version | sed -n '1s/^raftctl //p'
		cat /sys/module/raft/version
	} 2>/dev/null | grep -qE '^0\.([0-9]|1[0-2])([^0-9]|$)'
}

# Prints each enabled timer without saved options, and each drop-in or own copy of the backups' units.
# examples/ansible/upgrade.yml has the same check.
old_backups() {
	raftctl --version 2>/dev/null | grep -qE '^raftctl 0\.([0-9]|1[0-3])([^0-9]|$)' || return 0
	for timer in /etc/systemd/system/*.wants/raft-backup@*.timer; do
		[ ! -L "$timer" ] || [ -e "/etc/raft/$(basename "${timer##*/raft-backup@}" .timer).backups" ] || echo "$timer"
	done
	find /etc/systemd/system/raft-backup@* -xtype f \( -name '*.conf' -o -name 'raft-backup@*' \) 2>/dev/null || :
}

refuse_old_backups() {
	cat >&2 <<-'END'
		This version would stop the backups that those files set up. Nothing was changed, so they go on.
		Follow the section "Backups that 0.13 has set up" of the release notes. In short:
		1. For each group, note DIRECTORY, DAYS and the place of the copy, and disable the timer:
		     systemctl cat raft-backup@NAME.service
		     systemctl disable --now raft-backup@NAME.timer
		2. Move the drop-ins aside. Keep /var/lib/raft/NAME.backup-done.
		     mkdir -p /etc/raft/backups-0.13
		     find /etc/systemd/system -maxdepth 1 -name 'raft-backup@*' -exec mv -t /etc/raft/backups-0.13 {} +
		3. Repeat this installation.
		4. For each group with a DIRECTORY, link its folder:
		     mkdir -p /var/backups/raft DIRECTORY/NAME
		     ln -sfT DIRECTORY/NAME /var/backups/raft/NAME
		5. For each group, turn the backups on again. For nightly ones, you may add --every day.
		     raftctl backup NAME --enable --days DAYS --copy raft-backup@MACHINE:
	END
	exit 1
}

case ${1:-} in
upgrade | [2-9])
	if is_skipping; then
		echo 'A group runs with a version before 0.13, which cannot share a group with this version.' >&2
		echo 'Follow the section "From 0.12 or earlier" of the release notes. Nothing was stopped or changed.' >&2
		exit 1
	fi
	! old_backups | grep . >&2 || refuse_old_backups
	;;
esac
