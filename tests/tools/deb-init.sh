#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-init.sh - a systemd service in the system that deb-system.sh boots. It runs the command that
# was passed to um.sh, as tools/lab/guest-init does in guests without systemd.
eval "$(grep -o 'lab_[a-z]*=[^ ]*' /proc/cmdline)"
mkdir -p /mnt/ctl "${lab_top:?}"
# hostfs takes its whole option string as a path, which Debian 13's mount(8) would not pass intact.
export LIBMOUNT_FORCE_MOUNT2=always
mount -t hostfs -o "${lab_ctl:?}" ctl /mnt/ctl
mount -t hostfs -o "$lab_top" top "$lab_top"
stty -opost </dev/tty0
HOME=/root bash /mnt/ctl/cmd >/dev/tty0 2>&1
rc=$?
dmesg >/mnt/ctl/dmesg
stty </dev/tty0 >/dev/null	# wait for the output to drain
echo $rc >/mnt/ctl/rc
systemctl poweroff
