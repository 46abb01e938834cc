#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# peers.sh - unpacks Debian 13's libraft and etcd into the cache, also on Debian 12, and prints the
# directory that stands for /usr.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tools/lab/archive.sh
. "$LAB/archive.sh"
dir=$CACHE/peers-trixie

[ -d "$dir" ] || lists trixie amd64
lab_lock peers
if [ ! -d "$dir" ]; then
	rm -rf "$dir.tmp"
	unpack "$dir.tmp" {libraft-dev,etcd-server,etcd-client}/trixie
	# Debian 12's C library lacks this symbol.
	objcopy --redefine-sym __isoc23_sscanf=sscanf "$dir.tmp"/usr/lib/*/libraft.a "$dir.tmp/usr/lib/libraft.a"
	mv "$dir.tmp" "$dir"
fi
echo "$dir/usr"
