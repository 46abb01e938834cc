#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nginx-guest.sh - runs in the guest of nginx.sh: owns three containers with systemd. Each has
# the files of $SYSTEM, which it does not change, and of $STAGE. The module is loaded already.
set -u
TOP=$(cd "$(dirname "$0")/../../.." && pwd)
TMP=/run/t LOG=/run/t.log
TEST_LIMIT=1200
export TOP TMP
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
only=(none)		# no test of this file runs, but example is needed
# shellcheck source=tests/module/cases/raftctl/guide.sh
. "$TOP/tests/module/cases/raftctl/guide.sh"
only=()
set +e
touch "$LAB_EXPECT"
mkdir -p "$TMP"

PAGE=Documentation/use/failover.rst SECTION='nginx on three machines'

# inside I: becomes the systemd of machine I, in namespaces of its own.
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
	(
		echo $BASHPID >"$group/cgroup.procs"
		exec nsenter "--net=/run/netns/n$1" unshare --pid --fork --mount --uts --ipc --cgroup "$0" inside "$1"
	) >"$TMP/console.$1" 2>&1 &
	until_true runs "$1" || fail "no systemd: $(cat "$TMP/console.$1")"
}
# on I CMD...: as root of machine I.
on() {
	nsenter -t "$(cat "$TMP/systemd.$1")" --all --root --wd "${@:2}"
}
runs() {
	head -n 2 "/sys/fs/cgroup/m$1/init.scope/cgroup.procs" 2>/dev/null | head -n 1 >"$TMP/systemd.$1"
	[ -s "$TMP/systemd.$1" ] && on "$1" systemctl is-system-running 2>&1 | grep -qE '^(running|degraded)'
}

# step N [FILE]: the Nth example of the page, on each machine; into a file there, or as commands.
step() {
	local i
	example "$PAGE" "$SECTION" "$1" | sed 's/^   //' >"$TMP/example"
	for i in $machines; do
		if [ $# = 2 ]; then cp "$TMP/example" "$TMP/m$i$2"; else on "$i" sh -euc "$(cat "$TMP/example")"; fi
	done
}

# served_by: what a machine beside the three gets at the address of the service.
served_by() { ns 4 curl -sf -m 1 http://10.77.0.10/machine; }
# moves_from TEXT: it is served, by another machine. $by is the one.
moves_from() {
	by=$(served_by) && [ -n "$by" ] && [ "$by" != "$1" ]
}
moved() { until_true moves_from "$by" || fail "$1: nobody serves it: $(for i in 1 2 3; do on "$i" systemctl status --no-pager web; done 2>&1)"; }

t_nginx() {
	local i by=''
	for i in 1 2 3; do switch_on $i; done
	machines=1 step 1
	for i in 2 3; do cp -p "$TMP/m1/etc/raft/web.key" "$TMP/m$i/etc/raft/"; done
	machines='1 2 3'
	step 2 /etc/raft/web.conf
	step 3 /etc/systemd/system/web.service
	step 4
	moved "the first start"
	i=${by#machine }
	on "$i" systemctl status --no-pager web | grep "Status: .the service runs on node $i" >&2 || fail "the status of web does not say where it is"

	on "$i" raftctl transfer web $((i % 3 + 1))
	moved "raftctl transfer"
	is "$by" "machine $((i % 3 + 1))" "it is served by"

	i=${by#machine }
	on "$i" systemctl stop web
	moved "systemctl stop"
	on "$i" systemctl start web

	i=${by#machine }
	on "$i" systemctl kill --signal STOP nginx
	moved "an nginx that hangs"
	on "$i" systemctl kill --signal CONT nginx

	i=${by#machine }
	on "$i" systemctl kill --signal KILL web
	moved "a unit that is killed"

	# The machine is gone, with its network.
	i=${by#machine }
	echo 1 >"/sys/fs/cgroup/m$i/cgroup.kill"
	ip netns del "n$i"
	moved "a machine that is switched off"
}

if [ "${1:-}" = inside ]; then inside "$2"; fi
t "nginx moves between three machines, as the guide has it" t_nginx 4
tests_done
