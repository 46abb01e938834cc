# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# nemesis.sh - the network faults of history.sh and tour.sh, and their access to a node's fault
# hooks. The group is $GROUP, or g.

# peek NODE: load the node's debugfs state into P, and set $peeked to its directory. Uses only
# builtins, because starting a process is slow in QEMU.
declare -A P=()
peek() {
	local text k v
	for peeked in /sys/kernel/debug/raft/*-"${GROUP:-g}"; do
		# Read the file in one go, because each read from the start regenerates it.
		text=''
		{ IFS='' read -r -d '' text <"$peeked/progress"; } 2>/dev/null || :
		P=()
		while read -r k v; do [ -z "$k" ] || P[$k]=$v; done <<<"$text"
		[ "${P[node]:-}:${P[stopping]:-}" != "$1:0" ] || return 0
	done
	return 1
}

cut_begin() { ip -n labbr link set "v$1" down; }
cut_end() { ip -n labbr link set "v$1" up; }

# One-way partitions: a mute node cannot send, and a deaf node cannot receive.
mute_begin() { ns "$1" tc qdisc replace dev eth0 root netem loss 100%; }
mute_end() { ns "$1" tc qdisc del dev eth0 root; }
deaf_begin() { nsenter --net=/run/netns/labbr tc qdisc replace dev "v$1" root netem loss 100%; }
deaf_end() { nsenter --net=/run/netns/labbr tc qdisc del dev "v$1" root; }
