#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb.sh - builds Debian packages into build/deb, for make deb and make deb-module.
#
#   deb.sh VERSION         the packages of debian/control
#   deb.sh VERSION KDIR    raft-module-KVER: the module, built for the kernel of these headers
#
# The build uses a copy of the tree with a generated changelog, because each commit is a version.
set -eu -o pipefail
version=${1:?which version} kdir=${2:-} source=raft
cd "$(dirname "$0")/../.."
out=build/deb
if [ -n "$kdir" ]; then
	source=raft-module out=build/deb-module
	kver=$(grep -oP 'UTS_RELEASE "\K[^"]+' "$kdir/include/generated/utsrelease.h" 2>/dev/null) || {
		echo "deb.sh: $kdir has no kernel's headers: make deb-module KVER=... for one whose headers are installed" >&2
		exit 1
	}
	package=raft-module-$(tr 'A-Z_~' 'a-z--' <<<"$kver")
fi
tree=$out/$source-$version
# dpkg-buildpackage demands build-essential, although debian/control does not name it.
packages=(build-essential debhelper)
[ -n "$kdir" ] || packages+=(lib{sodium,nghttp2,ssl,http-parser}-dev dh-dkms dh-python python3 mandoc python3-sphinx)
tools/dist/apt.sh install "${packages[@]}"
rm -rf "$out"
mkdir -p "$tree"
tar -c --exclude=./build --exclude=./.git --exclude='*.o' . | tar -x -C "$tree"
if [ -n "$kdir" ]; then
	tools/dist/module.sh . "$kdir" "build/module-$kver" "RAFT_MODULE_VERSION=$version" >&2
	tools/dist/module-install.sh "build/module-$kver/raft.ko" "$kdir" "$tree/raft.ko" >&2
	sed -i "s/@PACKAGE@/$package/g; s/@KVER@/$kver/g" "$tree"/debian/module/*
	mv "$tree"/debian/module/* "$tree/debian/"
	{ cat tools/dist/upgrade-check.sh; echo '#DEBHELPER#'; } >"$tree/debian/preinst"
fi
cat >"$tree/debian/changelog" <<END
$source ($version) unstable; urgency=medium

  * Built from the sources of version $version.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -R -r Makefile)
END
(cd "$tree" && MAKEFLAGS='' DEB_BUILD_OPTIONS=noautodbgsym dpkg-buildpackage -us -uc -b) >"$out/build.log" 2>&1 || {
	tail -n 30 "$out/build.log" >&2
	echo "deb.sh: the packages were not built, see $out/build.log" >&2
	exit 1
}
rm -rf "$tree"
ls "$out"/*.deb
