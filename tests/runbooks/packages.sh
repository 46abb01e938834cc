# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# packages.sh - the check that the packages run before an upgrade, and the runbook's apt commands.

upgrade_check() { systemd_on 1 "${1:-} $TOP/tools/dist/upgrade-check.sh upgrade"; }

t_upgrade_check() {
	machines 1
	at 1 'raftctl create demo --log-size 1M --force >/dev/null'
	upgrade_check
	install -D /dev/stdin "$TMP/old/raftctl" <<<$'#!/bin/sh\necho "raftctl 0.12+20270106.120000.ge3ac3275, interface version 7"'
	fails_with 'From 0.12 or earlier' upgrade_check "PATH=$TMP/old:\$PATH"
	at 1 'systemctl stop raft.target; raftctl down --all'
	upgrade_check "PATH=$TMP/old:\$PATH"
}
t "the packages refuse to skip a release while a group runs" t_upgrade_check

t_upgrade_check_backups() {
	local old="PATH=$TMP/old:\$PATH" file
	machines 1
	install -D /dev/stdin "$TMP/old/raftctl" <<<$'#!/bin/sh\necho "raftctl 0.13+20270108.120000.g9cf9ced9, interface version 7"'
	upgrade_check "$old"
	at 1 'systemctl enable raft-backup@demo.timer'
	fails_with 'wants/raft-backup@demo.timer' upgrade_check "$old"
	# The message has the commands of the release notes.
	is "$(grep -oP '^     \K\S.*' "$TMP/failure" | sed 's/NAME/demo/g; s,DIRECTORY,/mnt/backup,; s/DAYS/8/; s/MACHINE/monitor/' |
		grep -cxFf <(sed -n 's/^ *# //p' "$TOP/Documentation/releases.rst"))" 7 "the printed commands"
	upgrade_check
	at 1 'echo days = 8 >/etc/raft/demo.backups'
	upgrade_check "$old"
	for file in raft-backup@{.service.d/copy.conf,web.timer.d/minute.conf,.service}; do
		install -D /dev/null "$TMP/node1.units/$file"
		fails_with "$file" upgrade_check "$old"
		upgrade_check
		rm "$TMP/node1.units/$file"
	done
	upgrade_check "$old"
}
t "the packages refuse to stop the backups of 0.13, but let later versions have drop-ins" t_upgrade_check_backups

# Real apt and dpkg in a root of their own, with empty packages.
t_upgrade_apt() {
	local command root=$TMP/root new old=0.9+20261229.120000.g897be471
	package() {
		mkdir -p "$TMP/package/DEBIAN" "$2"
		printf '%s\n' 'Package: raft-tools' "Version: $1" 'Architecture: all' 'Maintainer: nobody <nobody@localhost>' \
			'Description: empty' >"$TMP/package/DEBIAN/control"
		dpkg-deb -Znone -b "$TMP/package" "$2"
	}
	apt_upgrade() { (cd "$TMP/deb" && APT_CONFIG=$TMP/apt.conf sh -c "${command//\/root\/deb/$TMP/deb}"); }
	new=$("$TOP/tools/dist/version.sh" --number)+20270104.120000.gb7e08427
	package $old "$TMP/deb"
	mkdir -p "$root"/{etc/apt/{apt.conf,preferences}.d,var/{lib/dpkg,cache/apt/archives,log/apt}}
	printf '%s\n' "Dir \"$root/\";" "Dir::State::status \"$root/var/lib/dpkg/status\";" 'APT::Get::Assume-Yes "true";' \
		'APT::Sandbox::User "root";' 'Dpkg::Use-Pty "0";' "DPkg::Options { \"--root=$root\"; };" >"$TMP/apt.conf"
	grep -ohP 'apt(-get)? install [^"]*--only-upgrade [^"]+' "$TOP"/{Documentation/{runbooks/upgrade,releases}.rst,examples/ansible/upgrade.yml} |
		grep -v allow-downgrades >"$TMP/commands"
	is "$(wc -l <"$TMP/commands")" 4 "the commands"
	while read -r -u 3 command; do
		rm -f "$TMP/deb/raft-tools_${new}_all.deb"
		dpkg --root="$root" -i "$TMP"/deb/*.deb
		fails_with '^E: ' apt_upgrade
		package "$new" "$TMP/deb"
		apt_upgrade
		is "$(dpkg-query --root="$root" -W -f '${Version}')" "$new" "the version after $command"
	done 3<"$TMP/commands"

	command=$(grep -oP '# \Kapt install .*--allow-downgrades .*' "$TOP/Documentation/releases.rst")
	old=$(grep -oP '\*_\K[0-9.]+' <<<"$command")+20270101.120000.g9cf9ced9
	package "$old" "$TMP/deb"
	apt_upgrade
	is "$(dpkg-query --root="$root" -W -f '${Version}')" "$old" "the version after $command"
}
t "the runbook's apt commands install this version beside older packages, fail without it, and go back" t_upgrade_apt
