#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# apt.sh - installs the Debian packages that are missing. Never removes a package, and never installs
# a kernel image, whose hooks would change how the machine boots.
#
#   apt.sh install PACKAGE...    returns at once if all are installed
#   apt.sh missing PACKAGE...    prints those that no installed package is or provides
#   apt.sh update                refreshes apt's lists
set -eu
export DEBIAN_FRONTEND=noninteractive

die() { echo "apt.sh: $*" >&2; exit 2; }
refuse() { die "$*. Nothing was installed. Use a Debian container, or install these packages yourself."; }
apt_get() { apt-get -q -y -o DPkg::Lock::Timeout=900 -o APT::Sandbox::User=root "$@" </dev/null; }
apt_install() { apt_get install --no-install-recommends -o APT::Get::AutomaticRemove=false "$@"; }

# Provides counts: Proxmox, for example, has its own package in place of qemu-system-x86.
installed() {
	dpkg-query -W -f '${db:Status-Abbrev}${Package},${Provides}\n' |
		sed -nE 's/ *\([^)]*\)//g; s/, */\n/g; s/^[ih]i //p'
}

missing() { printf '%s\n' "$@" | sort -u | grep -vxFf <(installed) || [ $? = 1 ]; }

update() {
	[ "$(id -u)" = 0 ] || die "apt's lists are missing or out of date. As root: apt-get update"
	apt_get update >&2
}

try_install() {
	local plan removed kernels
	plan=$(apt_install -s "$@") || return
	removed=$(sed -nE 's/^(Remv|Purg) (\S+).*/\2/p' <<<"$plan" | xargs)
	kernels=$(sed -nE 's/^Inst ((linux-image|(proxmox|pve)-kernel)-\S+).*/\1/p' <<<"$plan" | xargs)
	[ -z "$removed" ] || refuse "to install $*, apt would remove $removed"
	[ -z "$kernels" ] || refuse "to install $*, apt would install the kernel $kernels"
	apt_install --no-remove "$@" >&2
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
