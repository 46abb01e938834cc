# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# nat.sh - NAT between members is unsupported, but a tunnel through it works.
# machine: vm

# shellcheck source=tests/module/machines.sh
. "$TOP/tests/module/machines.sh"

# Each machine is behind 1:1 NAT: the others reach machine I only at 10.66.0.I.
behind_nat() {
	local i router=(nsenter --net=/run/netns/labbr)
	ip -n labbr address add 10.77.0.254/24 dev br0
	"${router[@]}" sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.{all,br0}.send_redirects=0
	"${router[@]}" nft 'add table ip n; add chain ip n in { type filter hook prerouting priority 0; }
		add chain ip n out { type filter hook postrouting priority 0; }'
	for i in 1 2 3; do
		ip -n labbr link set v$i type bridge_slave isolated on
		ip -n n$i route add 10.66.0.0/24 via 10.77.0.254
		"${router[@]}" nft "add rule ip n in ip daddr 10.66.0.$i ip daddr set 10.77.0.$i
			add rule ip n out ip saddr 10.77.0.$i ip saddr set 10.66.0.$i"
	done
}

t_nat_tunnel() {
	local i j
	modprobe vxlan || lacking um VXLAN
	behind_nat
	for i in 1 2 3; do
		ip -n n$i link add tunnel up mtu 1450 type vxlan id 1 dstport 4789 noudpcsum
		ip -n n$i address add 10.99.0.$i/24 dev tunnel
		for j in $(others 3 $i); do bridge -n n$i fdb append 00:00:00:00:00:00 dev tunnel dst "10.66.0.$j"; done
	done
	create --force --address 10.99.0.1
	for i in 2 3; do via=10.99.0.1 joins $i; done
	ctl 1 member remove g 3
	ctl 2 propose kept
	has_log 1 kept
}
t "members behind 1:1 NAT form and change a group through a tunnel" t_nat_tunnel
