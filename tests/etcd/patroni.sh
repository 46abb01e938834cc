#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# patroni.sh solo|um|stock|stuck|vip|moving|slip - tests PostgreSQL under Debian's Patroni on raft-etcd;
# patroni.py has the scenario. solo keeps the log in memory. um and stock run three nodes of the module
# on that kernel. The others run on simulated time: stuck runs patroni_stuck.py, vip runs
# vip_manager.py, and moving and slip run patroni_moving.py. TAP on stdout.
#
# The packages are only unpacked, because installing them would start servers on the host.
# "patroni.sh fetch" prints their folder.
# machine: um -m 2048 -t 3000
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tools/lab/lib.sh
. "$top/tools/lab/lib.sh"
packages=$CACHE/patroni
IN=()

fetch() {
	local new=$packages.new deb version
	lab_lock patroni
	say "fetching Patroni and PostgreSQL"
	rm -rf "$packages" "$new"
	mkdir -p "$new/partial"
	# Each release of Debian has its own major version of PostgreSQL.
	version=$(apt-cache depends postgresql | grep -oP 'Depends: postgresql-\K\d+') ||
		die "apt's lists have no PostgreSQL. As root: apt-get update"
	# This also downloads the dependencies that are not installed.
	apt-get -q -y -o APT::Sandbox::User=root -o "Dir::Cache::archives=$new" install --download-only \
		--reinstall --no-install-recommends patroni python3-etcd postgresql{,-client}-"$version" >&2 ||
		die "Patroni cannot be fetched"
	for deb in "$new"/*.deb; do dpkg-deb -x "$deb" "$new"; done
	rm "$new"/*.deb
	mv "$new" "$packages"
	lab_unlock
}

# run SCRIPT ARGS: runs the test on a copy of the packages, as the cache may be private to root.
run() {
	copy=$(mktemp -d)
	trap 'rm -rf "$copy"' EXIT
	cp -r "$packages/usr" "$copy"
	chmod 755 "$copy"
	"${IN[@]}" /usr/bin/python3 -B "$top/tests/etcd/$1.py" "$copy" "${@:2}"
}

# guest SCRIPT LOG_SIZE: starts a group of three nodes, and runs the test from a fourth namespace.
guest() {
	local i
	. tools/lab/guest.sh
	raft_load
	lab_net_up 4
	for i in 1 2 3; do mount -t tmpfs -o X-mount.mkdir tmpfs /lab/disk$i; done
	RAFT_LOG=/lab/disk%n/log raft_conf demo 3 -s "$2"
	raft_up demo 1 2 3
	raft_wait_leader demo 1 2 3 >/dev/null
	IN=(nsenter --net=/run/netns/n4)
	run "$1" "$RAFT_TOOLS/raft-etcd" nodes
}

case ${1:-} in
guest) packages=$PACKAGES guest "${@:2}"; exit ;;
fetch | solo | um | stock | stuck | vip | moving | slip) ;;
*) die "solo, um, stock, stuck, vip, moving or slip?" ;;
esac
cd "$top"
[ -e "$packages/usr/bin/patroni" ] || fetch
if [ "$1" = fetch ]; then
	echo "$packages"
elif [ "$1" = solo ]; then
	make -s build/raft-etcd-solo
	run patroni build/raft-etcd-solo
elif [ "$1" = stuck ]; then
	tools/lab/boot.sh um-sim -t 300 -e "PACKAGES=$packages" tests/etcd/patroni.sh guest patroni_stuck 1M
elif [ "$1" = vip ]; then
	tools/lab/boot.sh um-sim -t 900 -e "PACKAGES=$packages" tests/etcd/patroni.sh guest vip_manager 16M
elif [[ $1 == @(moving|slip) ]]; then
	# shellcheck source=tools/bench/etcd.sh
	. tools/bench/etcd.sh
	[ "$1" = moving ] || export TEST_SLIP=1
	tools/lab/boot.sh um-sim -t 900 -e "PACKAGES=$packages" -e "PATH=$PATH:$(unpack_etcd)" \
		-e GODEBUG=asyncpreemptoff=1 tests/etcd/patroni.sh guest patroni_moving 16M
else
	tools/lab/boot.sh "$1" -e "PACKAGES=$packages" tests/etcd/patroni.sh guest patroni 16M
fi
