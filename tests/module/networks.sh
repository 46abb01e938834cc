# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# networks.sh - a second network for the machines 1 to 3, where machine I is 10.78.0.I and fd78::I.

# second_bridge: the network is on the interfaces eth2.
second_bridge() {
	local i
	ip -n labbr link add br2 up type bridge mcast_snooping 0 forward_delay 0
	for i in 1 2 3; do
		ip -n labbr link add s$i up master br2 type veth peer name eth2 netns n$i
		ip -n n$i -batch - <<-END
			address add 10.78.0.$i/24 dev eth2
			address add fd78::$i/64 dev eth2 nodad
			link set eth2 up
		END
	done
}

# strict_paths: each machine drops packets that arrive on another interface than its reply would take.
strict_paths() {
	local i
	for i in 1 2 3; do
		ns $i sysctl -qw net.ipv4.conf.all.rp_filter=1
		ns $i nft 'table inet paths { chain in { type filter hook input priority -1;
			iifname eth2 ip6 saddr fd77::/64 drop; iifname eth0 ip6 saddr fd78::/64 drop; }; }'
	done
}

# admits_only ADDRESS...: each machine has a loose path filter, and admits port 7000 only from these.
admits_only() {
	local i IFS=,
	for i in 1 2 3; do
		ns $i sysctl -qw net.ipv4.conf.all.rp_filter=2
		ns $i nft "table inet members { chain in { type filter hook input priority 0;
			udp dport 7000 ip saddr != { $* } counter drop; }; }"
	done
}

# tunnels PREFIX: the network is a mesh of WireGuard tunnels between the addresses PREFIX.I.
tunnels() {
	local i j peers
	for i in 1 2 3; do (umask 077; wg genkey >"$TMP/wg.$i"); done
	for i in 1 2 3; do
		peers=()
		for j in $(others 3 $i); do
			peers+=(peer "$(wg pubkey <"$TMP/wg.$j")" endpoint "$1.$j:51820" allowed-ips "10.78.0.$j")
		done
		ns $i ip link add wg0 up type wireguard || skip "this kernel has no WireGuard"
		ns $i wg set wg0 private-key "$TMP/wg.$i" listen-port 51820 "${peers[@]}"
		ip -n n$i address add 10.78.0.$i/24 dev wg0
	done
}

# uses_only INTERFACE: for three seconds, each machine gets its datagrams there, and nowhere else.
uses_only() {
	local i
	for i in 1 2 3; do
		ns $i nft "table inet ways { chain in { type filter hook input priority -2;
			iifname $1 udp dport 7000 counter; iifname != $1 udp dport 7000 counter; }; }"
	done
	sleep 3
	for i in 1 2 3; do
		[[ $(ns $i nft list table inet ways | grep -oP 'packets \K\d+' | xargs) == [1-9]*\ 0 ]] ||
			fail "machine $i does not use only $1: $(ns $i nft list table inet ways)"
	done
}
