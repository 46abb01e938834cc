# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# offload.sh - a packet filter that drops merged packets does not stop a group.
# machine: um

# drop_merged HOOK: drops merged (GSO or GRO) packets at this netfilter hook on both nodes.
drop_merged() {
	local i
	for i in 1 2; do
		ns $i nft -f - <<<"table inet f { chain c { type filter hook $1 priority 0; udp dport 7000 meta length > 1500 counter drop; }; }"
	done
}
dropped_merged() { ns 1 nft list ruleset; ns 2 nft list ruleset; }

# survives_filter BYTES: commands of this size must commit, and both nodes must stop sending merged
# packets. The follower proposes, so that each command crosses the filter in both directions.
survives_filter() {
	local before
	for _ in 1 2 3 4 5 6; do propose_bytes "$1"; done
	klog_gets 'merged packets do not reach node 1, so it gets single datagrams for 10 minutes'
	klog_gets 'merged packets do not reach node 2'
	before=$(dropped_merged)
	propose_bytes "$1"
	is "$(dropped_merged)" "$before" "the filters' counters"
}
propose_bytes() { head -c "$1" /dev/zero | ctl $((3 - leader)) propose -g g -q --stdin; }

t_offload_input() {
	cluster g 2
	drop_merged input
	survives_filter 3000
}
t "a filter on the receiver drops merged packets" t_offload_input 2

t_offload_output() {
	cluster g 2
	drop_merged output
	propose_bytes 200000
	survives_filter 3000
}
t "a filter on the sender drops merged packets" t_offload_output 2

t_offload_gro() {
	local i
	cluster g 2
	for i in 1 2; do
		ip netns exec labbr ethtool -K "v$i" tso off tx-udp-segmentation off gso off
		ns $i ethtool -K eth0 gro on
		echo 2000000 >"$RAFT_SYSFS/$i/class/net/eth0/gro_flush_timeout"
	done
	drop_merged input
	survives_filter 8000
}
t "the receiver's GRO does not merge the single datagrams again" t_offload_gro 2

t_offload_full_peer() {
	cluster g 2 -s 1M
	while head -c 20000 /dev/zero | ctl $((3 - leader)) propose -g g -q --stdin --timeout 5s; do :; done
	sleep 5
	! klog_has 'merged packets' || fail "a full log is taken for a filter"
}
t "a lack of progress alone does not end the offload" t_offload_full_peer 2
