#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# agent.sh NODES... - runs in the demo's guest. It sets up the network and the disk, loads the
# module, and then executes the requests that demo.sh writes to /mnt/out:
#
#   N.cmd (a script) -> N.out, N.err, and finally N.rc with the exit code
#
# With three NODES, these are the namespaces n1 to n3 of this machine. With one, the machine itself
# is the node, and uses its own eth0.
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
	# machine.sh never syncs these files, and a power-off can leave them filled with zeros.
	rm -f "$TMP"/node*.fstab
	if [ $# = 1 ]; then
		# The helpers enter a node's network namespace by its name.
		lab_node_up "$1" && ip netns attach "n$1" $$ || return
	else
		lab_net_up $# || return
	fi
	raft_conf demo 3 -s 16M || return
	raft_load
}

answer() { # answer REQUEST: REQUEST is a path without its extension
	# Do not put || after this subshell, because that would disable set -e inside it.
	# shellcheck disable=SC1090
	( set -e; . "$1.run" ) >"$1.out" 2>"$1.err"
	echo $? >"$1.rc.new"
	mv "$1.rc.new" "$1.rc"
}

# --- Helpers for requests --------------------------------------------------

# wait_other I OLD: wait until node I has a leader other than OLD. Prints the leader and the term.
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
# Sleep by reading an idle pipe. Starting sleep(1) this often would keep an emulated CPU busy.
exec {silent}<> <(:)
while :; do
	for cmd in "$q"/*.cmd; do
		[ -e "$cmd" ] || continue
		mv "$cmd" "${cmd%.cmd}.run" && answer "${cmd%.cmd}" &
	done
	read -r -t 0.05 -u "$silent" || :
done
