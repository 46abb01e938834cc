#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# agent.sh NODES... - runs in the guest of the demo: makes the network and the disk ready
# and loads the module, then carries out what demo.sh asks for through files in /mnt/out:
#
#   N.cmd (a script) -> N.out, N.err, at last N.rc, its exit code
#
# With three nodes they are the namespaces n1 to n3 of this machine; with one node I this
# machine is the node, eth0 its network card.
set -u
top=$(cd "$(dirname "$0")/../../.." && pwd)
q=/mnt/out
RAFT_DIR=/lab/raft TMP=/lab
# shellcheck source=tools/lab/netns.sh
. "$top/tools/lab/netns.sh"
# shellcheck source=tools/lab/cluster.sh
. "$top/tools/lab/cluster.sh"

prepare() {
	mount -t ext4 /dev/vda /lab || return
	mkdir -p "$RAFT_DIR"
	if [ $# = 1 ]; then
		lab_node_up "$1" || return
		ns() { shift; "$@"; }
	else
		lab_net_up $# || return
	fi
	raft_conf demo 3 -s 16M || return
	raft_load
}

answer() { # answer REQUEST, a path without its ending
	# Not before a ||, where set -e would mean nothing.
	# shellcheck disable=SC1090
	( set -e; . "$1.run" ) >"$1.out" 2>"$1.err"
	echo $? >"$1.rc.new"
	mv "$1.rc.new" "$1.rc"
}

# --- What the demo asks for ------------------------------------------------

# wait_other I OLD: until node I knows a leader that is not OLD; prints it and its term.
wait_other() {
	local leader
	other() {
		leader=$(raft_get demo "$1" leader) && [ "$leader" != 0 ] && [ "$leader" != "$2" ]
	}
	until_true other "$1" "$2" || return
	echo "$leader $(raft_get demo "$1" term)"
}

role_of() {
	ctl "$1" show demo | awk '{ is[$1] = $2 } END { print is["role:"], is["term:"], is["applied:"] }'
}

prepare "$@" || { echo "$?" >"$q/failed"; exit 1; }
touch "$q/ready"
# It waits on a silent pipe: starting sleep so often would keep an emulated processor busy.
exec {silent}<> <(:)
while :; do
	for cmd in "$q"/*.cmd; do
		[ -e "$cmd" ] || continue
		mv "$cmd" "${cmd%.cmd}.run" && answer "${cmd%.cmd}" &
	done
	read -r -t 0.05 -u "$silent" || :
done
