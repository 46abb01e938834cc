# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # cluster sets $leader
# source.sh - on a machine with several addresses, which one a node sends from.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"
# shellcheck source=tests/module/networks.sh
. "$TOP/tests/module/networks.sh"

# second_address I: gives machine I the addresses 10.77.0.1I and fd77::1I, which its routes prefer.
second_address() {
	ip -n "n$1" -batch - <<-END
		address add 10.77.0.1$1/24 dev eth0
		address add fd77::1$1/64 dev eth0 nodad
		route replace 10.77.0.0/24 dev eth0 src 10.77.0.1$1
		route replace fd77::/64 dev eth0 src fd77::1$1 metric 1
	END
}
# drops I MATCH...: machine I drops the datagrams that match any of these nftables expressions.
drops() {
	ns "$1" nft "table inet t { chain in { type filter hook input priority 0; $(printf 'meta l4proto udp %s counter drop; ' "${@:2}")}; }"
}

t_source_configured() {
	second_address 1
	# Until node 2 has started, it may be probed from the route's source. A probe has the receiver id 0.
	drops 2 'ip saddr 10.77.0.11 @th,224,32 != 0' 'ip6 saddr fd77::11 @th,224,32 != 0'
	cluster g 2
	cluster six 2 -6
	drops 2 'ip saddr 10.77.0.11' 'ip6 saddr fd77::11'
	for group in g six; do
		until_true ctl 1 transfer $group 1
		head -c 100000 /dev/zero | ctl 1 propose -g $group --stdin
	done
	sleep 2
	is "$(ns 2 nft list ruleset | grep -oP 'packets \K\d+' | xargs)" '0 0 0 0' "the dropped datagrams"
}
t "a node sends from its configured address, whichever the route prefers" t_source_configured 2

t_source_lost_probes() {
	second_address 1
	cluster g 2
	# Four of five probes get lost, starting with the second one.
	drops 2 'ip saddr 10.77.0.1 @th,224,32 0 numgen inc mod 5 != 0'
	until_true eval "ns 2 nft list ruleset | grep 'packets [1-9][0-9]'"
	! klog_has 'the route chooses the source|sends from' || fail "the node has left its address"
	drops 2 'ip saddr 10.77.0.1'
	klog_gets 'the route chooses the source'
	until_true ctl 2 propose -g g -q new
}
t "lost probes do not make a node leave its address, but a lasting filter does" t_source_lost_probes 2

t_source_per_group() {
	local group
	second_address 1
	raft_conf g 2 Id=1
	raft_conf h 2 Id=2
	sed -i s/10.77.0.1:/10.77.0.11:/ "$RAFT_DIR/h.conf"
	for group in g h; do
		raft_up $group 1 2
		until_true ctl 1 transfer $group 1
	done
	# Frequent heartbeats make the two groups send in the same pass.
	for group in g h; do ctl 1 set $group Heartbeat=1ms; done
	sleep 3
	! klog_has 'sends from' || fail "a group has sent from the other's address"
}
t "two groups on one port each send from their own address" t_source_per_group 2

t_source_of_replies() {
	second_address 1
	create --address 10.77.0.1
	ctl 1 propose -g g -q old
	ns 2 nft 'table inet t { chain in { type filter hook input priority 0; ip saddr 10.77.0.11 udp sport 7000 counter; }; }'
	via=10.77.0.11 joins 2
	ns 2 nft list ruleset | grep 'packets [1-9]' || fail "no reply came from the address that was asked"
	on 1 backup g "$TMP/backup"
	wipe 1 2
	# The backup names 10.77.0.1, but the restored node takes the other address.
	on 1 restore g "$TMP/backup" --address 10.77.0.11
	refused 1 'old member at 10.77.0.1:7000' on 2 restore g "$TMP/backup"
}
t "join and restore get their replies from the address that they ask" t_source_of_replies 2

t_source_not_local() {
	local state
	second_address 1
	ns 1 sysctl -qw net.ipv6.ip_nonlocal_bind=1 net.ipv6.conf.eth0.{accept_dad=1,dad_transmits=1000}
	cluster g 2 -6
	for state in missing tentative; do
		if [ $state = missing ]; then ip -n n1 address del fd77::1/64 dev eth0; else ip -n n1 address add fd77::1/64 dev eth0; fi
		drops 2 'ip6 saddr fd77::11'
		sleep 5
		ns 2 nft list ruleset | grep 'packets [1-9]' || fail "the route's source is not used while the address is $state"
		ns 2 nft flush ruleset
	done
}
t "routing chooses the source while the configured address is missing or tentative" t_source_not_local 2

# second_network: also links machines 1 and 2 as 10.78.0.I and fd78::I.
# On that link, machine 1 drops packets from the first network.
second_network() {
	local i
	ip -n n1 link add eth1 type veth peer eth1 netns n2
	for i in 1 2; do
		ip -n n$i address add 10.78.0.$i/24 dev eth1
		ip -n n$i address add fd78::$i/64 dev eth1 nodad
		ip -n n$i link set eth1 up
	done
	ns 1 sysctl -qw net.ipv4.conf.all.rp_filter=1
	drops 1 'iifname eth1 ip6 saddr fd77::2'
}

t_source_join_other_network() {
	second_network
	create --address 10.77.0.1
	via=10.78.0.1 joins 2 | grep 'at 10.77.0.2:7000'
	wipe 1 2
	create --address fd77::1
	via=fd78::1 joins 2 | grep 'at .fd77::2.:7000'
}
t "a machine can join through the leader's address on another network" t_source_join_other_network 2

t_source_join_firewall() {
	second_address 2
	create --address 10.77.0.1
	# Admit raftctl's own queries, which have the sender id 0xffffffff.
	drops 1 'ip saddr 10.77.0.12 @th,192,32 != 0xffffffff'
	joins 2 --address 10.77.0.2
}
t "a new node also asks to join from its configured address" t_source_join_firewall 2

# moves OLD NEW: the machines move one at a time from the address OLD+I to NEW+I, and no write fails.
moves() {
	local i j writers=()
	second_bridge
	strict_paths
	create --address "${1}1"
	for i in 2 3; do via=${1}1 joins $i --address "$1$i"; done
	for i in 1 2 3; do writes $i & writers+=($!); done
	for i in 3 1 2; do
		for j in $i $(others 3 $i); do on "$j" renumber g "$i=$2$i"; done
		until_true has_address "$i" "$2$i"
		# Each node can lead, so each pair of nodes has a path.
		for j in 1 2 3; do until_true ctl $j transfer g $j; ctl $i propose -g g -q "$i-$j"; done
		ctl $i health g --cluster --timeout 30s
	done
	uses_only eth2
	touch "$TMP/enough"
	all_succeed "${writers[@]}"
	same_logs g 1 2 3
}
writes() { until [ -e "$TMP/enough" ]; do ctl "$1" propose -g g -q load; sleep 0.2; done; }
has_address() { ctl "$1" member list g | grep "^$1\s.*$2" && [[ $(ctl "$1" status g) != *MOVING* ]]; }

t_source_move_ipv4() { moves 10.77.0. 10.78.0.; }
t "a group moves to a second network one machine at a time, with rp_filter=1" t_source_move_ipv4
t_source_move_ipv6() { moves fd77:: fd78::; }
t "... and with such a filter for IPv6" t_source_move_ipv6

across_networks() { second_bridge; raft_conf g 3; sed -i s/10.77.0.3:/10.78.0.3:/ "$RAFT_DIR/g.conf"; }

t_source_across_failover() {
	local term
	across_networks
	strict_paths
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	sleep 3
	term=$(raft_get g 1 term)
	pull 1
	raft_wait_leader g 2 3
	(($(raft_get g 2 term) <= term + 2)) || fail "the election took many terms"
	ctl 3 propose -g g -q new
	! klog_has 'does not carry|which is not here' || fail "a probe has caused a warning"
}
t "followers on different networks elect a leader" t_source_across_failover

# Only the leader is on the first network, so it sends to both followers from the route's source.
t_source_route_gap() {
	local i term tenths
	second_bridge
	strict_paths
	for i in 1 2 3; do ns $i sysctl -qw net.ipv4.conf.all.arp_announce=2; done
	RAFT_ET=1s raft_conf g 3
	sed -i 's/10.77.0.\([23]\):/10.78.0.\1:/' "$RAFT_DIR/g.conf"
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	sleep 5
	term=$(raft_get g 1 term)
	# The route is looked up once a second, so begin a gap in each tenth of that second.
	for tenths in {0..9}; do
		ip -n n1 route del 10.78.0.0/24
		sleep 0.4
		ip -n n1 route add 10.78.0.0/24 dev eth2 src 10.78.0.1
		sleep 2.7
		is "$(raft_get g 2 term)" "$term" "the term after gap $tenths"
	done
	# Once its own address is answered, the node returns to it.
	for i in 1 2 3; do ns $i sysctl -qw net.ipv4.conf.all.rp_filter=2; done
	sleep 5
	drops 2 'ip saddr 10.78.0.1'
	sleep 3
	ns 2 nft list table inet t | grep 'packets 0 '
}
t "a short gap in a route costs no election, and the route's source is not kept for ever" t_source_route_gap

t_source_across_firewalls() {
	local i
	across_networks
	admits_only 10.77.0.1 10.77.0.2 10.78.0.3
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	# While node 3 is silent, the others also try the route's source, which must not replace theirs.
	raft_down g 3
	sleep 10
	raft_up g 3
	for i in 3 2 1; do until_true ctl $i transfer g $i; ctl 3 propose -g g -q "$i"; done
	ctl 1 health g --cluster --timeout 30s
	! klog_has 'the route chooses the source' || fail "a node has left its address"
}
t "a group across two networks keeps its addresses if the firewalls admit only those" t_source_across_firewalls

t_source_member_address() {
	ip -n n2 address add 10.77.0.12/24 dev eth0
	cluster g 3
	until_true ctl 1 transfer g 1
	ctl 1 member address g 2=10.77.0.12:7000
	for i in 1 3; do drops $i 'ip saddr 10.77.0.2'; done
	for _ in running restarted; do
		ctl 2 propose -g g -q new
		[[ $(ctl 2 status g) != *MOVED* ]] || fail "the status says MOVED"
		! klog_has 'the route chooses the source' || fail "the new address is not the node's own"
		raft_down g 2
		raft_up g 2
	done
	# Without that address, the node is no longer where the log says.
	ip -n n2 address del 10.77.0.12/24 dev eth0
	ctl 2 status g | grep MOVED
}
t "after member address, a node sends from its new address" t_source_member_address
