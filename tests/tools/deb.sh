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

run tests/tools/deb-built.sh
is "$rc" 0 "make deb"
[ "$rc" = 0 ] || exit 1
built=$(<"$tmp/out")
run lintian --allow-root --fail-on error,warning "$built"/*.deb
is "$rc$(cat "$tmp/out")" 0 "lintian is content"
[ $# != 0 ] || tap_done

# build/packages/new gets those packages, and build/packages/old those from the bare system, whose
# version lacks the commit. The module is built for the User-mode Linux kernel, which is packaged too.
packages=build/packages KDIR='' KVER='' MODULES=''
eval "$(tools/lab/kernel.sh um)"
kernel=$tmp/linux-image-$KVER
rm -rf $packages
mkdir -p $packages/{old,new} "$kernel"/{DEBIAN,lib/modules}
cp -R "$MODULES/lib/modules/$KVER" "$kernel/lib/modules/"
printf '%s\n' "Package: linux-image-$KVER" 'Version: 1' 'Architecture: amd64' \
	'Maintainer: nobody <nobody@localhost>' 'Description: the kernel of the lab' >"$kernel/DEBIAN/control"
run dpkg-deb -b "$kernel" $packages/old
is "$rc" 0 "a package of the lab's kernel"
tap_include '' tests/tools/deb-bare.sh "$1" $packages/old
[ $tap_failures = 0 ] || exit 1
cp "$built"/*.deb $packages/new/
for age in old new; do
	run env ARCH=um make -s deb-module "KDIR=$KDIR" "VERSION=$(dpkg-deb -f $packages/$age/raft-dkms_*.deb Version)"
	is "$rc" 0 "make deb-module, for the $age version"
	cp build/deb-module/*.deb $packages/$age/
done
run lintian --allow-root --fail-on error,warning build/deb-module/*.deb
is "$rc$(cat "$tmp/out")" 0 "lintian is content with it"
[ $tap_failures = 0 ] || exit 1
tap_include '' tests/tools/deb-system.sh "$1"
[ "$1" != bookworm ] || tap_include cluster tests/tools/deb-cluster.sh
tap_done
