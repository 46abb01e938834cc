# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # cluster sets $leader
# source.sh - on a machine with several addresses, which one a node sends from.
# machine: um

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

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
	drops 2 'ip saddr 10.77.0.11' 'ip6 saddr fd77::11'
	cluster g 2
	cluster six 2 -6
	for group in g six; do
		until_true ctl 1 transfer $group 1
		head -c 100000 /dev/zero | ctl 1 propose -g $group --stdin
	done
	is "$(ns 2 nft list ruleset | grep -o 'packets [0-9]*' | xargs)" 'packets 0 packets 0' "the dropped datagrams"
}
t "a node sends from its configured address, whichever the route prefers" t_source_configured 2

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
