#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2016,SC2317 # the guests expand their commands; must calls the functions
# deb-cluster.sh - the life of a cluster, with the packages of deb.sh on fresh Debian systems with
# systemd. Each machine is a User-mode Linux with its own kernel and disk. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$top" || exit 2
shared=$tmp/shared packages=$top/build/packages/old
guests=() jobs=0
trap 'power_cut "${!guests[@]}"; rm -rf --one-file-system "$tmp"' EXIT

# must WHAT CMD...: ends the script if CMD fails, because the later steps depend on it.
must() {
	run "${@:2}"
	is "$rc" 0 "$1"
	[ "$rc" = 0 ] || tap_done
}

make_image() {
	local root=$tmp/root i
	mkdir "$root" "$shared"
	mmdebstrap --format=tar --variant=apt --include=kmod,systemd-sysv,udev,dbus,iproute2,libsodium23,libnghttp2-14,libssl3,libhttp-parser2.9 \
		bookworm | tar -x -C "$root" --exclude='./dev/*' || return
	for i in 1 2 3 4; do echo "10.77.0.$i node$i"; done >>"$root/etc/hosts"
	install -m 755 tests/tools/deb-init.sh "$root/lab"
	printf '%s\n' '[Service]' 'ExecStart=/lab' >"$root/etc/systemd/system/lab.service"
	ln -s /etc/systemd/system/lab.service "$root/etc/systemd/system/multi-user.target.wants/"
	mke2fs -q -t ext4 -d "$root" "$tmp/image" 1G && touch "$shared"/wire{1..4} && make -s build/file-nic
}

power_on() {
	local i unit words="root=/dev/ubda rootfstype=ext4 rw init=/sbin/init lab_top=$top"
	for unit in getty.target e2scrub_reap.service {apt-daily{,-upgrade},dpkg-db-backup,fstrim,systemd-tmpfiles-clean}.timer; do
		words+=" systemd.mask=$unit"
	done
	for i; do
		tools/lab/um.sh -m 256 -t 900 --disk "$tmp/disk$i" --append "$words" \
			tests/tools/deb-cluster-guest.sh "$i" "$shared" >"$tmp/console$i" 2>&1 &
		guests[i]=$!
	done
}
power_cut() {
	local i
	for i; do kill "${guests[i]}"; done
	for i; do
		wait "${guests[i]}"
		unset 'guests[i]'
	done
}
# um.sh fails if the kernel has complained.
shut_down() {
	local i status=0
	for i; do touch "$shared/$i.off"; done
	for i; do
		wait "${guests[i]}" || { status=1; cat "$tmp/console$i" >&2; }
		unset 'guests[i]'
	done
	return $status
}

# on_guests 'I...' COMMANDS: runs them on these machines at the same time.
on_guests() {
	local i job status=0 end=$((SECONDS + 120))
	jobs=$((jobs + 1))
	for i in $1; do echo "$2" >"$shared/new" && mv "$shared/new" "$shared/$i.$jobs.job"; done
	for i in $1; do
		job=$shared/$i.$jobs.job
		until [ -s "$job.rc" ] || [ $SECONDS -gt $end ] || ! kill -0 "${guests[i]}"; do sleep 0.2; done
		cat "$job.out"
		[ "$(cat "$job.rc")" = 0 ] || { status=1; tail -n 30 "$job.out" "$tmp/console$i" >&2; }
	done
	return $status
}
booted() { on_guests "$*" 'systemctl is-system-running --wait || { systemctl --failed; false; }'; }
new_machines() {
	local i
	for i; do cp --sparse=always "$tmp/image" "$tmp/disk$i"; done
	power_on "$@"
	booted "$@" && on_guests "$*" "apt-get install -y $packages/{linux-image-,raft-module-,raft-tools_}*.deb; sync"
}
# print_wait_loop CONDITION: prints a guest command that waits up to a minute for CONDITION.
print_wait_loop() { echo "until $1; do [ \$SECONDS -lt 60 ]; sleep 0.5; done"; }

# writes I PREFIX: each acknowledged command is added to the file "acknowledged".
writes() { on_guests "$1" "for c in $2-{1..25}; do echo \$c >/dev/raft; echo \$c; done" >>"$tmp/acknowledged"; }
all_have_everything() {
	local i
	for i; do
		on_guests "$i" 'raftctl read demo >/dev/null; raftctl tail demo --no-follow' >"$tmp/log" &&
			diff "$tmp/acknowledged" "$tmp/log" >&2 || return
	done
	on_guests "$*" 'systemctl is-active raft@demo; [ "$(raftctl member list demo | cut -f2 | xargs)" = "voter voter voter" ]'
}

must "a fresh system" make_image
must "three machines install the packages" new_machines 1 2 3
must "node1: create" on_guests 1 'raftctl create demo >token'
power_cut 1
power_on 1
must "node1 boots after a power cut" booted 1
must "node1 commits alone" writes 1 alone
must "node2 and node3: join, at the same time" on_guests '2 3' 'raftctl join demo node1 --token-file token'
must "node3 commits" writes 3 three
power_cut 1 2 3
power_on 1 2 3
must "all boot after a power cut" booted 1 2 3
must "three voters have every command" all_have_everything 1 2 3

power_cut 1
must "node1 is dead, and node2 commits" writes 2 degraded
must "a fourth machine installs the packages" new_machines 4
must "node4: join --replace" on_guests 4 'raftctl join demo node2 --replace 1 <token'
must "node4 commits" writes 4 replaced
must "three voters have every command again" all_have_everything 2 3 4

must "node3: backup" on_guests 3 'raftctl backup demo demo.backup'
must "node4: scheduled backups are off by default, and work" on_guests 4 '
	[ "$(systemctl is-enabled raft-backup@demo.timer)" = disabled ]
	raftctl backup demo --enable
	systemctl start raft-backup@demo.service
	cp -r /var/backups/raft/demo scheduled.backups'
power_cut 2 3 4
rm "$tmp"/disk? "$shared/token"
must "all are destroyed, and three new machines install the packages" new_machines 1 2 3
must "node1: restore" on_guests 1 'raftctl restore demo demo.backup >new-token'
must "node2 and node3: join the restored group" on_guests '2 3' 'raftctl join demo node1 --token-file new-token'
must "the restored group commits" writes 2 restored
must "three new voters have every acknowledged command" all_have_everything 1 2 3
must "the scheduled backups are complete too" on_guests 3 '
	raftctl restore scheduled scheduled.backups
	diff <(raftctl tail scheduled --no-follow) <(raftctl tail demo --no-follow | grep -v ^restored)'

must "a group with a witness" on_guests 1 'raftctl create small --log-size 1M >small-token'
must "... which joins" on_guests 2 'raftctl join small node1 --witness <small-token'
must "a refused join leaves neither files nor an enabled unit" on_guests 3 '
	raftctl join small node1 --witness <small-token 2>/tmp/said && exit 1
	grep "more witnesses" /tmp/said
	[ -z "$(find /etc/raft /var/lib/raft /etc/systemd -name "*small*" 2>&1)" ]'

must "the unit waits for its address, and tries again" on_guests 1 '
	ip addr add 10.78.0.1/24 dev eth0
	raftctl create late --address 10.78.0.1 --log-size 1M
	systemctl stop raft@late
	ip addr del 10.78.0.1/24 dev eth0
	systemctl cat raft@late | sed "s/--wait-address 60s/--wait-address 3s/" >/tmp/unit
	mv /tmp/unit /etc/systemd/system/raft@late.service
	systemctl daemon-reload
	systemctl start --no-block raft@late
	'"$(print_wait_loop '[ "$(systemctl show -P NRestarts raft@late)" -gt 0 ]')"'
	ip addr add 10.78.0.1/24 dev eth0
	'"$(print_wait_loop 'systemctl is-active raft@late')"
must "a unit without a configuration fails once" on_guests 1 '
	systemctl start raft@missing && exit 1
	systemctl is-failed raft@missing
	[ "$(systemctl show -P NRestarts raft@missing)" = 0 ]'
must "raft-metrics works without node_exporter" on_guests 1 'systemctl start raft-metrics'
must "raftctl --version names the module" on_guests 1 'raftctl --version | grep -F "raft.ko $(cat /sys/module/raft/version) is loaded"'
must "raft-etcd starts its group, and becomes ready" on_guests 1 '
	ready() (
		exec 3<>/dev/tcp/127.0.0.1/2379 && printf "GET /readyz HTTP/1.0\r\n\r\n" >&3 &&
			read -r -t 9 _ code _ <&3 && [ "$code" = 200 ]
	)
	apt-get install -y '"$packages"'/raft-etcd_*.deb
	systemctl stop raft@late
	systemctl enable --now raft-etcd@late
	'"$(print_wait_loop ready)"
must "reinstalling raft-etcd restarts it" on_guests 1 '
	old=$(systemctl show -P MainPID raft-etcd@late)
	[ "$old" != 0 ]
	dpkg -i '"$packages"'/raft-etcd_*.deb
	[ ! -e "/proc/$old" ]
	[ "$(readlink "/proc/$(systemctl show -P MainPID raft-etcd@late)/exe")" = /usr/sbin/raft-etcd ]'
must "purging raft-etcd stops and disables it, but not its group" on_guests 1 '
	old=$(systemctl show -P MainPID raft-etcd@late)
	apt-get purge -y raft-etcd
	[ ! -e "/proc/$old" ]
	[ -z "$(find /etc/systemd -name "raft-etcd*" 2>&1)" ]
	raftctl read late'
must "all shut down cleanly" shut_down 1 2 3
tap_done
