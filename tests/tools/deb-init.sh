#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-init.sh - runs in the system that deb-system.sh boots, as a service of systemd: what um.sh was
# given, as tools/lab/guest-init does where the lab has its own process 1.
eval "$(grep -o 'lab_[a-z]*=[^ ]*' /proc/cmdline)"
mkdir -p /mnt/ctl "${lab_top:?}"
# The whole option of hostfs is a path. mount(8) of Debian 13 would not hand that on as it is.
export LIBMOUNT_FORCE_MOUNT2=always
mount -t hostfs -o "${lab_ctl:?}" ctl /mnt/ctl
mount -t hostfs -o "$lab_top" top "$lab_top"
stty -opost </dev/tty0
HOME=/root bash /mnt/ctl/cmd >/dev/tty0 2>&1
rc=$?
dmesg >/mnt/ctl/dmesg
stty </dev/tty0 >/dev/null	# after the output has drained
echo $rc >/mnt/ctl/rc
systemctl poweroff
