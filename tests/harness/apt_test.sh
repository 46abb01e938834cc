#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# apt_test.sh - what the targets ask of apt: no removal, no kernel, and all that a build needs. The
# real apt plans on a private package database, and only simulates. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh
type -P apt-get >/dev/null || { tap_missing apt "packages: apt"; tap_done; }

copy tools/lab tools/dist/{apt,deb}.sh Makefile debian/control
stand_in bin/id 'echo 0'
stand_in bin/uname 'echo x86_64'
stand_in bin/dpkg-buildpackage 'touch ../raft.deb'
# The lock on the host's lists would wait for any real installation.
stand_in bin/flock :
# An old comm of uutils fails on pipes.
stand_in bin/comm 'exit 1'
mkdir -p "$tmp"/{dpkg/updates,repo,lists/partial,cache/archives/partial,none}
echo "deb [trusted=yes] file:$tmp/repo ./" >"$tmp/sources.list"
cat >"$tmp/apt.conf" <<END
Dir::Etc::Parts "$tmp/none"; Dir::Etc::SourceParts "$tmp/none"; Dir::Etc::SourceList "$tmp/sources.list";
Dir::State "$tmp"; Dir::State::status "$tmp/dpkg/status"; Dir::Cache "$tmp/cache"; Dir::Log "$tmp";
Dir::Bin::dpkg "/bin/false"; APT::Get::Simulate "true"; APT::Get::AutomaticRemove "true";
END
printf 'ID=debian\nVERSION_CODENAME=trixie\n' >"$tmp/os-release"
export APT_CONFIG=$tmp/apt.conf DPKG_ADMINDIR=$tmp/dpkg LAB_OS_RELEASE=$tmp/os-release RAFT_CACHE=$tmp/raft
export PATH=$tmp/tree/bin:$PATH
unset RAFT_KERNEL
cd "$tmp/tree" || exit 2

entry() { printf '%s\n' "Package: $1" 'Version: 1' 'Architecture: all' 'Maintainer: x' 'Description: x' "${@:2}" ''; }
offered() { entry "$@" "Filename: $1.deb" 'Size: 1'; }
installed() { entry "$@" 'Status: install ok installed'; }
lacks() { ! grep -qE "$1" "$tmp/said"; result $? "... and it does not say: $1"; }

{
	for package in $(. tools/lab/lib.sh; . tools/lab/packages.sh; for name in smoke debian-kernel vm; do group $name; done |
		xargs -n 1 | sort -u) build-essential debhelper dh-{dkms,python} mandoc python3-sphinx linux-image-1; do
		[ "$package" = busybox-static ] || offered "$package"
	done
	offered busybox-static 'Conflicts: busybox'
	offered rival 'Conflicts: pve-qemu-kvm'
	offered headers 'Depends: linux-image-1'
} >"$tmp/repo/Packages"
{
	installed busybox
	installed pve-qemu-kvm 'Provides: qemu-utils, qemu-system-x86 (= 9), qemu' 'Conflicts: qemu-system-x86'
	installed proxmox-ve 'Depends: pve-qemu-kvm'
	installed unused
	entry removed 'Status: deinstall ok config-files' 'Provides: socat'
} >"$tmp/dpkg/status"
printf 'Package: unused\nArchitecture: %s\nAuto-Installed: 1\n' "$(dpkg --print-architecture)" >"$tmp/extended_states"

accepts "a provided package is not missing, unless its provider was removed" \
	test "$(tools/dist/apt.sh missing busybox qemu-system-x86 qemu-utils qemu qemu-system socat | xargs)" = 'qemu-system socat'
for group in demo smoke vm; do
	accepts "the group $group, beside busybox and a hypervisor's own QEMU" tools/lab/deps.sh $group
	says '^Inst socat'
	lacks '^Remv'
done
rejects "a package that would remove others" 'would remove proxmox-ve pve-qemu-kvm\. Nothing' tools/dist/apt.sh install gcc rival
lacks '^Inst'
rejects "a package that would install a kernel" 'would install the kernel linux-image-1' tools/dist/apt.sh install headers
lacks '^Inst'

accepts "make deb" tools/dist/deb.sh 1
says '^Inst build-essential'

# A container image has sources, but no lists.
# shellcheck disable=SC2016
stand_in bin/apt-get 'case $* in
*update) echo >>updates ;;
indextargets*) [ ! -e updates ] || echo trixie http://mirror/ ;;
esac'
mirror() { . tools/lab/lib.sh; . tools/lab/archive.sh; mirror "$1"; }
for call in first second; do accepts "the mirror without apt's lists: $call call" mirror bookworm; done
says '^http://mirror/$'
accepts "... and the lists were fetched once" test "$(wc -l <updates)" = 1
rejects "a source that apt really lacks" 'no trixie-security' mirror bookworm-security
stand_in bin/id 'echo 1000'
rm updates
rejects "an ordinary user cannot fetch the lists" 'As root: apt-get update' mirror bookworm

sources_stay_whole() {
	. tools/lab/lib.sh
	. tools/lab/archive.sh
	CACHE=$tmp/cache
	update() { :; }
	mirror() { echo http://mirror/; }
	newest_lists
	mirror() { [ "$(cat "$CACHE"/apt/*/sources.list | wc -l)" = 2 ] && echo http://mirror/; }
	newest_lists
}
accepts "another process never sees a part of the private sources" sources_stay_whole
tap_done
