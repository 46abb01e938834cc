# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # latency_guest.sh sets the variables
# latency_uneven.sh - the loads of latency_guest.sh whose clients do not move in lock step, and the
# links with jitter. The loads run on the node $client.

# A longer row would take too long to simulate, or fill the log.
ROW_COMMANDS=12800 ROW_BYTES=$((24 << 20))

# Gives every second follower the round trip $far_trip. $jitter is the standard deviation of a
# packet's delay, in percent. Packets stay in order, because the link has a rate. $port, if set, is
# the rate of each follower's link, in both directions.
uneven_links() {
	local i delay rate spread=()
	for i in "${NODES[@]}"; do
		delay=$((round_trip / 2))
		((i == leader || (i + nodes - leader) % nodes % 2)) || delay=$((${far_trip:-$round_trip} - delay))
		[ "$jitter" = 0 ] || spread=("$((delay * jitter / 100))us" distribution normal)
		rate=${port:-$link}
		((i != leader)) || rate=$link
		uplink "$i" $delay "${spread[@]}" rate "$rate" || return
		[ "$rate" = "$link" ] || tc -n labbr qdisc replace dev "v$i" root netem limit 100000 rate "$rate" || return
	done
}

# pausers CLIENTS SHORTEST_US LONGEST_US SIZE [OPTION]: each writer pauses before its next command.
# The writers share batches, so a p99 needs hundreds of rounds, or it is just the slowest batch.
pausers() {
	local count=$(($1 * rounds))
	((count <= ROW_COMMANDS)) || count=$ROW_COMMANDS
	((count * $4 <= ROW_BYTES)) || count=$((ROW_BYTES / $4))
	((count >= samples)) || count=$samples
	client_on "$client" propose -t "$1" --think="$2us-$3us" -s "$4" --warm-up $(($1 * 6)) -n $count "${@:5}"
}

# thinkers CLIENTS SIZE [OPTION]
thinkers() { pausers "$1" 20 200 "${@:2}"; }

# poisson RATE SIZE [OPTION]
poisson() { client_on "$client" propose -t 96 -r "$1" -s "$2" --random --warm-up 40 -n "$samples" "${@:3}"; }

# bursts PERIOD_MS CLIENTS SIZE [OPTION]: the peers' TCP keeps its window, and their idle time is
# expensive to simulate, so they get a short period. It is no multiple of their heartbeat interval.
bursts() {
	local period=$1 load each i LOAD_LIMIT=$((LOAD_LIMIT + $1 * bursts / 1000))
	[[ $system == @(ko|api) ]] || period=123
	load=(client_on "$client" propose --burst "${period}ms" -t "$2" -s "$3" "${@:4}")
	[ "$system" = libraft ] || { "${load[@]}" --warm-up $(($2 * 3)) -n $(($2 * bursts)); return; }
	# libraft's bursts are reported one by one, so that the report can leave out its stalls.
	"${load[@]}" -n $(($2 * 3)) >/dev/null || return
	each=$(for ((i = 1; i <= bursts; i++)); do "${load[@]}" -n "$2" --seed $i || exit; done) || return
	echo "{\"parts\":[${each//$'\n'/,}]}"
}

# beside PERIOD_MS RATE SIZE NODE LARGE_SIZE LARGE_NODE [OPTION]: reports random arrivals on one node,
# while another proposes a large command in each period. The nodes count from the leader, which is 0.
beside() {
	local large result warm_up=3 small_node=$(((leader + $4 - 1) % nodes + 1)) large_node=$(((leader + $6 - 1) % nodes + 1))
	client_on $large_node propose --burst "$1ms" -s "$5" -g large -n $((warm_up + samples * 1200 / $2 / $1 + 1)) >/dev/null &
	large=$!
	sleep "$((warm_up * $1))e-3"
	result=$(client=$small_node poisson "$2" "$3" "${@:7}") && wait $large && echo "$result"
}

# Each node has a client like an API server. The report merges their results.
kubernetes() {
	local i jobs=()
	for i in "${NODES[@]}"; do
		client_on "$i" mix -t 16 -r 60 --random --warm-up 20 -n 200 --seed $((1 + (i + nodes - leader) % nodes)) >"/run/mix.$i" &
		jobs+=($!)
	done
	for i in "${jobs[@]}"; do wait "$i" || return; done
	echo "{\"parts\":[$(cat /run/mix.? | paste -sd,)]}"
}

# drawn ROLE FUNCTION ARGUMENT...: libraft serves only its leader, so raft.ko's clients stay there too.
drawn() {
	[[ $1 != follower || $system == @(ko|libraft) ]] || client=$follower
	"${@:2}"
}
