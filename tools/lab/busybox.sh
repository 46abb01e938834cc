#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# busybox.sh - prints the path of a static busybox, which the guests get as /bin/busybox.
#
# If the host has none, the package busybox-static is unpacked into the cache. Installing it would
# replace the host's busybox, and rebuild the host's initramfs.
set -eu
. "$(dirname "$0")/lib.sh"
# shellcheck source=tools/lab/archive.sh
. "$LAB/archive.sh"

! static_busybox || exit 0
busybox=$CACHE/busybox-$MACHINE
if [ ! -e "$busybox" ]; then
	mkdir -p "$CACHE"
	tmp=$(mktemp -dp "$CACHE")
	trap 'rm -rf "$tmp"' EXIT
	unpack "$tmp" busybox-static
	mv "$(find "$tmp" -type f -path '*/bin/busybox')" "$busybox"
fi
echo "$busybox"
