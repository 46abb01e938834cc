#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# scp.sh - stands in for scp on the machines of deployment.sh, whose files are all in $TMP.
args=()
for arg; do
	case $arg in
	node?:/etc/raft/*) arg=$TMP/${arg%%:*}/etc/${arg#*/raft/} ;;
	node?:*) arg=$TMP/${arg%%:*}/root${arg#*:} ;;
	esac
	args+=("$arg")
done
exec cp "${args[@]}"
