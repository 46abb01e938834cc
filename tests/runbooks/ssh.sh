#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# ssh.sh [OPTION...] HOST COMMAND - stands in for Ansible's ssh to the machines of deployment.sh.
# They share one kernel, so this script also provides their reboot and their boot id.
# shellcheck source=tools/lab/systemd.sh
. "$TOP/tools/lab/systemd.sh"
[[ " $* " != *' -O '* ]] || exit 255
host=${*: -2:1} command=${*: -1}
read -r init <"$TMP/$host.init"
[[ -e /proc/$init && ! -e $TMP/$host.rebooting ]] || { echo "connect to host $host: Connection refused" >&2; exit 255; }
# A test loses a host by writing to HOST.answers how many more calls it answers.
if [ -e "$TMP/$host.answers" ]; then
	read -r left <"$TMP/$host.answers"
	echo $((left - 1)) >"$TMP/$host.answers"
	((left > 0)) || { echo "$host is lost" >>"$TMP/calls"; echo "Connection to $host closed." >&2; exit 255; }
fi
echo "$host" >>"$TMP/calls"
case $command in
*/boot_id*) echo "$init" ;;
*'shutdown -r'*) touch "$TMP/$host.rebooting"; echo "${host#node}" >"$TMP/reboots" ;;
*) systemd_on "${host#node}" "$command" ;;
esac
