# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# image.sh - a Debian server on the disk image $disk. Source it in a mount namespace of your own.
#
# Packages are installed in a chroot while the server is off, so that DKMS compiles at native speed.
# QEMU stands in for the boot loader: it starts the newest kernel of the disk, with its initramfs.
# shellcheck disable=SC2154 # run.sh sets disk and tmp
root=$tmp/root

disk_mount() { mount -o loop,X-mount.mkdir "$disk" "$root"; }
kernels() { find "$root/boot" -name 'vmlinuz-*' -printf '%f\n' | cut -d- -f2- | sort -V; }

# inside COMMANDS: runs them in the chroot, which has neither /sys nor disks, and cannot load a module.
inside() {
	env -u MAKEFLAGS -u MAKELEVEL -u TMPDIR KERNEL="$(kernels | head -n 1)" DEBIAN_FRONTEND=noninteractive \
		PATH=/usr/local/bin:/usr/sbin:/usr/bin unshare -mpf --mount-proc="$root/proc" \
		setpriv --bounding-set=-sys_module chroot "$root" bash -ec "$1" </dev/null
}

# The server starts one kernel behind the archive, as a cloud image does.
install_old_kernel() {
	local newest
	newest=$(inside 'apt-cache depends linux-image-cloud-amd64' | grep -oP 'Depends: \K.*')
	inside 'apt-cache pkgnames linux-image-' | grep -E '[0-9]-cloud-amd64$' | sort -V | grep -B 1 -xF "$newest" >"$tmp/kernels"
	inside "apt-get install --no-install-recommends $(head -n 1 "$tmp/kernels")"
}

image_make() {
	truncate -s 6G "$disk" && mke2fs -q -t ext4 -L root "$disk" && disk_mount || return
	unshare -m mmdebstrap --variant=apt --dpkgopt=force-unsafe-io --aptopt='APT::Get::Assume-Yes "true"' \
		--skip=cleanup/apt/lists --include=systemd-sysv,udev,dbus,kmod,e2fsprogs,zstd,initramfs-tools \
		"$(debian_suite)" "$root" || return
	echo 'LABEL=root / ext4 defaults 0 1' >"$root/etc/fstab"
	echo server >"$root/etc/hostname"
	printf '%s\n' '[Match]' 'Name=e*' '[Network]' Address=10.0.2.15/24 Gateway=10.0.2.2 LinkLocalAddressing=no \
		>"$root/etc/systemd/network/lan.network"
	printf '%s\n' '[Unit]' After=multi-user.target {Success,Failure}Action=poweroff '[Service]' \
		'ExecStart=/bin/bash /root/test' StandardOutput=file:/root/tap '[Install]' WantedBy=multi-user.target \
		>"$root/etc/systemd/system/test.service"
	# In the chroot, uname -r names the server's first kernel.
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ "$*" = -r ] && [ -n "$KERNEL" ] && exec echo "$KERNEL"' 'exec /bin/uname "$@"' |
		install /dev/stdin "$root/usr/local/bin/uname"
	inside 'systemd-machine-id-setup; systemctl enable test systemd-networkd; systemctl mask timers.target e2scrub_reap' &&
		install_old_kernel
}

# boot ARGUMENT...: boots the server, which runs guest.sh and shuts down. Prints the guest's TAP.
boot() {
	local kernel status=0
	kernel=$(kernels | tail -n 1)
	cp "$root/boot/vmlinuz-$kernel" "$tmp/vmlinuz"
	cp "$root/boot/initrd.img-$kernel" "$tmp/initrd"
	cp tests/tap.sh tests/server/guest.sh "$root/root"
	echo "/root/guest.sh ${*@Q}" >"$root/root/test"
	: >"$root/root/tap"
	umount "$root" || return
	# The words after "quiet" only help the emulator.
	timeout 900 qemu-system-x86_64 -nodefaults -display none -no-reboot -cpu max -m 1024 -device virtio-rng \
		-nic user,restrict=on,model=virtio -drive "if=virtio,format=raw,file=$disk" -serial "file:$tmp/console" \
		-kernel "$tmp/vmlinuz" -initrd "$tmp/initrd" \
		-append 'root=LABEL=root ro console=ttyS0 panic=-1 quiet norandmaps no_timer_check mitigations=off' || status=$?
	disk_mount
	cat "$root/root/tap"
	grep -q '^1\.\.' "$root/root/tap" || tail -n 40 "$tmp/console" | sed 's/^/# /'
	return $status
}
