#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# production-guest.sh - the guest of production.sh. Each machine is a container with an overlay on
# $SYSTEM. Machine 4 is the page's monitor. The bridge's namespace has the mail server and a stranger.
# machine: um-sim --faults -m 3584 -t 3600
set -u
export TMP=/run/t
LOG=$LAB_OUT/transcript TEST_LIMIT=9000
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
set +e
touch "$LAB_EXPECT"

PAGE=$TOP/Documentation/operate/checklist.rst DISK=/mnt/t NAMES=('' node1 node2 node3 monitor)
MODULES=/lib/modules/$(uname -r)
# These units would touch the shared kernel, need Debian's archive, or only make a boot slower.
MASKED=(systemd-{sysctl,pstore,random-seed,update-utmp,update-utmp-runlevel,modules-load,remount-fs}.service
	{modprobe@,e2scrub_reap}.service getty.target {apt-daily,apt-daily-upgrade,e2scrub_all}.timer
	sys-kernel-{debug,tracing,config}.mount)
token='' public_key='' differences=0

# shellcheck source=tests/module/suites/production-loss.sh
. "$TOP/tests/module/suites/production-loss.sh"

# --- The machines ------------------------------------------------------------

# on I COMMAND: runs COMMAND in a root shell on machine I, in the folder with the packages.
on() {
	nsenter -t "$(<"$TMP/init$1")" --all --root --wd env -i HOME=/root PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 \
		DEBIAN_FRONTEND=noninteractive GODEBUG=asyncpreemptoff=1 timeout -v 400 bash -c "cd /root/deb; $2"
}

machine_install() {
	local root=$DISK/root$1 unit
	mkdir -p "$root" "$DISK/$1"/{files,work} "$DISK/logs/$1"
	mount -t overlay -o "lowerdir=$SYSTEM,upperdir=$DISK/$1/files,workdir=$DISK/$1/work" none "$root"
	mount -o bind,X-mount.mkdir "$DISK/logs/$1" "$root/var/lib/raft"
	cp -r "$DEBS" "$root/root/deb"
	dpkg-deb -x "$DEBS"/raft-tools_*.deb "$root"
	install -D "$RAFT_KO" "$root$MODULES/raft.ko"
	touch "$root$MODULES"/modules.{order,builtin,builtin.modinfo} "$root/boot/vmlinuz-${MODULES##*/}"
	depmod -b "$root"
	echo "${NAMES[$1]}" >"$root/etc/hostname"
	printf '%s\n' '127.0.0.1 localhost' 192.0.2.{'1 node1','2 node2','3 node3','4 monitor','200 mail.example.org'} >"$root/etc/hosts"
	echo 'nameserver 127.0.0.1' >"$root/etc/resolv.conf"
	echo 'APT::Get::Assume-Yes "true"; Dpkg::Use-Pty "0";' >"$root/etc/apt/apt.conf.d/lab"
	install -D -m 644 "$TMP/mail.crt" "$root/etc/ssl/certs/mail.pem"
	# Signals are slow in User-mode Linux, and Go's runtime sends many by default.
	echo DefaultEnvironment=GODEBUG=asyncpreemptoff=1 >>"$root/etc/systemd/system.conf"
	# Every machine's udev gets every event, so a boot announces only the disk.
	printf '%s\n' '[Service]' ExecStart= 'ExecStart=udevadm trigger /sys/class/block/loop0' |
		install -D -m 644 /dev/stdin "$root/etc/systemd/system/systemd-udev-trigger.service.d/lab.conf"
	for unit in "${MASKED[@]}"; do
		ln -s /dev/null "$root/etc/systemd/system/$unit"
	done
	ip -n "n$1" -batch - <<<$'address flush dev eth0\n'"address add 192.0.2.$1/24 dev eth0"$'\nroute add default via 192.0.2.200'
}

# inside I: sets up the new namespaces of machine I, and becomes its systemd.
inside() {
	local root=$DISK/root$1
	mount -t proc none "$root/proc"
	mount -t sysfs none "$root/sys"
	mount -t cgroup2 none "$root/sys/fs/cgroup"
	if [ "$1" = 1 ]; then
		mount --bind /dev "$root/dev"
		mount --bind /dev/null "$root/dev/console"
		mount --bind /dev/null "$root/dev/kmsg"
	else
		mount -t tmpfs -o mode=755 none "$root/dev"
		cp -a /dev/{null,zero,full,random,urandom,tty,loop0,raft} "$root/dev/"
		ln -s pts/ptmx "$root/dev/ptmx"
		chmod 666 "$root/dev/raft"
	fi
	cd "$root" || exit
	mount --move . /
	exec env -i container=lab SYSTEMD_GENERATOR_PATH=/none /usr/sbin/chroot . /lib/systemd/systemd
}

is_up() {
	head -n 1 "$2/init.scope/cgroup.procs" >"$TMP/init$1" && [[ $(on "$1" 'systemctl is-system-running --wait') == @(running|degraded) ]]
} 2>/dev/null

switch_on() {
	local cgroup
	cgroup=$(mktemp -d /sys/fs/cgroup/machine.XXXXXX)
	chmod 755 "$cgroup"
	echo "--- ${NAMES[$1]} boots"
	ns "$1" nft flush ruleset
	(
		echo $BASHPID >"$cgroup/cgroup.procs"
		exec nsenter "--net=/run/netns/n$1" unshare --pid --fork --mount --uts --ipc --cgroup "$0" inside "$1"
	) </dev/null &>"$TMP/console$1" &
	sleep 1
	RAFT_SLOW_POLL=2 until_true is_up "$1" "$cgroup" || fail "machine $1 does not boot: $(<"$TMP/console$1")"
}

goes_off() { RAFT_SLOW_POLL=2 until_true test ! -e "/proc/$(<"$TMP/init$1")"; }

switch_off() {
	local i
	# The shutdown can kill systemctl.
	for i in 1 2 3 4; do on $i 'systemctl poweroff' || :; done
	for i in 1 2 3 4; do goes_off $i; done
}

machines() {
	local i
	# Simulated time races ahead while the guest waits for a real disk, so the logs' ext4 is in memory.
	mount -t tmpfs -o X-mount.mkdir,size=3G none $DISK
	truncate -s 2G $DISK/image
	mkfs.ext4 -q $DISK/image
	mount -o loop,X-mount.mkdir $DISK/image $DISK/logs
	ip netns delete n1
	ip netns attach n1 1
	until_true eval '! ip -n labbr link show v1 &>/dev/null'
	ip -n labbr -batch - <<<$'link add v1 type veth peer name eth0 netns n1\nlink set v1 master br0 up\naddress add 192.0.2.200/24 dev br0'
	ip link set eth0 up
	remark "only the groups of the host's network get devices: node1 has that network, and on the others every user may open /dev/raft"
	remark "instead of a reboot of the shared kernel, a machine's systemd ends and starts again, with an empty firewall"

	openssl req -x509 -newkey ed25519 -noenc -subj /CN=mail -addext subjectAltName=DNS:mail.example.org \
		-keyout "$TMP/mail.key" -out "$TMP/mail.crt" 2>/dev/null
	cat "$TMP"/mail.{key,crt} >"$TMP/mail.pem"
	ip netns exec labbr "$TOP/tests/module/suites/production_mail.py" 192.0.2.200 "$TMP/mail.pem" >"$TMP/mail" &
	for i in 1 2 3 4; do machine_install $i; switch_on $i; done
}

# --- The reader --------------------------------------------------------------

# The reader goes on after a difference, so that one run shows them all.
differs() { remark "DIFFERENT: $*"; echo "DIFFERENT: $*"; differences=$((differences + 1)); }

# check_command I COMMAND [REGEX]: COMMAND must succeed, and its whole output must match REGEX. If
# REGEX is empty, only apt and systemctl may print anything.
check_command() {
	local output status=0
	echo "${NAMES[$1]}# $2"
	output=$(on "$1" "${2/AAAA.../$public_key}" 2>&1 <<<"$token") || status=$?
	[ -z "$output" ] || { output+=$'\n'; echo -n "$output"; }
	if [[ $2 == *'systemctl reboot' ]]; then
		# The shutdown can interrupt systemctl.
		status=0 output=${output%Call to Reboot failed*}
		goes_off "$1"
		switch_on "$1"
	fi
	[ $status = 0 ] || differs "exit code $status on ${NAMES[$1]}: $2"
	[[ $# = 2 || -z $3 && $2 == @(apt|systemctl)\ * || $output =~ ^$3$ ]] || differs "the output on ${NAMES[$1]}: $2"
	[[ ! $output =~ raft1-[[:graph:]]+ ]] || token=${BASH_REMATCH[0]}
	[[ ! $output =~ ssh-ed25519\ ([[:graph:]]+) ]] || public_key=${BASH_REMATCH[1]}
}

# write_file I REDIRECTION PATH TEXT
write_file() {
	echo "${NAMES[$1]}: $2$3"
	# Nobody types faster than the start limit of systemd, which a new package can have reached.
	sleep 6
	printf %s "$4" | on "$1" "cat $2$3"
}

heading() { echo "=== $1"; }

follow_readme() {
	local i command
	while read -r -u 3 i command; do
		check_command "$i" "$command"
		is "$differences" 0 "the failures in the README"
	done 3< <(example README.md '## On three machines' 2 | sed -nE 's/^node([1-3])# /\1 /p')
}

# --- What the page promises --------------------------------------------------

# holds WHAT COMMAND...
holds() { echo "--- $1"; "${@:2}" || differs "it is not true that $1"; }
fails() { ! "$@"; }
# prints TEXT COMMAND...
prints() {
	local output
	output=$("${@:2}") || return
	echo "$output"
	[ "$output" = "$1" ]
}
stranger() { ip netns exec labbr "$@"; }
connects() { stranger timeout 2 bash -c "exec 3<>/dev/tcp/192.0.2.$1/$2"; }
# alerts STATE: prints the names of the alerts in that state.
alerts() {
	on 4 "promtool query instant http://localhost:9090 'ALERTS{alertstate=\"$1\"}'" >"$TMP/alerts" || return
	cat "$TMP/alerts" >&2
	grep -oP 'alertname="\K\w+' "$TMP/alerts" | sort -u | xargs
}

# hears_stranger I: a datagram to the group's port reaches the machine's UDP stack.
hears_stranger() {
	local counter
	ns "$1" nft 'table inet probe { chain input { type filter hook input priority 10; ip saddr 192.0.2.200 udp dport 7000 counter; }; }'
	stranger bash -c "echo hello >/dev/udp/192.0.2.$1/7000"
	sleep 1
	counter=$(ns "$1" nft 'list table inet probe')
	ns "$1" nft delete table inet probe
	[[ $counter == *'packets 1 '* ]]
}

is_closed() {
	local i port
	for i in 1 2 3; do
		holds "a stranger reaches SSH on node$i" connects $i 22
		holds "node$i drops a stranger's datagrams" fails hears_stranger $i
		for port in 2381 9100; do holds "port $port of node$i is closed" fails connects $i $port; done
	done
	for port in 9090 9093; do holds "port $port of monitor is closed" fails connects 4 $port; done
}

power_cycle() {
	local i
	heading 'All machines are switched off, and the module is loaded again'
	switch_off
	raft_unload
	raft_load
	for i in 1 2 3 4; do switch_on $i; done
}

check_nodes() {
	local i
	for i in 1 2 3; do holds "node$i is healthy" on $i 'raftctl health --programs --timeout 5m'; done
	# A run fails while monitor boots, and the next one makes up for it.
	holds "node1 takes its backups" on 1 'systemctl start raft-backup@{demo,web,store,total}'
	for i in 1 2 3 4; do holds "no unit of machine $i has failed" prints '' on $i 'systemctl --failed --no-legend'; done
	holds "demo has its retention limit" prints 33554432 on 2 'raftctl show demo retain_bytes'
	holds "app may write" on 1 "runuser -u app -- sh -c 'echo late >/dev/raft-demo/log'"
	holds "nobody else may" fails on 1 "runuser -u nobody -- sh -c 'echo late >/dev/raft-demo/log'"
	holds "the floating address answers" stranger curl -sfo /dev/null -m 5 http://192.0.2.10/
	is_closed
}

check_result() {
	local i group
	check_nodes
	holds "raft-etcd has the key" prints bar on 2 'runuser -u app -- etcdctl get foo --print-value-only'
	holds "the counter has its total" prints 6 on 3 'raftctl propose -g total --result 1'
	for i in start reload restart; do
		on 2 "systemctl $i nftables; sleep 2"
		holds "the rules survive a $i of nftables.service" fails hears_stranger 2
	done
	on 2 'nft delete table inet raft'
	holds "the stranger is heard without the rules" hears_stranger 2

	for group in demo web store total; do
		holds "the timer of $group is set" on 1 "systemctl -q is-active raft-backup@$group.timer"
		holds "monitor has the newest backups of $group" on 1 "systemctl start raft-backup@$group"
		holds "they are node1's" diff -rx '.*' -x '*.lead' -x raft-etcd "$DISK/root1/var/backups/raft/$group" "$COPIES/$group"-*
	done
	holds "status shows them" on 1 'raftctl status demo | grep "backups  on this machine: newest .* s ago, since .*, copied .* s ago"'
	holds "accept-backups takes a quoted key again" on 4 "/usr/share/raft/accept-backups 'ssh-ed25519 $public_key root@node1'"
	holds "but no other text" fails on 4 '/usr/share/raft/accept-backups ssh-ed25519 AAAA...'
	holds "the account has one key" prints 1 on 4 'wc -l </home/raft-backup/.ssh/authorized_keys'
	holds "node1's key opens no shell" fails on 1 'ssh -i /root/.ssh/raft-backup raft-backup@monitor id'
	sleep 30
	holds "no alert fires" prints '' alerts firing

	on 4 'systemctl stop ssh'
	holds "a backup fails without its copy" fails on 1 'systemctl start raft-backup@demo'
	on 3 'systemctl stop prometheus-node-exporter'
	sleep 50
	holds "the failed copy and the silent machine are about to raise alerts" \
		grep 'RaftBackupFailed.*RaftMachineDown' <(alerts pending)
	on 4 'systemctl start ssh'
	on 3 'systemctl start prometheus-node-exporter'
}

# read_sections TITLES: follows the sections of the page whose titles match.
read_sections() {
	local script
	script=$("$TOP/tests/module/suites/production_page.py" "$PAGE" "$1")
	eval "$script"
}

t_production() {
	machines
	trap switch_off EXIT
	follow_readme
	read_sections '(?!Remove the group demo).*'
	holds "the rehearsal's alert came by mail" grep -q RaftMemberSilent "$TMP/mail"
	holds "the mail gives the first step" grep -q 'run raftctl status demo there' "$TMP/mail"
	power_cycle
	check_result

	secure_store
	check_copies
	write_late_key
	lose_all_nodes
	prepare_restore
	follow all-new 'Restore the groups'
	prepare_protection
	follow all-new 'Protect the new machines'
	check_new_machines

	read_sections 'Remove the group demo'
	sleep 60
	holds "no alert follows the removal" prints '' eval 'alerts firing; alerts pending'
	is $differences 0 "the differences from the page"
}

if [ "${1:-}" = inside ]; then inside "$2"; fi
# No day may end during the test.
date -s 'tomorrow 10:00' >/dev/null
t '"Before production" works as printed, and its result survives a reboot and the loss of all nodes' t_production 4
tests_done
