#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb.sh - builds the Debian packages, and checks them with lintian. TAP on stdout.
#
#   deb.sh [SUITE]      also build, install, upgrade and remove them in fresh systems of Debian's
#                       bookworm or trixie (deb-bare.sh, deb-system.sh and deb-cluster.sh)
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
cd "$top" || exit 2

run make -s deb
is "$rc" 0 "make deb"
[ "$rc" = 0 ] || exit 1
run lintian --allow-root --fail-on error,warning build/deb/*.deb
is "$rc$(cat "$tmp/out")" 0 "lintian is content"
[ $# != 0 ] || tap_done
tap_include '' tests/tools/deb-bare.sh "$1"

# build/packages/old gets the current packages, and build/packages/new the same with a later
# version. The module is built for the User-mode Linux kernel, which is packaged too.
packages=build/packages KDIR='' KVER='' MODULES=''
eval "$(tools/lab/kernel.sh um)"
version=$(dpkg-deb -f build/deb/raft-dkms_*.deb Version)
kernel=$tmp/linux-image-$KVER
rm -rf $packages
mkdir -p $packages/{old,new} "$kernel"/{DEBIAN,lib/modules}
cp -R "$MODULES/lib/modules/$KVER" "$kernel/lib/modules/"
printf '%s\n' "Package: linux-image-$KVER" 'Version: 1' 'Architecture: amd64' \
	'Maintainer: nobody <nobody@localhost>' 'Description: the kernel of the lab' >"$kernel/DEBIAN/control"
run dpkg-deb -b "$kernel" $packages/old
is "$rc" 0 "a package of the lab's kernel"
cp build/deb/*.deb $packages/old/
run env ARCH=um make -s deb-module "KDIR=$KDIR"
is "$rc" 0 "make deb-module"
run lintian --allow-root --fail-on error,warning build/deb-module/*.deb
is "$rc$(cat "$tmp/out")" 0 "lintian is content with it"
cp build/deb-module/*.deb $packages/old/
run env ARCH=um make -s deb deb-module "KDIR=$KDIR" "VERSION=$version.1"
is "$rc" 0 "packages with a later version"
cp build/deb/*.deb build/deb-module/*.deb $packages/new/
[ $tap_failures = 0 ] || exit 1
tap_include '' tests/tools/deb-system.sh "$1"
[ "$1" != bookworm ] || tap_include cluster tests/tools/deb-cluster.sh
tap_done
