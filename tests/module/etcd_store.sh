# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_store.sh - a store with one value, for the cases in which that value goes wrong. Source it.

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"
# shellcheck source=tests/module/drift.sh
. "$TOP/tests/module/drift.sh"

# shellcheck disable=SC2034
RIGHT=replicas=0004 WRONG=replicas=0000
# Fewer heartbeats make the minutes between two checks cheaper to simulate.
# shellcheck disable=SC2034 # read by raft_conf
RAFT_ET=3s

value() { call "$1" kv/range '{"key":"key1","serializable":true}' -m 5 | grep -oP '"value":"\K[^"]*' | base64 -d || :; }
value_is() { [ "$(value "$1")" = "$2" ]; }
has_ended() { [ ! -e "/proc/$(<"$TMP/pid$1")" ]; }
has_said() { grep -q "$2" "$TMP/said$1"; }
stops() { raft_get g "$1" outvoted_stops; }
put_right() { call "$1" kv/put "{\"key\":\"key1\",\"value\":\"$(printf $RIGHT | base64)\"}" | grep -q revision; }
takes_writes() { call "$1" kv/put '{"key":"more"}' -m 5 | grep -q revision; }

# store_up: three daemons have compared a store with one key. Sets $odd and $sound to the followers.
store_up() {
	cluster g 3 -s 2M
	# shellcheck disable=SC2034
	read -r odd sound <<<"$(others 3 "$leader")"
	daemons 1 2 3
	put_right 1
	agree state 1 2 3
}

# fill N: N times, proposes 600 kB that raft-etcd ignores, and gives the daemons time for a snapshot.
fill() {
	local n
	for ((n = 0; n < $1; n++)); do
		seq -f %030000g 20 | ctl "$leader" propose -g g -q --timeout 20s -
		nap 1
	done
}
