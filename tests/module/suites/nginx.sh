#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nginx.sh - the first page of Documentation/use/failover.rst, done as it is written: nginx on
# three systems of Debian with systemd, in containers of one user-mode machine. For check-long.
# TAP on stdout; nginx-guest.sh tells the rest. An argument is a raft-tools package to install.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
cd "$LAB/../.."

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
tools/lab/boot.sh -e "SYSTEM=$system" -e "STAGE=$stage" tests/module/suites/nginx-guest.sh
