# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $at is set by holders
# interfaces.sh - a floating address on an interface that is given by another name, or that has no
# address of its own in that network.
# machine: um

# shellcheck source=tests/module/holders.sh
. "$TOP/tests/module/holders.sh"

t_address_altname() {
	local i
	client_net_up
	for i in 1 2 3; do
		ip -n "n$i" link property add dev eth1 altname enp3s0
		ns $i sysctl -qw net.ipv6.conf.all.forwarding=1
	done
	holders 3 --address fe80::1/64%enp3s0 --address fe80::2/64%eth1:1 --address 10.88.0.100/24%enp3s0
	ip -n n4 addr add fe80::4/64 dev eth1 nodad
	for i in 1 2; do pings 4 fe80::$i%eth1 || fail "fe80::$i does not answer"; done
	ctl "$at" transfer g >/dev/null
	moves "a transfer"
	for i in 1 2; do
		[[ $(ip -n n4 neigh show fe80::$i) == *":0$at router"* ]] ||
			fail "node $at has it, but: $(ip -n n4 neigh show fe80::$i)"
	done
	cluster h 1 -p 7001
	refused 1 'another raftctl lead here uses it' ctl 1 lead h --stop 1s --address fe80::1/64%eth1
	ns 1 sysctl -qw net.ipv4.conf.eth1.arp_ignore=8
	succeeds_saying 'arp_ignore is 8.* that of eth1' ctl 1 lead h --stop 1s --address 10.88.0.101/24%enp3s0 -- true
}
t "an altname or a label stands for its interface" t_address_altname 4

t_address_alone() {
	client_net_up
	cluster g 1
	succeeds_saying '10.99.0.1/24%eth1: it is added as /32, so a DHCP' ctl 1 lead g --stop 1s "${ADDRESSES[@]}" \
		--address 10.99.0.1/24%eth1 --address 10.98.0.1/32%eth1 --address fd99::1/64%eth1 -- true
	is "$(grep -c DHCP "$TMP/err")" 1 "the addresses with a warning"
}
t "an IPv4 address that is alone in its network draws a warning" t_address_alone 4
