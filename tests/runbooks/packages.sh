# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# packages.sh - the check that the packages run before an upgrade, and the runbook's apt commands.

upgrade_check() { systemd_on 1 "${1:-} $TOP/tools/dist/upgrade-check.sh upgrade"; }
# check_asks REGEX: the check refuses, and $TMP/lines gets the lines that it tells to add.
check_asks() {
	fails_with "$1" upgrade_check "${@:2}"
	sed -n 's/^    //p' "$TMP/failure" >"$TMP/lines"
}
etcd_defaults() { printf '%s\n' "$@" | at 1 'cat >/etc/default/raft-etcd'; }
etcd_restart() {
	at 1 'systemctl restart raft-etcd@demo; raftctl health demo --programs --timeout 1m'
}
# watch_from I UID URL [OPTION...]: a client of that user on machine I stays connected.
watch_from() {
	local out=$TMP/watch.$RANDOM
	ns "$1" setpriv --reuid "$2" --regid 9 --clear-groups \
		curl -qgsN -d '{"create_request":{"key":"YQ=="}}' "$3/v3/watch" "${@:4}" >"$out" &
	until_true grep -qs created "$out"
}

t_upgrade_check_etcd() {
	local tls='--cert-file /etc/raft/crt --key-file /etc/raft/key --trusted-ca-file /etc/raft/crt'
	machines 2
	at 1 "raftctl create demo --log-size 1M --force >/dev/null; mount --bind $RELEASED_TOOLS /usr/local/sbin; cd /etc/raft
		umask 077; echo root:0123456789abcdef >password
		openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -keyout key -out crt; systemctl -q enable raft-etcd@demo"
	check_asks 'raft-etcd is stopped'
	etcd_defaults RAFT_ETCD_ALLOW=root
	upgrade_check
	etcd_defaults 'OPTIONS="--listen 192.0.2.1:2379"' RAFT_ETCD_ALLOW=root
	check_asks 'serves other machines'
	etcd_restart
	check_asks 'serves other machines'
	cat "$TMP/lines" >>"$TMP/node1/root/etc/default/raft-etcd"
	upgrade_check
	etcd_defaults 'OPTIONS="--listen 192.0.2.1:2379 --password-file /etc/raft/password"'
	etcd_restart
	upgrade_check

	# The remote client has a certificate, and uses the same port as the local ones.
	etcd_defaults "OPTIONS=\"--listen https://192.0.2.1:2379,http://127.0.0.1:2379,http://[::1]:2379 $tls\""
	etcd_restart
	watch_from 2 0 https://192.0.2.1:2379 -k --cert "$TMP/node1/etc/crt" --key "$TMP/node1/etc/key"
	watch_from 1 0 http://127.0.0.1:2379
	upgrade_check
	watch_from 1 daemon http://127.0.0.1:2379
	watch_from 1 4321 'http://[::1]:2379'
	watch_from 1 4322 'http://[::ffff:127.0.0.1]:2379'
	at 1 'printf "%s\r\n" "export RAFT_ETCD_ALLOW=*" "RAFT_ETCD_ALLOW=\"deamon\"" >>/etc/default/raft-etcd'
	check_asks 'in /etc/default/raft-etcd'
	is "$(<"$TMP/lines")" RAFT_ETCD_ALLOW=deamon,daemon,4321,4322 "the line"
	cat "$TMP/lines" >>"$TMP/node1/root/etc/default/raft-etcd"
	upgrade_check

	at 1 'umount -l /usr/local/sbin'
	etcd_restart
	watch_from 1 daemon http://127.0.0.1:2379
	watch_from 1 4321 'http://[::1]:2379'
	upgrade_check
}
t "the packages refuse an upgrade that would shut out a client of raft-etcd, and their line admits it" t_upgrade_check_etcd

t_upgrade_check_groups() {
	local term
	machines 1
	at 1 '(umask 077; echo none >/etc/raft/plain.key)
		for name in demo plain; do raftctl create $name --log-size 1M --force >/dev/null; done'
	upgrade_check

	at 1 'cd /etc/raft; rm plain.key; sed -i s/^Keys/#Keys/ plain.conf'
	term=$(raft_get plain 1 term)
	check_asks 'plain.conf has no Keys'
	at 1 "$(grep umask "$TMP/lines"); sed -i '/^\[Group/a $(grep ^Keys "$TMP/lines")' /etc/raft/plain.conf"
	upgrade_check
	at 1 'raftctl sync plain'
	is "$(raft_get plain 1 term)" "$term" "the term"
	at 1 'systemctl restart raft@plain; raftctl health plain --timeout 1m'

	at 1 'cd /etc/raft; mv demo.key own.key; sed -i /^Keys/d demo.conf'
	check_asks 'demo.conf has no Keys'
	! grep none "$TMP/failure" || fail "the check advises plaintext for a group that has a key"
	at 1 'echo "keys=/etc/raft/own.key" >>/etc/raft/demo.conf'
	upgrade_check

	install -D /dev/stdin "$TMP/old/raftctl" <<<$'#!/bin/sh\necho "raftctl 0.9+20261229.120000.g897be471, interface version 7"'
	check_asks 'With an outage' "PATH=$TMP/old:\$PATH"
	at 1 'systemctl stop raft.target; raftctl down --all'
	upgrade_check "PATH=$TMP/old:\$PATH"
}
t "the packages refuse to upgrade a group without Keys, or a running group of 0.9" t_upgrade_check_groups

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
	grep -ohP 'apt(-get)? install [^"]*--only-upgrade [^"]+' "$TOP"/{Documentation/runbooks/upgrade.rst,examples/ansible/upgrade.yml} >"$TMP/commands"
	is "$(wc -l <"$TMP/commands")" 3 "the commands"
	while read -r -u 3 command; do
		rm -f "$TMP/deb/raft-tools_${new}_all.deb"
		dpkg --root="$root" -i "$TMP"/deb/*.deb
		fails_with '^E: ' apt_upgrade
		package "$new" "$TMP/deb"
		apt_upgrade
		is "$(dpkg-query --root="$root" -W -f '${Version}')" "$new" "the version after $command"
	done 3<"$TMP/commands"
}
t "the runbook's apt commands install this version beside older packages, and fail without it" t_upgrade_apt
