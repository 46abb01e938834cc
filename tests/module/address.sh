# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# address.sh - a second network for a floating address, a client on it, and a checker for the
# replies that the client got. Source this file.
#
# Node I has 10.88.0.I and fd88::I on eth1, whose switch port is sI. Node 4 is the client. The group
# uses eth0, so the client still reaches a node that is cut off from the group.

# shellcheck disable=SC2034
ADDRESSES=(--address 10.88.0.100/24%eth1 --address fd88::100/64%eth1)
ANSWERS=/run/answers

client_link_up() {
	ip -n labbr -batch - <<-EOF || return
		link add s$1 type veth peer name eth1 address 02:00:00:00:00:0$1 netns n$1
		link set s$1 addrgenmode none master br1 up
	EOF
	ip -n "n$1" -batch - <<-EOF
		link set eth1 addrgenmode none
		addr add 10.88.0.$1/24 dev eth1
		addr add fd88::$1/64 dev eth1 nodad
		link set eth1 up
	EOF
}

client_net_up() {
	local i
	ip -n labbr link add br1 up type bridge mcast_snooping 0 forward_delay 0
	for i in 1 2 3 4; do client_link_up $i; done
}

# ask MILLISECONDS KIND...: starts the client, see asker.c.
ask() {
	: >$ANSWERS
	nsenter --net=/run/netns/n4 "$RAFT_TOOLS/module-asker" "$@" >>$ANSWERS &
}

# holder_at I [OPTION...]: execs raftctl lead for the floating addresses on node I.
holder_at() { exec nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/raftctl" lead g "${ADDRESSES[@]}" "${@:2}"; }

# answered_twice: prints each request that two nodes have answered.
answered_twice() {
	awk 'round[$2] == $1 && node[$2] != $3 { print $2, "at", $1, "ms: nodes", node[$2], "and", $3 }
		{ round[$2] = $1; node[$2] = $3 }' $ANSWERS
}

# answered_by_other NODE: succeeds if another node answered a ping in the last half second, and sets
# $at to that node.
answered_by_other() {
	local up last
	sleep 0.4
	read -r up _ </proc/uptime
	last=$(tail -n 12 $ANSWERS | awk -v since=$((10#${up/./}0 - 500)) '$2 == "ping" && $1 > since { n = $3 } END { print n }')
	[ -n "$last" ] && [ "$last" != "$1" ] && at=$last
}
