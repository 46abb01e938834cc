#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# first-run.sh foreign|bare|busybox - runs make demo and make check from a source archive, with an
# empty cache, in a new root. TAP on stdout.
#
#   foreign   Debian 13 as nobody, without apt, git or network, and with another distribution's
#             os-release. The root has the packages that the two commands need, and its own kernel.
#   bare      Debian 13 as root, with only make installed.
#   busybox   Debian 12 as root, with make and busybox, which must stay installed.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
. tests/tap.sh
. tools/lab/lib.sh
. tools/lab/packages.sh
[[ $* == @(foreign|bare|busybox) ]] || die "usage: first-run.sh foreign|bare|busybox"
. tests/ports/root.sh

case $1 in
foreign)
	user=65534 home=/nonexistent unshare=(--net)
	new_root trixie "$(group smoke | xargs)" busybox-static linux-{image,headers}-amd64 linux-source tiny-initramfs
	rm "$root"/usr/bin/{apt,dpkg}* "$root/etc/os-release"
	printf 'ID=fedora\nPRETTY_NAME="Not Debian"\n' >"$root/etc/os-release"
	;;
bare) new_root trixie make ;;
busybox) new_root bookworm make busybox ;;
esac
tap_check "$1: make demo" inside make demo
tap_check "$1: make check, without a skip" inside make check
[ "$1" = foreign ] || tap_check "$1: no package was removed, and no kernel installed" host_is_left_alone
tap_done
