# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# netns.sh - a cluster's network inside one machine; source it in a guest, as root.
#
#        n1               n2            n<I>: 10.77.0.<I>/24 fd77::<I>/64 on eth0
#     eth0 |           eth0 |
#   ------- v1 - br0 - v2 ------- ...   all of br0 and v<I> in the namespace labbr
#
#   lab_net_up N      creates the network, ready to use (no DAD to wait for)
#   lab_static_arp    keeps ARP out of measured times
#   lab_net_down      deletes the namespaces, which also stops their groups
#   lab_in I CMD...   runs CMD in n<I>, with the /sys of that namespace

# Starting a process costs 20 ms in a guest, so these functions start as few as they can.

# lab_node_up I [OPTION of ip...]: gives eth0 the addresses of node I.
lab_node_up() {
	local hex
	printf -v hex %x "$1"
	ip "${@:2}" -batch - <<-EOF
		link set lo up
		link set eth0 addrgenmode none
		addr add 10.77.0.$1/24 dev eth0
		addr add fd77::$hex/64 dev eth0 nodad
		link set eth0 up
	EOF
}

lab_net_up() {
	local i namespaces='' links=''
	LAB_NET_N=$1
	for ((i = 1; i <= $1; i++)); do
		namespaces+="netns add n$i"$'\n'
		links+="link add v$i type veth peer name eth0 netns n$i"$'\n'
		links+="link set v$i addrgenmode none master br0 up"$'\n'
	done
	ip -batch - <<<"netns add labbr"$'\n'"$namespaces" || return
	ip -n labbr -batch - <<-EOF || return
		link add br0 type bridge mcast_snooping 0 forward_delay 0
		link set br0 addrgenmode none up
		$links
	EOF
	for ((i = 1; i <= $1; i++)); do lab_node_up $i -n "n$i" || return; done
}

# Makes the nodes' ARP entries permanent. Otherwise, ARP delays the first packet, by up to a second
# if an entry has expired during a partition.
lab_static_arp() {
	local i j
	for ((i = 1; i <= LAB_NET_N; i++)); do
		for ((j = 1; j <= LAB_NET_N; j++)); do
			[ $i = $j ] || echo "neigh replace 10.77.0.$j lladdr $(
				ip netns exec "n$j" cat /sys/class/net/eth0/address
			) nud permanent dev eth0"
		done | ip -n "n$i" -batch - || return
	done
}

lab_net_down() {
	for lab_i in $(seq "${LAB_NET_N:-0}"); do
		ip netns del "n$lab_i" 2>/dev/null
	done
	ip netns del labbr 2>/dev/null
	LAB_NET_N=0
}

lab_in() {
	lab_i=$1
	shift
	ip netns exec "n$lab_i" "$@"
}
