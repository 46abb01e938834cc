# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# firewall.sh - the nftables table of operate/security.rst, as printed.
# machine: um

# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"

TABLE=/etc/nftables-raft.conf

block() { example Documentation/operate/security.rst 'Allow only the members' "$1" | sed s/2001:db8::/fd77::/g; }
reload() { block 3 | head -n 1 | at 1 'sh -e'; }
has_table() { ns 1 nft list table inet "$1" >/dev/null; }

# The group demo uses IPv4, and the group six IPv6.
join() {
	local -A address=([demo]=10.77.0.1 [six]=fd77::1)
	on_machine "$1" "raftctl join $2 ${address[$2]} <$TMP/token.$2"
}
keeps_out() {
	local group
	for group in demo six; do refused 5 'no answer' join "$1" $group; done
}
groups_work() {
	local group
	for group in demo six; do ctl "$1" health $group --cluster --timeout 30s; done
}

t_firewall() {
	local group
	systemd_boot 1
	at 1 'raftctl create demo --log-size 1M --force' >"$TMP/token.demo"
	at 1 'raftctl create six --address fd77::1 --log-size 1M --force' >"$TMP/token.six"
	unit_file 1 nftables.service "$(</lib/systemd/system/nftables.service)"
	printf '%s\n' 'flush ruleset' 'table inet saved {}' >/etc/nftables.conf
	ns 1 nft add table inet foreign

	block 1 >$TABLE
	block 3 | at 1 'sh -e'
	has_table foreign
	for group in demo six; do join 2 $group; done
	keeps_out 4

	# The machines share a kernel, so the rules have to be removed by hand.
	systemd_shutdown 1
	ns 1 nft flush ruleset
	systemd_boot 1
	unit_gets 1 active raft@six
	has_table saved
	groups_work 2
	keeps_out 4

	ns 1 nft add table inet foreign
	sed -i 's/10.77.0.3/&, 10.77.0.4/; s/fd77::3/&, fd77::4/' $TABLE
	reload
	for group in demo six; do join 4 $group; done
	groups_work 4

	# The test kernel has no WireGuard, so a renamed link stands in for the tunnel.
	sed -i "/ip6 saddr/d; s/.*ip saddr.*/$(block 2)/" $TABLE
	reload
	keeps_out 3
	ip -n n1 link set eth0 name wg0
	groups_work 1
	has_table foreign
}
t "the firewall keeps outsiders away after a reboot, admits a later member, and spares other tables" t_firewall 4
