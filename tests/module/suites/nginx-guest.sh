#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nginx-guest.sh - runs three systemd containers in the guest of nginx.sh. Each has an overlay on
# $SYSTEM, plus the files of $STAGE. The module is already loaded. At the end, a network namespace
# can linger for two minutes, and keep the module in use.
# machine: um-sim --faults -m 1024 -t 1500 -e RAFT_PATIENCE=300
set -u
TMP=/run/t LOG=/run/t.log
TEST_LIMIT=1200
export TMP
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"

PAGE=Documentation/operate/checklist.rst SECTION='Fail over an address'

# inside I: set up the new namespaces of machine I, and exec its systemd.
inside() {
	local root=$TMP/m$1
	mount -t proc none "$root/proc"
	mount -t sysfs none "$root/sys"
	mount -t cgroup2 none "$root/sys/fs/cgroup"
	mount -t tmpfs none "$root/run"
	mount -t tmpfs none "$root/dev"
	cp -a /dev/{null,zero,full,random,urandom,tty,kmsg,raft} "$root/dev/"
	ln -s /proc/self/fd "$root/dev/fd"
	hostname "m$1"
	exec env -i container=lab "PATH=$PATH" chroot "$root" /lib/systemd/systemd
}

switch_on() {
	local root=$TMP/m$1 group=/sys/fs/cgroup/m$1
	mkdir -p "$root" "$TMP/own$1"/{files,work} "$group"
	mount -t overlay -o "lowerdir=$SYSTEM,upperdir=$TMP/own$1/files,workdir=$TMP/own$1/work" none "$root"
	cp -a "$STAGE/." "$root/"
	echo "machine $1" >"$root/var/www/html/machine"
	echo "10.77.0.1 node1" >>"$root/etc/hosts"
	(
		echo $BASHPID >"$group/cgroup.procs"
		exec nsenter "--net=/run/netns/n$1" unshare --pid --fork --mount --uts --ipc --cgroup "$0" inside "$1"
	) >"$TMP/console.$1" 2>&1 &
	until_true runs "$1" || fail "no systemd: $(cat "$TMP/console.$1")"
	[ ! -e "$root/raft-tools.deb" ] || container_exec "$1" dpkg -i /raft-tools.deb
}
# container_exec I CMD...: run CMD as root on machine I.
container_exec() {
	nsenter -t "$(cat "$TMP/systemd.$1")" --all --root --wd "${@:2}"
}
runs() {
	head -n 2 "/sys/fs/cgroup/m$1/init.scope/cgroup.procs" 2>/dev/null | head -n 1 >"$TMP/systemd.$1"
	[ -s "$TMP/systemd.$1" ] && container_exec "$1" systemctl is-system-running 2>&1 | grep -qE '^(running|degraded)'
}

# Run the page's commands that set the service up. The join commands get the token on stdin.
follow_page() {
	local i command
	example "$PAGE" "$SECTION" 1 | sed -nE 's/^node(.)# (raftctl (create|join) )/\1 \2/p' >"$TMP/example"
	: >"$TMP/token"
	while read -r i command; do
		container_exec "$i" sh -euc "$command" <"$TMP/token" >"$TMP/out"
		[ -s "$TMP/token" ] || container_exec 1 raftctl token web >"$TMP/token"
	done <"$TMP/example"
	enable=$(example_commands "$PAGE" "$SECTION" 1 | grep '^raftctl lead .*--enable')
	for i in 1 2 3; do container_exec $i sh -euc "$enable"; done
}

keeper_of() { container_exec "$1" systemctl show -P MainPID raft-lead@web; }

# change_options I: repeat, change and remove the raftctl lead options on the serving machine I.
change_options() {
	local before
	before=$(keeper_of "$1")
	container_exec "$1" sh -c "$enable"
	refused 2 'no interface' container_exec "$1" sh -c "${enable/eth0/eht0}"
	is "$(keeper_of "$1")" "$before" "the keeper after a repeated and a mistyped command"
	# This change must fail, because raftctl lead refuses --fence in a container.
	refused 1 'undoing the change' container_exec "$1" sh -c "$enable --fence"
	is "$(container_exec "$1" raftctl lead web --show)" "$enable" "the options after a failed change"
	isnt "$(keeper_of "$1")" 0 "the keeper after a failed change"
	moved "a restart"
	container_exec "$1" raftctl lead web --disable
	is "$(keeper_of "$1") $(container_exec "$1" systemctl is-enabled raft-lead@web)" "0 disabled" "after --disable"
	container_exec "$1" sh -c "$enable --fall 2 --post-up true --pre-down true"
}

# served_by: fetch the serving machine's name from the service address, as an outside client.
served_by() { ns 4 curl -sf -m 1 http://10.77.0.10/machine; }
# moves_from TEXT: succeed if a machine other than TEXT serves the page. Sets $by to its name.
moves_from() {
	by=$(served_by) && [ -n "$by" ] && [ "$by" != "$1" ]
}
moved() { until_true moves_from "$by" || fail "$1: nobody serves it: $(for i in 1 2 3; do container_exec "$i" systemctl status --no-pager raft-lead@web; done 2>&1)"; }

t_nginx() {
	local i by=''
	for i in 1 2 3; do switch_on $i; done
	follow_page
	moved "the first start"
	i=${by#machine }
	container_exec "$i" systemctl status --no-pager raft-lead@web | grep "Status: .the service runs on node $i" >&2 || fail "the status of web does not say where it is"

	container_exec "$i" raftctl transfer web $((i % 3 + 1))
	moved "raftctl transfer"
	is "$by" "machine $((i % 3 + 1))" "it is served by"

	i=${by#machine }
	container_exec "$i" systemctl stop raft@web
	moved "systemctl stop"
	container_exec "$i" systemctl start raft@web
	until_true container_exec "$i" systemctl -q is-active raft-lead@web || fail "the keeper does not start with its group"

	change_options "${by#machine }"

	i=${by#machine }
	container_exec "$i" systemctl kill --signal STOP nginx
	moved "an nginx that hangs"
	container_exec "$i" systemctl kill --signal CONT nginx

	i=${by#machine }
	container_exec "$i" systemctl kill --signal KILL raft-lead@web
	moved "a unit that is killed"

	# Simulate a power-off: kill the container and delete its network.
	i=${by#machine }
	echo 1 >"/sys/fs/cgroup/m$i/cgroup.kill"
	ip netns del "n$i"
	moved "a machine that is switched off"
}

if [ "${1:-}" = inside ]; then inside "$2"; fi
t "nginx moves between three machines, as the guide has it" t_nginx 4
tests_done
