# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # latency_guest.sh sets the variables
# latency_lifecycle.sh - the loads of latency_guest.sh that time a command of raftctl. Each builds
# on the previous one: create, join, restart-half-full and resize, in a group with 640 MiB logs.
# shellcheck source=tools/lab/machine.sh
. tools/lab/machine.sh

# at NODE ARGUMENT...: raftctl, with a configuration and a log on the node's own disk.
at() {
	[ -e "/run/node$1" ] || ln -s "/lab/$1" "/run/node$1"
	TMP=/run on_machine "$1" "raftctl ${*:2}" >/run/said 2>&1 || { cat /run/said >&2; return 1; }
}

# timed COMMAND...: starts with an empty page cache.
timed() {
	local began
	sync && echo 3 >/proc/sys/vm/drop_caches || return
	began=${EPOCHREALTIME/./}
	"$@" && echo "{\"done\":1,\"failed\":0,\"unknown\":0,\"mean_ns\":$((${EPOCHREALTIME/./} - began))000}"
}

lifecycle() {
	case $1 in
	create) timed at 1 create big --address 10.77.0.1:7100 --log-size 640M ;;
	join)
		ns 1 "$RAFT_TOOLS/raft-bench" propose -g big -t 16 -b 16 -s 32K -n 10240 >/dev/null &&
			at 1 token big && (umask 077; cp /run/said /run/token) &&
			timed at 2 join big 10.77.0.1:7100 --address 10.77.0.2:7100 --token-file /run/token
		;;
	restart-half-full) at 2 down big && timed at 2 up big ;;
	resize) timed at 2 resize big 1280M --force ;;
	esac
}
