#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# apt.sh - installs the Debian packages that are missing. Never installs a kernel image, whose
# hooks would change how the machine boots.
#
#   apt.sh install PACKAGE...    returns at once if all are installed
#   apt.sh missing PACKAGE...    prints those that are not installed
#   apt.sh update                refreshes apt's lists
set -eu
export DEBIAN_FRONTEND=noninteractive

die() { echo "apt.sh: $*" >&2; exit 2; }
apt_get() { apt-get -q -y -o DPkg::Lock::Timeout=900 -o APT::Sandbox::User=root "$@" </dev/null; }

missing() {
	comm -23 <(printf '%s\n' "$@" | sort -u) \
		<(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' | sed -n 's/^[ih]i //p' | sort -u)
}

update() { apt_get update >&2; }

try_install() {
	local plan
	plan=$(apt_get -s install --no-install-recommends "$@") || return
	[[ $plan != *"Inst linux-image"* ]] || die "these packages would install a kernel: $*"
	apt_get install --no-install-recommends "$@" >&2
}

install() {
	local needed
	mapfile -t needed < <(missing "$@")
	[ ${#needed[@]} != 0 ] || return 0
	[ "$(id -u)" = 0 ] || die "as root: apt-get install --no-install-recommends ${needed[*]}"
	echo "apt.sh: installing ${needed[*]}" >&2
	# apt waits for dpkg's lock, but fails on the lock of its lists.
	exec 9</var/lib/apt
	flock 9
	apt-cache show "${needed[@]}" >/dev/null 2>&1 && try_install "${needed[@]}" && return
	update
	try_install "${needed[@]}"
}

case ${1:-} in
install | missing | update) "$@" ;;
*) die "usage: apt.sh install|missing PACKAGE... | update" ;;
esac
