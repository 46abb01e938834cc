#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# guest.sh VERSION KERNEL COMMAND... - one boot of the installed server. TAP on stdout.
#
# Proposes the last COMMAND, and expects all of them in the log. The first boot creates the group.
set -u
# shellcheck source=tests/tap.sh
. /root/tap.sh
version=$1 kernel=$2
shift 2

is() { [ "$1" = "$2" ] || { echo "# '$1', not '$2'"; return 1; }; }
create() { raftctl create demo --log-size 4M >/dev/null; }

# Secure Boot has the same effect. The key of DKMS is not enrolled.
names_secure_boot() {
	systemctl stop raft@demo && rmmod raft && echo 1 >/sys/module/module/parameters/sig_enforce || return
	! raftctl create other 2>/root/errors && grep 'Secure Boot' /root/errors && ! compgen -G '/etc/raft/other*'
}

tap_check "all units start" is "$(systemctl is-system-running --wait; systemctl --failed --no-legend)" running
tap_check "Linux $kernel has loaded raft.ko $version" is "$(uname -r) $(cat /sys/module/raft/version)" "$kernel $version"
[ $# != 1 ] || tap_check "raftctl create" create
tap_check "the group is healthy" raftctl health demo --timeout 1m
tap_check "it takes a command" raftctl propose -g demo "${!#}"
tap_check "its log is: $*" is "$(raftctl tail demo --no-follow | xargs)" "$*"
[ "${!#}" != last ] || tap_check "raftctl explains a rejected signature, and leaves no group" names_secure_boot
tap_done
