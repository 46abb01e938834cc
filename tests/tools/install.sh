#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# install.sh - checks the installed files, and how systemd and udev interpret them. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/runner/needs.sh
. "$top/tests/runner/needs.sh"
stage=$tmp/stage

install -d -m 750 "$stage/etc/raft"
run make -s -C "$top" tools-install DESTDIR="$stage" SBINDIR=/usr/bin
is "$rc" 0 "make tools-install"
is "$(stat -c %a "$stage/etc/raft")" 750 "a folder that is there keeps its mode"
units=$stage/usr/lib/systemd/system
for program in $(sed -nE 's/^Exec[A-Za-z]+=(\/[^ ]+).*/\1/p' "$units"/raft*.service | grep -vx /bin/sh | sort -u); do
	run test -x "$stage$program"
	is "$rc" 0 "the units call $program, and it is there"
done
is "$(cd "$stage/usr/share/doc" && find . -path '*/examples/*' -perm -111 -printf '%f\n' | sort | xargs)" \
	"$(cd "$top/examples" && grep -l '^#!' -- *.py | sort | xargs)" "the installed scripts among the examples are executable"
is "$(cd "$stage/usr/share/doc" && find . -path '*/examples/*' -printf '%f\n' | sort -u | xargs)" \
	"$(cd "$top/examples" && printf '%s\n' README *.c *.py | sort | xargs)" "all examples are installed, with their README"

for part in library_dev python_package; do
	run make -s -C "$top" tools-install PARTS=$part "DESTDIR=$tmp/$part"
	tap_check "$part alone has raftko(3)" cmp "$top/tools/libraftko/raftko.3" "$tmp/$part"/usr/share/man/man3/raftko.3*
	is "$(cd "$tmp/$part"/usr/share/doc/* && grep -oP '<\K[^>]*(after-restore|limitations)\.rst' recipes.rst |
		sort -u | xargs -r ls | xargs)" "after-restore.rst limitations.rst" "... and its recipes' links on restores and repairs work"
done

# uninstall FILE...: runs make uninstall on a machine that has the module of make install, and FILEs.
uninstall() {
	local file
	for file in lib/modules/6.1.0-1/updates/raft.ko "$@"; do install -D /dev/null "$tmp/machine/$file"; done
	run make -s -C "$top" uninstall "DESTDIR=$tmp/machine"
}
uninstall usr/src/raft-0.9/dkms.conf
has 'Linux 6.1.0-1 has no raft.ko now.*: make modules_install KDIR=/lib/modules/6.1.0-1/build$' "$tmp/out" \
	"make uninstall names the way back"
uninstall usr/src/raft-0.8/dkms.conf var/lib/dkms/raft/0.8/source
has ': dkms install --force raft/0.8 -k 6.1.0-1$' "$tmp/out" "... to the version that DKMS has, but has not installed"
uninstall lib/modules/6.1.0-1/updates/dkms/raft.ko.xz
is "$rc $(grep -c 'no raft.ko' "$tmp/out")" "0 0" "... unless the kernel keeps a module"

echo 'int sodium_init(void) { return -1; }' | cc -shared -fPIC -xc - -o "$tmp/broken.so"
for program in raftctl raftdump; do
	run env LD_PRELOAD="$tmp/broken.so" "$stage/usr/bin/$program" --help
	has "libsodium cannot start" "$tmp/err" "$program initializes libsodium"
done
# The unit must have no Condition: systemctl start reports success if a condition is false.
run "$top/build/raftctl" up --boot -- no-such-group
is "$rc $(grep ^Condition "$units/raft@.service")" "2 " "systemctl start of a group without a file fails"
# boots UNIT: prints "yes" if systemd's initial transaction starts UNIT. This uses systemd --test,
# which refuses to run as root.
boots() {
	local user=()
	[ $EUID != 0 ] || user=(setpriv --reuid=65534 --regid=65534 --clear-groups)
	chmod -R a+rX "$tmp"
	SYSTEMD_UNIT_PATH=$stage/etc/systemd/system:$units: HOME=/nonexistent LC_ALL=C \
		"${user[@]}" /lib/systemd/systemd --test --system --unit=multi-user.target >"$tmp/boot" 2>&1 || return
	! grep -qF "Action: $1 -> start" "$tmp/boot" || echo yes
}
if needs "systemctl enable raft@demo starts the group at boot" systemd; then
	is "$(output boots raft@demo.service)" "" "no group starts at boot unasked"
	run systemctl --root="$stage" enable raft@demo
	is "$rc $(cd "$stage/etc/systemd/system" && echo ./*.wants/*)" "0 ./multi-user.target.wants/raft@demo.service ./raft.target.wants/raft@demo.service" \
		"systemctl enable raft@demo"
	# The link's target exists only in the staging directory, so point the link there.
	ln -sfn "$units/raft@.service" "$stage/etc/systemd/system/multi-user.target.wants/raft@demo.service"
	is "$(boots raft@demo.service)" yes "... starts the group at boot"
	unit=$(sed -n '/-> Unit raft@demo.service:/,/-> Unit /p' "$tmp/boot")
	is "$(grep -cE 'After: (local|remote)-fs.target|RequiresMountsFor: /var/lib/raft( |$)' <<<"$unit")" 3 \
		"... after the file systems that may hold its log"
	rm -r "$stage/etc/systemd/system/raft.target.wants"
	mv "$stage/etc/systemd/system/"{multi-user,raft}.target.wants
	is "$(boots raft@demo.service)" yes "a group that raft.target wants starts at boot, too"
fi

# runs ACTION ROLE FAILED: prints the command that udev would run for this event of a group "demo".
# udevadm runs in its own namespaces, with a plain directory as sysfs.
rules=$stage/usr/lib/udev/rules.d/60-raft.rules
sys=$tmp/sys
mkdir -p "$sys/devices/virtual/raft/demo" "$sys/class/raft"
ln -s ../../../../class/raft "$sys/devices/virtual/raft/demo/subsystem"
runs() {
	printf 'RAFT_GROUP=demo\nRAFT_ROLE=%s\nRAFT_FAILED=%s\n' "$2" "$3" >"$sys/devices/virtual/raft/demo/uevent"
	# shellcheck disable=SC2016
	SYSTEMD_DEVICE_VERIFY_SYSFS=0 unshare -rm sh -c '
		mount --bind "$0" /sys && mount -t tmpfs none /run || exit
		mkdir -p /run/systemd/system /run/udev/rules.d && cat >/run/udev/rules.d/60-raft.rules
		udevadm test --action="$1" /sys/devices/virtual/raft/demo' "$sys" "$1" <"$rules" >"$tmp/event" 2>&1
	# The second form is that of Debian 13's udev.
	sed -n "s/^run: '\(.*\)'/\1/p; s/^ *RUN{program} : //p" "$tmp/event"
}
if ! unshare -rm mount -t tmpfs none /run 2>/dev/null; then
	tap_missing "udev starts and stops raft-leader@" "the privilege to mount in a user namespace"
elif needs "udev starts and stops raft-leader@" udev; then
	start="/usr/bin/systemctl --no-block start raft-leader@demo.target"
	is "$(runs change leader none)" "$start" "udev: a node begins to lead"
	is "$(runs add leader none)" "$start" "udev: it leads already when udev begins"
	for event in "change follower none" "change leader disk" "remove leader none"; do
		# shellcheck disable=SC2086
		is "$(runs $event)" "${start/start/stop}" "udev: it does not lead: $event"
	done
fi
tap_done
