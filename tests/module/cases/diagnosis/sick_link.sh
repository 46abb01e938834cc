# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# sick_link.sh - loss and flapping are reported, but not a WAN, a saturated link or a reboot.
# machine: um

# shellcheck disable=SC2034 # lib.sh and cluster.sh read these
TEST_LIMIT=1000 RAFT_ET=1s

linked() {
	cluster g 3 "$@"
	follower=$((leader % 3 + 1)) other=$(((leader + 1) % 3 + 1))
	passes "$leader" --strict
	scrape "$leader"
}

no_link_is_blamed() {
	is "$(ctl "$leader" metrics | sed -nE 's/^raft_peer_(lossy|flapping)\{.*\} //p' | xargs)" "0 0 0 0" "the verdicts $1"
}

t_link_flaps() {
	linked
	for _ in 1 2 3; do
		no_link_is_blamed "before the third outage"
		pull $follower
		sleep 3
		mend $follower
		sleep 3
	done
	top_says "$leader" $follower 'FLAPPING'
	alert_fires "$leader" RaftMemberFlapping peer=$follower
	sleep 180
	passes "$leader" --strict
	alert_ends "$leader" RaftMemberFlapping
}
t "a member that keeps falling silent is reported, until it has settled" t_link_flaps

t_link_loses() {
	local path
	linked
	for path in "n$follower eth0" "labbr v$follower"; do
		tc -n "${path% *}" qdisc add dev "${path#* }" root netem loss 30%
		sleep 120
		top_says "$leader" $follower 'LOSSY'
		# Now and then, five beacons in a row from the lossy follower are lost. LOSSY would override NO PATH.
		top_has "$leader" $other '(ok|NO PATH)' || fail "node $other is blamed: $(<"$TMP/page")"
		unhealthy "$leader" $follower 'LOSSY' --strict --timeout 1s
		alert_fires "$leader" RaftHeartbeatsLost peer=$follower
		tc -n "${path% *}" qdisc del dev "${path#* }" root
		sleep 100
		passes "$leader" --strict
		alert_ends "$leader" RaftHeartbeatsLost
	done
	tc -n labbr qdisc add dev "v$leader" root netem loss 30%
	sleep 120
	top_says "$leader" $follower 'LOSSY'
	top_says "$leader" $other 'LOSSY'
}
t "loss in either direction is reported in an idle group" t_link_loses

t_link_healthy() {
	local i
	linked RetainBytes=2M
	for i in 1 2 3; do
		raft_down g $follower
		sleep 10
		raft_up g $follower
		passes "$leader" --strict
	done
	no_link_is_blamed "after restarts"
	# The round trip is longer than the heartbeat interval, and packets overtake each other.
	for i in 1 2 3; do tc -n n$i qdisc add dev eth0 root netem delay 70ms 20ms loss 0.5%; done
	ns $follower "$RAFT_TOOLS/raft-bench" propose -g g -t 4 -T 90
	no_link_is_blamed "on a WAN"
	for i in 1 2 3; do passes $i --strict; done
	for i in 1 2 3; do tc -n n$i qdisc del dev eth0 root; done
	tc -n "n$leader" qdisc add dev eth0 root tbf rate 4mbit burst 8k limit 32k
	ns "$leader" "$RAFT_TOOLS/raft-bench" propose -g g -t 16 -s 4096 -T 70 &
	sleep 60
	no_link_is_blamed "on a saturated uplink"
	passes "$leader"
	# The followers compete for the uplink. One of them can fall behind, and then fails its read.
	ctl $follower health g || passes $other
	wait $!
	for i in 1 2 3; do passes $i --strict --timeout 60s; done
}
t "restarts, a WAN and a saturated uplink are not reported" t_link_healthy
