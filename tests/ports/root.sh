# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# root.sh - a new Debian root with a copy of the sources, for trying a target as a new user would.
# Source it from the top of the work tree, after tap.sh. Without the privileges, the test is skipped.
#
#   new_root SUITE PACKAGE...    makes $root with apt and these packages, and the sources in /src
#   inside COMMAND...            runs COMMAND there in /src, as $user, with the options in $unshare

unshare --mount --net true 2>/dev/null || { tap_missing "a new root" "root with CAP_SYS_ADMIN"; tap_done; }
tools/lab/deps.sh roots
root=$(mktemp -d) user=0 home=/root unshare=()
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

new_root() {
	INITRD=No unshare --mount mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "--include=${*:2}" "$1" "$root"
	mkdir "$root/src"
	tar -c --exclude=./{.git,build} . | tar -x -C "$root/src"
	chown -R "$user:$user" "$root/src"
}

# shellcheck disable=SC2016
inside() {
	unshare --mount "${unshare[@]}" sh -ec 'for dir in dev proc sys; do mount --rbind /$dir "$0/$dir"; done; exec "$@"' \
		"$root" chroot "--userspec=$user:$user" "$root" \
		env -i -C /src "HOME=$home" PATH=/usr/bin:/usr/sbin ${http_proxy:+"http_proxy=$http_proxy"} CHECK_STRICT=1 "$@"
}

# Succeeds if dpkg's log shows neither a removal nor a kernel.
host_is_left_alone() { ! grep -E ' (remove|purge) | install linux-image' "$root/var/log/dpkg.log"; }
