#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# system_test.sh - on a system other than Debian 12 or 13, nothing may be installed. "make shell" must
# refuse to run, and "make demo" and "make check" must name just what they lack. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab tools/dist/dkms/dkms.conf tests/{runner,released/versions.sh,steps.sh,tap.sh,scenarios/list.sh}
stand_in tools/dist/apt.sh "echo \"\$*\" >$tmp/installed"
# PATH has the scripts' own tools, and a mock of each program that they probe for.
mkdir "$tmp/tree/bin"
for program in bash basename cat chmod dirname find grep head ln mkdir mktemp paste rm sed sort tail touch xargs; do
	ln -s "$(type -P $program)" "$tmp/tree/bin/"
done
for program in gcc make cpio gzip qemu-system-{x86_64,aarch64} modprobe xz mkfs.ext4 ip pkill mount nsenter flock cmp awk \
	python3 busybox; do
	stand_in bin/$program :
done
stand_in bin/ldd 'exit 1'
stand_in bin/uname 'echo x86_64'
stand_in bin/id 'echo 0'
# lib.sh would add the real /usr/sbin.
sed -i '/PATH+=/d' "$tmp/tree/tools/lab/lib.sh"
export LAB_OS_RELEASE=$tmp/os-release PATH=$tmp/tree/bin RAFT_CACHE=$tmp/cache RAFT_KERNEL=$tmp
cd "$tmp/tree" || exit 2

system() { printf '%s\n' "ID=\"$1\"" "VERSION_CODENAME=${2:-}" "PRETTY_NAME=\"$1 ${2:-}\"" "${@:3}" >"$LAB_OS_RELEASE"; }
# kernel VERSION [CC]: installs a kernel with 9p, and with headers for that compiler.
kernel() {
	RAFT_KERNEL=$tmp/modules/$1
	mkdir -p "$RAFT_KERNEL/build"
	echo kernel/fs/9p/9p.ko: >"$RAFT_KERNEL/modules.dep"
	[ $# = 1 ] || printf 'CC\t\t= %s\n' clang "\$(CROSS_COMPILE)$2" >"$RAFT_KERNEL/build/Makefile"
}
apt='^ +apt install --no-install-recommends'
demo() { tools/lab/deps.sh demo; }

for name in 'ubuntu noble' 'debian bullseye' 'fedora '; do
	system "${name% *}" "${name#* }"
	rejects "make shell on $name" "need Debian 12 or 13 on x86_64, not $name" tools/lab/shell.sh
	rejects "make check without a kernel on $name" 'missing: a kernel with 9p' tests/steps.sh smoke_deps
	says 'make check-host'
	accepts "the step deps on $name" tests/steps.sh deps
done
accepts "the step style in a source archive" tests/steps.sh style
says 'SKIP missing a git clone'

rejects "Fedora without a kernel" '^ +dnf install kernel-modules kernel-devel-matched$' demo
system ubuntu noble
rejects "Ubuntu without a kernel" "$apt linux-image-generic linux-headers-generic zstd$" demo
kernel 6.8.0-1-aws
rejects "a kernel without headers" "$apt linux-headers-6.8.0-1-aws$" demo
kernel 6.8.0-1-aws gcc-12
rejects "the kernel's own compiler" "$apt gcc-12$" demo
kernel 6.8.0-1-aws gcc
accepts "nothing is missing" demo
rm bin/qemu-system-x86_64
rejects "only QEMU is missing" "$apt qemu-system-x86$" demo
system linuxmint wilma 'ID_LIKE="ubuntu debian"'
rejects "... on a derivative of Ubuntu" "$apt qemu-system-x86$" demo
system fedora
rejects "... on Fedora" '^ +dnf install qemu-system-x86-core$' demo
for name in rhel:fedora 'almalinux:rhel centos fedora' arch: 'opensuse-leap:suse opensuse'; do
	system "${name%:*}" '' "ID_LIKE=\"${name#*:}\""
	rejects "... on ${name%:*}" 'missing: qemu-system-x86_64\.$' demo
	says 'podman run .* debian:13 .*make demo'
done
stand_in bin/qemu-system-x86_64 :

system ubuntu jammy
rm bin/busybox
rejects "no busybox, and no apt to download one" "$apt busybox-static$" demo
stand_in bin/apt-get :
accepts "with apt, the host's busybox need not be replaced" demo
kernel 5.15.0-185-generic gcc
rejects "a kernel that is too old" '6\.1\.11 or later \(5\.15\.0-185-generic is too old\)' demo
says "$apt gcc-12 linux-image-generic-hwe-22.04 linux-headers-generic-hwe-22.04"
system ubuntu focal
rejects "... where no newer one can be installed" 'Debian container' demo

unset RAFT_KERNEL
stand_in bin/uname 'echo aarch64'
rejects "arm64 without Debian" 'on arm64, .* need Debian 12 or 13.*container' demo
system debian trixie
rejects "make shell on arm64" 'need Debian 12 or 13 on x86_64, not debian trixie on aarch64' tools/lab/shell.sh
for name in stock-6.12 stock-newest um; do
	rejects "the kernel $name on arm64" 'on x86_64' tools/lab/kernel.sh $name
done
stand_in bin/uname 'echo riscv64'
rejects "another architecture" 'need x86_64 or arm64, not riscv64' demo
stand_in bin/uname 'echo x86_64'
RAFT_CACHE="$tmp/my cache" rejects "a blank in the cache's path" 'with a blank.*/my cache\.' demo
ln -s tree "$tmp/my raft"
rejects "a blank in the tree's path" 'with a blank.*/my raft\.' "$tmp/my raft/tools/lab/deps.sh" smoke
accepts "nothing was installed there" test ! -e "$tmp/installed"

accepts "Debian 13 is admitted" tools/lab/deps.sh build
accepts "... and gets its packages" grep -q gcc-12 "$tmp/installed"
stand_in bin/uname 'echo aarch64'
accepts "Debian 13 on arm64 is admitted to make check" tools/lab/deps.sh smoke
accepts "... and gets its own QEMU" grep -q 'qemu-system-arm .*gcc-12' "$tmp/installed"
tap_done
