#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# prerequisites.sh demo|smoke - checks that make demo or make check can run, on any distribution.
#
# Installs nothing. If something is missing, it fails, and prints the command that installs just
# that. Where it knows no such command, it prints one that uses a Debian container.
set -eu
. "$(dirname "$0")/lib.sh"
target=${1/smoke/check}
# The things without which the target fails, those without which it skips tests, and their packages.
missing=() optional=() packages=()

# Derivatives of Fedora, such as RHEL, lack 9p and some of the packages.
case " $(os_release ID) $(os_release ID_LIKE) " in
' fedora '*) manager=dnf ;;
*' debian '* | *' ubuntu '*) manager=apt ;;
*) manager='' ;;
esac

# add_packages APT [DNF]: the command installs these. DNF defaults to the same names.
add_packages() { if [ "$manager" = dnf ]; then packages+=("${2-$1}"); else packages+=("$1"); fi; }
# lacks THING APT [DNF], and likewise the two functions below it.
lacks() { missing+=("$1"); add_packages "${@:2}"; }
would_use() { optional+=("$1"); add_packages "${@:2}"; }
program() { type -P "$1" >/dev/null || lacks "$@"; }
has_header() { [ -e "/usr/include/$1" ] || gcc -E -include "$1" -xc /dev/null &>/dev/null; }

container() {
	echo "Run it in a Debian container instead, with podman or docker:"
	echo "    tar -c --exclude=./build . | podman run --rm -i debian:13 sh -ec" \
		"'mkdir /src; cd /src; tar -x; apt-get update; apt-get install -y make; make $target'"
}

refuse() { die "$1"$'\n'"make check-host runs the tests that need no virtual machine."; }

probe_programs() {
	local name
	for name in gcc make cpio gzip; do program $name $name; done
	program "qemu-system-$MACHINE" "$QEMU_PACKAGE" qemu-system-x86-core
	program modprobe kmod
	program xz xz-utils xz
	program mkfs.ext4 e2fsprogs
	program ip iproute2 iproute
	program pkill procps procps-ng
	program mount mount util-linux
	program nsenter util-linux
	program flock util-linux
	program find findutils
	program cmp diffutils
	program awk gawk
	has_header stdio.h || lacks stdio.h libc6-dev glibc-devel
	has_header sodium.h || lacks sodium.h libsodium-dev libsodium-devel
	# With apt, busybox.sh downloads one.
	static_busybox >/dev/null || type -P apt-get >/dev/null || lacks 'a static busybox' busybox-static busybox
	[ "$target" = check ] || return 0
	program python3 python3
	has_header nghttp2/nghttp2.h || would_use nghttp2.h libnghttp2-dev libnghttp2-devel
	has_header openssl/core.h || would_use "OpenSSL's headers" libssl-dev openssl-devel
	has_header llhttp.h || has_header http_parser.h || would_use "an HTTP parser" libhttp-parser-dev llhttp-devel
}

probe_debian_kernel() {
	program gcc-12 gcc-12
	program pahole pahole
	[ "$target" = check ] || perl -MPod::Usage -e '' 2>/dev/null || lacks "Perl's library" perl
}

# compiler_of KDIR: prints gcc-N if the headers ask for that version. Debian pins it in
# .kernelvariables, and Ubuntu in the Makefile.
compiler_of() {
	{ grep -hsE '^CC\s*:?=.*gcc' "$1"/{.kernelvariables,Makefile} || grep -s ^CONFIG_CC_VERSION_TEXT= "$1/.config"; } |
		head -n 1 | grep -oE '\bgcc-[0-9]+' | head -n 1
}

# KUnit is compiled from the kernel's source, which Debian's users can download without root.
probe_kunit_source() {
	[[ $target = check && $manager = apt ]] && ! has_debian_kernel || return 0
	compgen -G '/usr/src/linux-source-*.tar.*' >/dev/null || would_use "KUnit's source" 'linux-source bzip2'
}

# probe_kernel DIR: probes for what building and booting that kernel needs.
probe_kernel() {
	local compiler
	compiler=$(compiler_of "$1/build")
	[ -z "$compiler" ] || program "$compiler" "$compiler"
	! grep -qs '\.zst:' "$1/modules.dep" || program zstd zstd
	if ! has_kunit "$1/build" 2>/dev/null; then
		probe_kunit_source
	elif [[ $target = check && $manager = dnf ]] && ! grep -qs '/kunit\.ko' "$1"/modules.{dep,builtin}; then
		would_use "the module kunit" '' "kernel-modules-internal-${1##*/}"
	fi
}

# new_kernel THING: no installed kernel will do, so the command installs one.
new_kernel() {
	local flavor=$DEBIAN_ARCH codename
	codename=$(os_release UBUNTU_CODENAME)
	[[ -z $codename && $(os_release ID) != ubuntu ]] || flavor=generic
	case ${codename:-$(os_release VERSION_CODENAME)} in
	jammy) flavor=generic-hwe-22.04; program gcc-12 gcc-12 ;;
	bionic | focal | buster | bullseye) manager='' ;;
	esac
	# Fedora's mirrors keep only the newest update, so its kernel and headers are installed together.
	lacks "$1" "linux-image-$flavor linux-headers-$flavor" 'kernel-modules kernel-devel-matched'
	if [ "$manager" = apt ]; then program zstd zstd; fi
	if [[ $manager = dnf && $target = check ]]; then packages+=(kernel-modules-internal); fi
	probe_kunit_source
}

probe_installed_kernels() {
	local usable newest
	usable=$(installed_kernel) newest=$(kernels_with_9p | tail -n 1)
	if [ -n "$usable" ]; then
		probe_kernel "$usable"
	elif [ -z "$newest" ]; then
		new_kernel "a kernel with 9p and headers"
	elif ! is_supported "$newest"; then
		new_kernel "Linux 6.1.11 or later (${newest##*/} is too old)"
	elif [ "$manager" = dnf ]; then
		new_kernel "the headers of Linux ${newest##*/}"
	else
		lacks "the headers of Linux ${newest##*/}" "linux-headers-${newest##*/}"
		probe_kernel "$newest"
	fi
}

list() { printf %s "$1"; [ $# = 1 ] || printf ', %s' "${@:2}"; }

advice() {
	local names
	echo "missing: $(list "${missing[@]}")."
	[[ -z ${RAFT_KERNEL:-} || -n $(installed_kernel) ]] || echo "RAFT_KERNEL names $RAFT_KERNEL. Unset it to use another kernel."
	[ ${#optional[@]} = 0 ] || echo "Some tests also need: $(list "${optional[@]}")."
	names=$(printf '%s\n' "${packages[@]}" | sort -u | paste -sd ' ')
	case $manager in
	apt) printf 'As root, run:\n    apt install --no-install-recommends %s\n' "$names" ;;
	dnf) printf 'As root, run:\n    dnf install %s\n' "$names" ;;
	*) echo "make $target cannot name the packages for this system. $(container)" ;;
	esac
}

[ -n "$NATIVE_ARCH" ] || refuse "the virtual machines need x86_64 or arm64, not $MACHINE."
[ "$MACHINE" = x86_64 ] || has_debian_kernel || refuse "on arm64, the virtual machines need Debian 12 or 13. $(container)"
probe_programs
if boots_installed; then probe_installed_kernels; else probe_debian_kernel; fi
[ ${#missing[@]} = 0 ] || refuse "$(advice)"
