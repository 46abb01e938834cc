# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154,SC2034 # $leader is set by cluster, $program is for counter_at
# smoke.sh - one short case for each way to use the module. make check runs these on unknown machines,
# so they need few packages, and pass even if a busy host causes an election at any moment.
# machine: um

t_smoke_election() {
	local i rest
	cluster g 3 -s 1M
	for i in 1 2 3; do lines "n$i" 10 | propose g $i -q; done
	read -ra rest <<<"$(others 3 "$leader")"
	pull "$leader"
	ctl "${rest[0]}" propose -q --timeout 2m later-1
	isnt "$(raft_wait_leader g "${rest[@]}")" "$leader" "the new leader"
	mend "$leader"
	same_logs g 1 2 3
	for i in 1 2 3; do once 10 "n$i"; done
	once 1 later
}
t "three nodes elect a leader, replicate, and replace the leader when it is cut off" t_smoke_election

t_smoke_ioctl() {
	cluster g 1 -s 1M
	ns 1 "$RAFT_TOOLS/example-propose" 'set x = 1' >"$TMP/out"
	is "$(<"$TMP/out")" "committed at index $(lab_in 1 cat /sys/class/raft/g/applied)" "the ioctl's result"
	is "$(raft_log g 1)" 'set x = 1' "the log"
}
t "an ioctl commits a command, and sysfs shows its index" t_smoke_ioctl 1

started_elsewhere() { [[ -s $TMP/starts && $(tail -n 1 "$TMP/starts") != "$1" ]]; }

t_smoke_failover() {
	local i first
	cluster g 3 -s 1M
	for i in 1 2 3; do ctl $i lead g --stop 1s -- sh -c "echo $i >>$TMP/starts; exec sleep infinity" & done
	until_true test -s "$TMP/starts" || fail "the service does not start"
	first=$(tail -n 1 "$TMP/starts")
	pull "$first"
	until_true started_elsewhere "$first" || fail "the service does not move"
}
t "raftctl lead moves a service away from a node that is cut off" t_smoke_failover

t_smoke_library() {
	local i program=("$RAFT_TOOLS/example-total")
	cluster demo 3 -s 1M
	for i in 1 2 3; do counter_at $i; done
	is "$(total 1 5) $(total 2 -7) $(total 3 10)" "5 -2 8" "the totals"
}
t "libraftko replicates a counter" t_smoke_library

etcd_call() { ns "$1" busybox wget -qO "$TMP/out" --post-data "$3" "http://127.0.0.1:2379/v3/kv/$2"; }

t_smoke_etcd() {
	local i
	cluster demo 3 -s 4M
	for i in 1 2 3; do ns $i "$RAFT_TOOLS/raft-etcd" & done
	until_true etcd_call 1 put '{"key":"a2V5","value":"dmFsdWU="}'
	until_true etcd_call 2 range '{"key":"a2V5"}'
	grep '"value":"dmFsdWU="' "$TMP/out" || fail "node 2 answers: $(<"$TMP/out")"
}
t "raft-etcd serves a key that was put on another node" t_smoke_etcd
