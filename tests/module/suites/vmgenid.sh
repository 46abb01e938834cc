#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# vmgenid.sh - the production module beside QEMU's device vmgenid: a group of one goes through a
# migration, a rollback with its memory, a reboot and a restore of its disk. TAP on stdout.
#
# QEMU cannot save the memory of a guest that has 9p, so this does not use vm.sh. The guest has all
# its files in an initramfs, and runs the commands that arrive on its second serial port.
set -eu -o pipefail
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
cd "$LAB/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
[ "$(uname -m)" = x86_64 ] || { tap_skip vmgenid "QEMU has that device only on x86"; tap_done; }

paths=$("$LAB/kernel.sh" stock)
eval "$paths"
ko=${RAFT_KO:-$("$LAB/module.sh" stock)}
initrd=$("$LAB/initrd.sh" "$KVER" "$MODULES")
make -s build/raftctl
raftctl=$PWD/build/raftctl dir=$(mktemp -d) pid=''
trap '[ -z "$pid" ] || kill "$pid"; rm -rf "$dir"' EXIT

make_initrd() (
	mkdir "$dir/root"
	cd "$dir/root"
	zcat "$initrd" | cpio -id --quiet
	strip -g -o raft.ko "$ko"
	strip -o bin/raftctl "$raftctl"
	ldd "$raftctl" | grep -o '/[^ ]*' | xargs cp -L --parents -t .
	cat >init <<-'END'
		#!/bin/busybox sh
		/bin/busybox --install -s /bin
		export PATH=/bin
		mkdir -p /sys /run /disk /etc/raft /var/lib/raft
		mount -t proc proc /proc
		mount -t sysfs sysfs /sys
		mount -t devtmpfs dev /dev
		for module in $(grep -vE '9p|nf|netem|bridge|veth|_net|fscache|overlay' /modules/list); do
			insmod /modules/$module
		done
		ip link set lo up
		mount -t ext4 /dev/vda /disk
		mkdir -p /disk/etc /disk/lib
		mount --bind /disk/etc /etc/raft
		mount --bind /disk/lib /var/lib/raft
		exec </dev/ttyS1 >/dev/ttyS1 2>&1
		stty -echo -onlcr
		echo "status 0"
		while read -r command; do
			eval "$command" </dev/null
			echo "status $?"
		done
	END
	find . | cpio -o -H newc --quiet >../initrd
)

# Prints the output of the guest's current command, and has its exit status.
answer() {
	local line
	while read -r -t 300 line <&4; do
		[[ $line != 'status '* ]] || return "${line#* }"
		echo "$line"
	done
	tail -n 30 "$dir/console" >&2
	die "the guest does not answer"
}
guest() { echo "$1" >&3; answer; }
says() { guest "$1" >"$dir/said" && cat "$dir/said" && grep -qE "$2" "$dir/said"; }

# switch_on ID [QEMU's options]
switch_on() {
	qemu-system-x86_64 -accel tcg -cpu max -m 256 -nodefaults -no-user-config -no-reboot -display none \
		-serial "file:$dir/console" -serial "pipe:$dir/shell" -monitor "pipe:$dir/monitor" \
		-kernel "$VMLINUZ" -initrd "$dir/initrd" -drive "file=$dir/disk,format=raw,if=virtio" \
		-append 'console=ttyS0 quiet mitigations=off nokaslr no_timer_check cryptomgr.notests random.trust_cpu=on' \
		-device "vmgenid,guid=0000000$1-0000-0000-0000-000000000000" "${@:2}" &
	pid=$!
}
# boot ID [the module's options]
boot() {
	switch_on "$1"
	answer >&2
	guest "insmod /raft.ko ${2:-}" >&2
}
# A serial port drops what arrives before the memory is loaded.
resume() {
	local line=''
	switch_on "$1" -incoming "exec:cat $dir/memory"
	until [[ $line == *'VM status: running'* ]]; do
		[[ -n $line && $line != *'VM status'* ]] || { sleep 0.5; echo 'info status' >&5; }
		read -r -t 300 line <&6
	done
}
# power_off [COMMAND...]: the commands go to QEMU's monitor first.
power_off() {
	guest "sync; ! dmesg | grep -E 'BUG|WARNING'" >&2
	printf '%s\n' "$@" quit >&5
	wait "$pid"
	pid=''
	while read -r -t 0.1 _ <&6; do :; done
}

commits() { guest "raftctl propose -g g --timeout 60s $1 && ! raftctl status g | grep RESTORED"; }
is_in_doubt() {
	! guest 'raftctl propose -g g --timeout 5s doomed' && says 'raftctl status g | cat' '^RESTORED +node 1'
}

make_initrd
truncate -s 64M "$dir/disk"
mkfs.ext4 -q "$dir/disk"
mkfifo "$dir"/{shell,monitor}.{in,out}
exec 3<>"$dir/shell.in" 4<>"$dir/shell.out" 5<>"$dir/monitor.in" 6<>"$dir/monitor.out"

boot 1
tap_check "by default, the kernel log says that the id was found" says 'dmesg | grep raft:' 'raft: found a VM generation id'
guest 'raftctl create g --address 127.0.0.1 --log-size 2M --force' >/dev/null
tap_check "the status shows that it is in use" says 'raftctl status g | cat' '^vm +has a generation id'
tap_check "a first id raises no doubt" commits first
power_off 'migrate_set_parameter max-bandwidth 10G' "migrate \"exec:cat >$dir/memory\""
cp "$dir/disk" "$dir/snapshot"

resume 1
tap_check "nor does a migration, which keeps the id" commits migrated
power_off

cp "$dir/snapshot" "$dir/disk"
resume 2
tap_check "a rollback with the memory stops the leader" is_in_doubt
guest 'raftctl up g --lost-nothing' >&2
tap_check "--lost-nothing ends the wait" commits vouched
power_off

boot 2
guest 'raftctl up g' >&2
tap_check "a reboot with the same id raises no doubt" commits rebooted
power_off

cp "$dir/snapshot" "$dir/disk"
boot 3
guest 'raftctl up g' >&2
tap_check "a restored disk does" is_in_doubt
guest 'raftctl down g && rmmod raft && insmod /raft.ko generation_id=1 && raftctl up g' >&2
tap_check "also with generation_id=1" is_in_doubt
guest 'raftctl down g && rmmod raft && insmod /raft.ko generation_id=0 && raftctl up g' >&2
tap_check "but not with generation_id=0" commits ignored
tap_check "... which the kernel log says" says 'dmesg | grep raft:' 'raft: generation_id=0'
power_off
tap_done
