# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# paths.sh - a blocked or lossy network path is reported even though the group still works.
# machine: um

missing_paths() { ctl 1 metrics | sed -n 's/^raft_peer_no_path.*peer="\(.*\)"} 1/\1/p' | xargs; }
paths_whole() { [ -z "$(output missing_paths)" ]; }

t_no_path() {
	local before beacons
	umask 077
	ctl 1 genkey >"$TMP/key"
	RAFT_ET=500ms raft_conf g 3 -s 1M "Keys=$TMP/key"
	raft_up g 1 2 3
	until_true ctl 1 transfer g 1
	ns 2 nft 'add table ip wall; add chain ip wall c { type filter hook input priority 0; }
		add rule ip wall c ip saddr 10.77.0.3 counter'
	before=$(ctl 2 show g msgs_bad)
	sleep 15
	is "$(output missing_paths)" "" "in a healthy group"
	is "$(ctl 2 show g msgs_bad)" "$before" "refused datagrams"
	beacons=$(ns 2 nft list table ip wall | grep -oP 'packets \K\d+')
	((beacons > 0 && beacons < 15)) || fail "$beacons beacons in 30 election timeouts"
	scrape 1
	ns 2 nft add rule ip wall c ip saddr 10.77.0.3 drop
	diagnosed 1 2 'NO PATH' 'receives nothing from node 3, .* UDP port 7000'
	diagnosed 2 2 'NO PATH' 'receives nothing from node 3'
	is "$(missing_paths)" 2 "with one direction blocked"
	alert_fires 1 RaftNoPath peer=2
	refused 1 'missing paths' ctl 1 member remove g 1
	refused 1 'would lose its quorum' ctl 3 member change g 1=learner
	ns 2 nft delete table ip wall
	until_true paths_whole || fail "the diagnosis outlasts the firewall"
	alert_ends 1 RaftNoPath
	ctl 1 member demote g 1
	until_true ctl 1 member promote g 1
	until_true ctl 1 transfer g 1
	# Give node 3 time to report to the new leader, which lists it only then.
	sleep 2
	raft_down g 3
	sleep 15
	is "$(output missing_paths)" "" "while node 3 is down"
	! status_has 2 'NO PATH' || fail "node 2 misses a node that is down"
}
t "a missing path between followers is reported, a stopped follower is not" t_no_path

write_on() { ns "$1" "$RAFT_TOOLS/raft-bench" propose -g g "${@:2}" >/dev/null; }

# resent_under_load I: prints the percentage that top shows for the path to node I, rounded down.
resent_under_load() {
	ctl "$leader" top g --interval 3s >"$TMP/page" &
	write_on "$leader" -t 2 -s 500 -n 1000
	wait $!
	sed -nE "s/^  to node $1: .* ([0-9]+)\.[0-9]% resent/\1/p" "$TMP/page"
}

t_lossy_path() {
	local i follower other
	for i in 1 2 3; do tc -n n$i qdisc add dev eth0 root netem delay 500us; done
	RAFT_ET=$STOCK_ET cluster g 3 -s 32M
	follower=$((leader % 3 + 1)) other=$(((leader + 1) % 3 + 1))
	# These writers keep overflowing the queue of the leader's uplink.
	tc -n "n$leader" qdisc replace dev eth0 root tbf rate 20mbit burst 8k limit 64k
	write_on "$leader" -t 64 -s 4096 -n 256
	scrape "$leader"
	write_on "$leader" -t 64 -s 4096 -n 768
	alert_quiet "$leader" RaftPathLossy

	tc -n "n$leader" qdisc replace dev eth0 root netem delay 500us
	raft_level g 1 2 3
	tc -n labbr qdisc add dev "v$follower" root netem loss 15%
	scrape "$leader"
	write_on "$leader" -t 2 -s 500 -n 1000
	alert_fires "$leader" RaftPathLossy "peer=$follower"
	alert_quiet "$leader" RaftPathLossy "peer=$other"
	# The clean traffic before the fault must not hide the loss.
	is "$(($(resent_under_load $follower) >= 8))" 1 "a loss of 8 % or more in $(<"$TMP/page")"
	tc -n labbr qdisc del dev "v$follower" root
	write_on "$leader" -t 64 -s 4096 -n 768
	is "$(resent_under_load $follower)" 0 "the loss after the repair"
	alert_ends "$leader" RaftPathLossy
}
t "a lossy path raises an alert, and a saturated one does not" t_lossy_path
