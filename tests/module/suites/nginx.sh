#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nginx.sh - the first page of Documentation/use/failover.rst, done as it is written: nginx on
# three systems of Debian with systemd, in containers of one user-mode machine. For check-long.
# TAP on stdout; nginx-guest.sh tells the rest. An argument is a raft-tools package to install.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"

make -s tools
ko=$(tools/lab/module.sh um --faults | tail -n 1)
system=$CACHE/nginx
if [ ! -e "$system/usr/bin/curl" ]; then
	tools/lab/deps.sh deb
	say "making a system of Debian 12"
	rm -rf "$system"
	rm -rf "$system.part"
	mmdebstrap --quiet --variant=minbase --include=systemd-sysv,nginx-light,curl,iproute2,procps,kmod,libsodium23 \
		bookworm "$system.part" >&2
	mv "$system.part" "$system"
fi
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
# The root of each machine gets this mode, and nginx does not run as root.
chmod 755 "$stage"
if [ $# = 1 ]; then cp "$1" "$stage/raft-tools.deb"; else make -s tools-install DESTDIR="$stage" PREFIX=/usr; fi
# At the end, a network namespace can linger for two minutes, and keep the module in use.
tools/lab/um.sh --time-travel -m 1024 -t 1500 -e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" -e "SYSTEM=$system" -e "STAGE=$stage" \
	-e RAFT_PATIENCE=300 tests/module/suites/nginx-guest.sh
