# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# networks.sh - a floating address on bridges, routed networks and congested paths.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

t_address_bridge() {
	local i old
	client_net_up
	for i in 1 2 3; do
		ip -n n$i -batch - <<-END
			link add vmbr0 up address 02:00:00:00:00:0$i type bridge forward_delay 0
			addr flush dev eth1
			link set eth1 master vmbr0
			link add tap0 up master vmbr0 type veth peer name guest$i netns labbr
		END
		ip -n labbr link set guest$i up
	done
	ADDRESSES=(--address 10.88.0.100/24%vmbr0)
	holders 3
	old=$at
	client_link "$old" down
	moves "the loss of the bridge's uplink"
	for i in 1 2 3; do client_link $i down; done
	reports "$old" degraded
	never_two
}
t "a guest's port does not hide that a bridge has lost its uplink" t_address_bridge 4

t_address_announce() {
	holders 1
	# Wait until the next periodic announcement of the floating address is over five seconds
	# away, so that only an immediate announcement can update the client.
	sleep 14
	ip -n n1 link set eth1 address 02:00:00:00:01:01
	sleep 1
	[[ $(ip -n n4 neigh show 10.88.0.100) == *:01:01* ]] || fail "the client has the old MAC address"
	ns 1 nft 'table inet t { chain out { type filter hook output priority 0; ip6 daddr ff02::1 drop; }; }'
	reports 1 degraded
	keeper_says 1 'fd88::100/64%eth1 cannot be routed or announced'
	ns 1 nft delete table inet t
	reports 1 running
}
t "a new MAC address is announced at once, and a failing announcement is reported" t_address_announce 4

t_address_of_member() {
	client_net_up
	ip -n n1 -4 addr flush dev eth1
	ADDRESSES=(--address 10.88.0.100/8%eth1)
	holders 3
	move_to 1
	kill "${keeper[1]}"
	refused 2 'it belongs to node 3' ctl 1 lead g --address 10.77.0.3/24%eth0
}
t "the address of another member is refused, but a network that contains it is not" t_address_of_member 4

own_address() {
	ip -n "n$1" -batch - <<-END
		addr add 10.77.0.$1/32 dev eth0
		route replace 10.77.0.4 dev eth0
		route replace default via 10.77.0.4
	END
}
routes_from() { [[ $(ip -n "n$leader" route get "10.77.0.$((leader % 3 + 1))") == *"via 10.77.0.4 "*"src $1 "* ]]; }

t_address_source() {
	local i term
	rm -rf /run/raft
	ns 4 sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,eth0}.send_redirects=0
	ns 4 nft 'table inet t { chain in { type filter hook prerouting priority 0; udp dport 7000 ip saddr 10.77.0.100 counter drop; }; }'
	for i in 1 2 3; do ip -n n$i -4 addr flush dev eth0; own_address $i; done
	RAFT_ET=1s cluster g 3
	ADDRESSES=(--address 10.77.0.100/24%eth0)
	hold "$leader"
	reports "$leader" running
	term=$(raft_get g "$leader" term)
	routes_from "10.77.0.$leader" || fail "the keeper has taken over the route to a member"
	# Briefly delete the machine's own address, which leaves only the floating address.
	ip -n "n$leader" addr del "10.77.0.$leader/32" dev eth0
	sleep 0.3
	own_address "$leader"
	until_true routes_from "10.77.0.$leader" || fail "the floating address stays the machine's first"
	ip -n "n$leader" route replace default via 10.77.0.4 src 10.77.0.100
	sleep 4
	shows_now "$leader" term "$term" && ctl "$leader" lead g --status || fail "the group depends on the route's source"
	[[ $(ns 4 nft list ruleset) == *"packets 0 "* ]] || fail "the group has sent from the floating address"
}
t "the group never sends from a floating address" t_address_source 4

t_gate_lapses() {
	local delay
	RAFT_ET=1s holders 3
	# The manual allows a round trip of a tenth of the election timeout.
	tc -n "n$at" qdisc replace dev eth0 root netem delay 100ms
	sleep 10
	shows_now "$at" gate_lapses 0
	scrape "$at"
	for delay in 400 800 950; do
		tc -n "n$at" qdisc replace dev eth0 root netem delay ${delay}ms
		sleep 3
	done
	klog_gets 'the lease of node . lapsed, which blocked its floating addresses.* round trip took [4-9].. ms'
	at_least "$at" gate_lapses 2 || fail "the lapses are not counted"
	tc -n "n$at" qdisc replace dev eth0 root netem delay 1100ms
	status_says "$at" 'gate +lapses of the lease: [1-9].*dropped packets: [1-9]'
	alert_fires "$at" RaftServiceLeaseLapses group=g
	tc -n "n$at" qdisc del dev eth0 root
	alert_ends "$at" RaftServiceLeaseLapses
	never_two
}
t "a lease that lapses is counted, logged and alerted" t_gate_lapses 4

t_busy_neighbour() {
	local term
	RAFT_ET=3s cluster h 3 -p 7001 -s 16M
	ctl 1 transfer h 1 >/dev/null
	RAFT_ET=100ms holders 3
	move_to 1
	term=$(raft_get g 1 term)
	tc -n n1 qdisc add dev eth0 root netem delay 2ms rate 10mbit limit 100000
	sleep 1
	seq -f %04096g 600 | propose h 1 --batch 64 -q
	is "$(raft_get g 1 term) $(raft_get g 1 gate_lapses)" "$term 0" "the term and the lapses"
}
t "a busy group respects the election timeout of another group on the same path" t_busy_neighbour 4

# join_through OWN FLOATING/PREFIX: node 1 has the address OWN, and node 2 joins through its floating address.
join_through() {
	rm -rf /run/raft
	on_machine 1 "raftctl create g --log-size 1M --address $1" >"$TMP/token"
	ADDRESSES=(--address "$2%eth0")
	hold 1
	reports 1 running
	on_machine 2 "raftctl join g ${2%/*} --learner <$TMP/token"
}

t_address_join() { join_through 10.77.0.1 10.77.0.100/24; }
t "a machine can join through a floating IPv4 address" t_address_join 2

t_address_join6() { join_through fd77::1 fd77::100/64; }
t "a machine can join through a floating IPv6 address" t_address_join6 2
