#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# nginx.sh - tests the failover of Documentation/operate/checklist.rst with faults: nginx on three
# Debian systems with systemd, as containers in one User-mode Linux guest. TAP on
# stdout; see nginx-guest.sh for details. The optional argument is a raft-tools package to install.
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
# Each machine's root directory inherits this mode, and nginx does not run as root.
chmod 755 "$stage"
if [ $# = 1 ]; then cp "$1" "$stage/raft-tools.deb"; else make -s tools-install DESTDIR="$stage" PREFIX=/usr; fi
tools/lab/boot.sh -e "SYSTEM=$system" -e "STAGE=$stage" tests/module/suites/nginx-guest.sh
