#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# upgrade-check.sh upgrade - refuses to skip a release while a group runs. It changes nothing.
#
# The packages run it before they are unpacked, so it uses none of their files. rpm passes a count
# instead of "upgrade", and expands macros in this file: do not double a percent sign.
set -eu
PATH=$PATH:/usr/sbin:/sbin

is_skipping() {
	[ -n "$(ls /sys/class/raft 2>/dev/null)" ] || return 1
	{
		raftctl --version | sed -n '1s/^raftctl //p'
		cat /sys/module/raft/version
	} 2>/dev/null | grep -qE '^0\.([0-9]|1[0-2])([^0-9]|$)'
}

case ${1:-} in
upgrade | [2-9])
	if is_skipping; then
		echo 'A group runs with a version before 0.13, which cannot share a group with this version.' >&2
		echo 'Follow the section "From 0.12 or earlier" of the release notes. Nothing was stopped or changed.' >&2
		exit 1
	fi
	;;
esac
