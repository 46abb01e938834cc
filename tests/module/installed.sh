#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# installed.sh [NAME...] - `make check-installed`: the module's cases on the running kernel, with the
# installed module and programs. NAME is as for host.sh. TAP on stdout, and then the totals.
#
# The cases run in namespaces of their own, where writes to this machine's files stay in memory and
# /dev has no disks. plan.py names the cases that would reach beyond that; they are skipped.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
. tools/lab/lib.sh
. tests/tap.sh
export TOP=$PWD PATH=$PATH:/usr/sbin:/sbin

# own_root DIR: makes DIR a copy-on-write view of this machine's programs, and enters it.
own_root() {
	local root=$1/root path minor
	mkdir -p "$root"/{dev,proc,sys,run/netns,tmp,mnt/out,lab,old,"$TOP"}
	for path in /bin /sbin /lib* /usr /etc /var /opt; do
		if [ -L "$path" ]; then
			cp -P "$path" "$root"
		elif [ -d "$path" ]; then
			mkdir -p "$root$path" "$1"/{upper,work}"$path"
			mount -t overlay -o "lowerdir=$path,upperdir=$1/upper$path,workdir=$1/work$path" overlay "$root$path"
		fi
	done
	mkdir -p "$root$TOP" "$root"/{etc,var/lib}/raft "$root"/dev/{pts,shm,mapper}
	mount -o bind,ro "$TOP" "$root$TOP"
	for path in etc var/lib; do mount -t tmpfs -o mode=755 raft "$root/$path/raft"; done
	chmod 1777 "$root"/{tmp,dev/shm}
	cp -a /dev/{null,zero,full,random,urandom,tty,kmsg,raft} "$root/dev"
	ln -s /proc/self/fd "$root/dev/fd"
	for path in 0:stdin 1:stdout 2:stderr; do ln -s "fd/${path%:*}" "$root/dev/${path#*:}"; done
	mknod "$root/dev/loop-control" c 10 237
	for minor in {0..63}; do mknod "$root/dev/loop$minor" b 7 "$minor"; done
	ln -s pts/ptmx "$root/dev/ptmx"
	mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
	mount -t proc proc "$root/proc"
	mount -t sysfs sysfs "$root/sys"
	mount -t cgroup2 cgroup "$root/sys/fs/cgroup"
	mount -t debugfs debugfs "$root/sys/kernel/debug"
	mount -t tracefs tracefs "$root/sys/kernel/tracing"
	cd "$root"
	pivot_root . old
	umount -l /old
	cd "$TOP"
}

# inside DIR CASE...: runs the cases, as PID 1 of the new namespaces.
inside() {
	local program
	mount -t tmpfs -o mode=755 check "$1"
	mkdir "$1/root"
	mount --bind "$1/root" "$1/root"
	own_root "$1"
	ip link set lo up
	mkdir /run/tools
	find "$TOP/build" -maxdepth 1 -type f ! -name 'libraftko.*' -exec ln -st /run/tools {} +
	for program in raftctl raftdump raft-etcd; do ln -sf "$(type -P $program || echo /none)" /run/tools/$program; done
	type -P busybox >/dev/null || install <(printf '#!/bin/sh\nexec "$@"\n') /usr/bin/busybox
	RAFT_TOOLS=/run/tools RAFT_KO=installed LAB_GUEST=installed LAB_OUT=/mnt/out LAB_EXPECT=/run/expect \
		DM_DISABLE_UDEV=1 HOME=/tmp TMPDIR=/tmp TEST_FAULTS='' \
		setpriv --bounding-set -sys_time,-sys_boot tests/module/run.sh "${@:2}"
}
[ "${1:-}" != --inside ] || { inside "${@:2}"; exit; }

# The cases get a control group too, because raftctl lead creates its own below it.
outside() {
	echo $BASHPID >"$cgroup/cgroup.procs"
	exec unshare --mount --net --pid --cgroup --uts --fork --kill-child "$0" --inside "$dir" "$@"
}

check() {
	local name reason cases=()
	while read -r name reason; do
		if [ -n "$reason" ]; then tap_skip "$name" "$reason"; else cases+=("$name"); fi
	done <<<"$plan"
	tap_skip "the alerts that the cases raise" "they need the lab's promtool"
	[ ${#cases[@]} = 0 ] || tap_include '' outside "${cases[@]}"
	tap_done
}

clean_up() {
	echo 1 >"$cgroup/cgroup.kill"
	until grep -q 'populated 0' "$cgroup/cgroup.events"; do sleep 0.1; done
	find "$cgroup" -depth -type d -delete
	rm -r "$dir"
	[ -n "$was_loaded" ] || rmmod raft || say "raft.ko stays loaded"
}

[ "$(id -u)" = 0 ] || die "the cases need root"
for program in raftctl raftdump ip python3 nsenter setpriv losetup; do
	type -P $program >/dev/null || die "$program is not installed"
done
[ -e /sys/fs/cgroup/cgroup.procs ] || die "the cases need cgroup v2 on /sys/fs/cgroup"
was_loaded=$(cat /sys/module/raft/refcnt 2>/dev/null) || :
[ "${was_loaded:-0}" = 0 ] || die "a group runs here, or a program has /dev/raft open. Use a throwaway machine"
plan=$(tests/module/plan.py installed "$@")
echo "The cases strain raft.ko on the running kernel, $(uname -r). A bug can crash this machine."
read -rp "Is it a throwaway machine? Type yes: " answer || :
[ "${answer:-}" = yes ] || die "nothing was run"
make -s guest-programs
[ -n "$was_loaded" ] || modprobe raft || die "raft.ko is not installed for this kernel: run make install"

dir=$(mktemp -d)
cgroup=$(mktemp -d /sys/fs/cgroup/raft-check.XXXXXX)
trap clean_up EXIT
trap 'exit 130' INT TERM HUP
status=0
check | tee "$dir/tap" || status=1
awk '/^not ok/ { f++ } /^ok/ { if (/# SKIP/) s++; else p++ }
	END { printf "%d passed, %d failed, %d skipped\n", p, f, s }' "$dir/tap"
exit $status
