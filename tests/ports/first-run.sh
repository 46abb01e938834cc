#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# first-run.sh foreign|bare - runs make demo and make check from a source archive, with an empty
# cache, in a new root that is made from Debian 13. TAP on stdout.
#
#   foreign   as nobody, without apt, git or network, and with another distribution's os-release.
#             The root has the packages that the two commands ask for there, and its own kernel.
#   bare      as root, with only make installed.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
. tests/tap.sh
. tools/lab/lib.sh
. tools/lab/packages.sh
kind=${1:?foreign or bare}
unshare --mount --net true 2>/dev/null || { tap_missing "$kind" "root with CAP_SYS_ADMIN"; tap_done; }
"$LAB/deps.sh" roots
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

new_root() { INITRD=No unshare --mount mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "--include=$*" trixie "$root"; }

foreign() {
	new_root "$(group smoke | xargs)" linux-{image,headers}-amd64 linux-source tiny-initramfs
	rm "$root"/usr/bin/{apt,dpkg}* "$root/etc/os-release"
	printf 'ID=fedora\nPRETTY_NAME="Not Debian"\n' >"$root/etc/os-release"
	user=65534 home=/nonexistent network=(--net)
}

bare() {
	new_root make
	user=0 home=/root network=()
}

# shellcheck disable=SC2016
inside() {
	unshare --mount "${network[@]}" sh -ec 'for dir in dev proc sys; do mount --rbind /$dir "$0/$dir"; done; exec "$@"' \
		"$root" chroot "--userspec=$user:$user" "$root" \
		env -i -C /src "HOME=$home" PATH=/usr/bin:/usr/sbin ${http_proxy:+"http_proxy=$http_proxy"} CHECK_STRICT=1 "$@"
}

"$kind"
mkdir "$root/src"
tar -c --exclude=./{.git,build} . | tar -x -C "$root/src"
chown -R "$user:$user" "$root/src"
tap_check "$kind: make demo" inside make demo
tap_check "$kind: make check, without a skip" inside make check
tap_done
