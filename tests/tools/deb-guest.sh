#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-guest.sh SUITE first|second - installs, upgrades and removes the packages, in the system that
# deb-system.sh boots. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$top/build/packages" || exit 2
suite=$1
export DEBIAN_FRONTEND=noninteractive

check() { is "$1" "$2" "$suite, booted: $3"; }
# succeeds WHAT CMD...: reports the test WHAT, which passes if CMD exits with 0.
succeeds() {
	run "${@:2}"
	check "$rc" 0 "$1"
}
install_packages() { apt-get install -y "$@" "./$version"/raft-{module-,tools_}*.deb; }
loaded() { cat /sys/module/raft/version; }
version_of() { dpkg-deb -f "$1"/raft-tools_*.deb Version; }
commands() { raftctl tail demo --no-follow | xargs; }
# Waits until no group runs, because the command that stops them may return earlier.
groups_end() {
	local end=$((SECONDS + 60))
	while [ -n "$(ls /sys/class/raft)" ]; do [ $SECONDS -lt $end ] && sleep 0.2 || return; done
}

run timeout 300 systemctl is-system-running --wait
check "$(cat "$tmp/out")" running "all units of the system start"

first() {
	version=old
	succeeds "apt installs the built module and the tools" install_packages ./old/linux-image-*.deb
	(umask 077; raftctl genkey >/etc/raft/demo.key)
	printf '[Group]\nId = 4711\nKeys = /etc/raft/demo.key\nLogSize = 1M\n[Peer]\nId = 1\nAddress = 127.0.0.1:7000\n' >/etc/raft/demo.conf
	succeeds "a group starts when it is enabled" systemctl enable --now raft@demo
	succeeds "it has a leader" timeout 60 raftctl wait-leader demo
	echo one >/dev/raft
	check "$(commands)" one "it takes a command"
	succeeds "raft.target stops" systemctl stop raft.target
	succeeds "the groups stop with raft.target" groups_end
}

second() {
	succeeds "a group that is enabled starts at boot" systemctl is-active raft@demo
	succeeds "it has a leader again" timeout 60 raftctl wait-leader demo
	check "$(commands)" one "it has its log"
	succeeds "udev tells systemd that this node leads" timeout 60 sh -c 'until systemctl -q is-active raft-leader@demo.target; do sleep 0.2; done'

	version=new
	succeeds "apt upgrades while the group runs" install_packages
	echo two >/dev/raft
	check "$(loaded) $(commands)" "$(version_of old) one two" "the old module works on"
	succeeds "the group stops" raftctl down --all
	succeeds "the old module goes" rmmod raft
	succeeds "the group starts" systemctl restart raft@demo
	succeeds "it has a leader after the upgrade" timeout 60 raftctl wait-leader demo
	check "$(loaded) $(commands)" "$(version_of new) one two" "the new module has the log"

	succeeds "apt removes the tools" apt-get remove -y raft-tools
	succeeds "the groups stop with the tools" groups_end
	succeeds "apt purges everything" apt-get purge -y raft-tools 'raft-module-*'
	succeeds "logs and configurations stay" ls /etc/raft/demo.conf /var/lib/raft/demo.log
	succeeds "apt installs it all again" install_packages
	succeeds "the group starts as if nothing had been" systemctl start raft@demo
	succeeds "it has a leader once more" timeout 60 raftctl wait-leader demo
	check "$(commands)" "one two" "nothing is lost"
}

if [ "$2" = first ]; then first; else second; fi
tap_done
