# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# transfer.sh - a slow snapshot transfer while the leader takes newer snapshots.
# machine: um

of_laggard() { lab_in "$leader" cat "/sys/class/raft/g/peers/$laggard/$1"; }
laggard_has() { [ "$(of_laggard "$1")" -ge "$2" ]; }
log_suffices() { [ "$(of_laggard log_size_needed)" = 0 ]; }
snapshot_again() {
	lines more 3 | propose g "$leader" -q
	snap "$leader" --file "$TMP/state" --index "$(raft_get g "$leader" applied)"
}

# slow_transfer: starts sending the snapshot at index $sending to node $laggard, over a link so slow
# that the transfer would take minutes.
slow_transfer() {
	RAFT_ET=3s cluster g 3 -s 32M
	laggard=$((leader % 3 + 1))
	raft_level g 1 2 3
	raft_down g "$laggard"
	head -c 4000000 /dev/zero >"$TMP/state"
	sending=$(snapshot_again)
	modprobe sch_tbf 2>/dev/null || :
	tc -n labbr qdisc add dev "v$laggard" root tbf rate 300kbit burst 4k limit 64k
	raft_up g "$laggard"
	until_true laggard_has snapshot_acked 50000 || fail "the transfer does not begin"
}

finish_transfer() {
	tc -n labbr qdisc del dev "v$laggard" root
	raft_level g 1 2 3
}

# leader_shows REGEX RAFTCTL_ARGS...: raftctl's output on the leader must match REGEX.
leader_shows() {
	ctl "$leader" "${@:2}" >"$TMP/shown"
	grep -qE "$1" "$TMP/shown" || fail "$2 lacks '$1': $(cat "$TMP/shown")"
}

t_transfer_finished() {
	local newer name path=': rtt [0-9.]+ ?[mu]?s, window [0-9].*% resent, snapshot [0-9]+% of 3\.8'
	slow_transfer
	leader_shows "node $laggard$path" status g
	leader_shows "node $laggard$path" top g
	for name in rtt_seconds {window,snapshot_acked,snapshot_size}_bytes sent_bytes_total; do
		leader_shows "^raft_peer_$name.*peer=\"$laggard\"\} [0.]*[1-9]" metrics
	done
	newer=$(snapshot_again)
	is "$(raft_get g "$leader" first)" $((sending + 1)) "first index during the transfer"
	refused 1 'being sent' snapshot_again
	finish_transfer
	is "$(raft_get g "$laggard" snapshot)" "$sending" "the follower's snapshot"
	until_true at_least "$leader" first $((newer + 1)) || fail "the log is never compacted"
	snapshot_again
}
t "a snapshot transfer is shown, and finished although a newer snapshot is taken" t_transfer_finished

t_transfer_overrun() {
	local newer needed
	slow_transfer
	large "$leader" propose g early 14 "$LARGE"
	newer=$(snapshot_again)
	log_suffices || fail "a warning while the log has room"
	large "$leader" propose g late 11 "$LARGE"
	until_true laggard_has log_size_needed $((64 << 20)) ||
		fail "no larger log is asked for: $(ctl "$leader" status g)"
	needed=$(($(of_laggard log_size_needed) >> 20))M
	status_says "$leader" 'WARNING  log too small for node'
	leader_shows "node $laggard.*LogSize = $needed.*raftctl resize" status g
	leader_shows "node $laggard.*LogSize = $needed" top g
	klog_gets 'from a snapshot, so the transfer restarts'
	is "$(raft_get g "$leader" first)" $((newer + 1)) "first index after the overrun"
	finish_transfer
	is "$(raft_get g "$laggard" snapshot)" "$newer" "the follower's snapshot"
	until_true log_suffices || fail "the warning stays after the follower has caught up"
}
t "a log that is too small for a transfer is compacted, and a larger size is named" t_transfer_overrun
