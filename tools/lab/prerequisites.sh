#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# prerequisites.sh demo|smoke - checks that make demo or make check can run, on any distribution.
# Installs nothing. If something is missing, it prints the command that installs it, and fails.
set -eu
. "$(dirname "$0")/lib.sh"
# shellcheck source=tools/lab/packages.sh
. "$LAB/packages.sh"

missing() {
	local program programs=(gcc modprobe cpio gzip xz mkfs.ext4 qemu-system-x86_64 ip pkill nsenter flock find cmp awk)
	[ "$1" = demo ] || programs+=(python3)
	if boots_installed; then
		[ -n "$(installed_kernel)" ] || echo 'a kernel with 9p and headers'
		! grep -qs '\.zst:' "$(installed_kernel)/modules.dep" || programs+=(zstd)
	else
		programs+=(gcc-12 pahole)
	fi
	for program in "${programs[@]}"; do type -P "$program" >/dev/null || echo "$program"; done
	gcc -E -include sodium.h -xc /dev/null &>/dev/null || echo sodium.h
	program=$(type -P busybox) && ! ldd "$program" &>/dev/null || echo 'a static busybox'
}

install_command() {
	local kernel=(linux-image-generic linux-headers-generic zstd)
	if grep -qsE '^ID(_LIKE)?=.*(fedora|rhel)' "$OS_RELEASE"; then
		echo dnf install "$(fedora_packages "$1")"
		return
	fi
	[ "$1" = demo ] || kernel+=(linux-source bzip2)
	boots_installed || kernel=("$(group debian-kernel)")
	echo apt install --no-install-recommends "$(group "$1")" "${kernel[@]}"
}

[ "$(uname -m)" = x86_64 ] || die "the virtual machines need x86_64. make check-host runs the tests that need none"
absent=$(missing "$1")
[ -z "$absent" ] || die "missing: ${absent//$'\n'/, }. As root, run this or your system's equivalent:
    $(install_command "$1" | paste -sd ' ')
make check-host runs the tests that need no virtual machine."
