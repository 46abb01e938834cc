#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# sysroot.sh arm64|s390x - unpacks Debian 12's programs and libraries for that architecture into the
# cache, once, and prints the folder. The cross compiler links against it, and vm.sh boots it.
set -eu
. "$(dirname "$0")/lib.sh"

PACKAGES=bash,busybox-static,coreutils,curl,dash,findutils,grep,hostname,iproute2,kmod,mount,procps,sed,util-linux
PACKAGES+=,libc-bin,libc6-dev,libhttp-parser-dev,libnghttp2-dev,libsodium-dev,libssl-dev

arch=${1:?usage: sysroot.sh arm64|s390x}
dir=$CACHE/sysroot/$arch-$(cksum <<<"$PACKAGES" | cut -d' ' -f1)
"$LAB/deps.sh" "$arch"
lab_lock "sysroot-$arch"
if [ ! -d "$dir" ]; then
	say "unpacking Debian 12 for $arch"
	rm -rf "$dir.tmp"
	mkdir -p "$CACHE/sysroot"
	# The links of a merged /usr let these files hide the host's in the guest's overlay.
	# shellcheck disable=SC2016
	mmdebstrap --quiet --variant=extract "--architectures=$arch" "--include=$PACKAGES" \
		--setup-hook='for d in bin sbin lib; do mkdir -p "$1/usr/$d"; ln -s "usr/$d" "$1"; done' \
		bookworm "$dir.tmp" >&2
	mv "$dir.tmp" "$dir"
fi
echo "$dir"
