# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_leases.sh - raft-etcd's leases on a follower with a narrow link, and on a slow disk.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

# narrow_follower RATE: starts three daemons, and limits the traffic to $follower to RATE.
narrow_follower() {
	RAFT_ET=$STOCK_ET cluster g 3 -s 32M
	daemons 1 2 3
	leader=$(raft_wait_leader g 1 2 3)
	follower=$((leader % 3 + 1))
	modprobe sch_netem 2>/dev/null || :
	tc -n labbr qdisc add dev "v$follower" root netem rate "$1" delay 1ms limit 200
}
# ballast KB: writes a put request of this size to $TMP/ballast.
ballast() { printf "{\"key\":\"load\",\"value\":\"%0$(($1 * 333 * 4))d\"}" 0 >"$TMP/ballast"; }
is_alive() { call "$leader" lease/leases '{}' | grep -q "\"ID\":\"$1\""; }
ttl_of() { grep -oP '\bTTL(":"|\()\K\d+' <<<"$1"; }

# trusts ID COMMAND...: COMMAND must return a TTL for lease ID, and the lease must last that long.
trusts() {
	local answer ttl
	answer=$("${@:2}")
	ttl=$(ttl_of "$answer") || fail "lease $1 is not confirmed: $answer"
	sleep "$ttl"
	is_alive "$1" || fail "lease $1 has ended before the confirmed $ttl seconds"
}

t_etcd_true_ttl() {
	local size id=10 holders
	narrow_follower 400kbit
	is "$(ttl_of "$(call $follower lease/grant '{"TTL":2}')")" 2 "the TTL without lag"
	# A 42 KB put delays the follower by 0.9 s, and a 150 KB put by 3 s. raft-etcd expires
	# leases once a second, so the sleep starts each round at a different point in that second.
	for size in 42 42 42 42 150; do
		sleep 0.35
		ballast $size
		call "$leader" lease/grant "{\"ID\":$((id + 1)),\"TTL\":6}" -f
		call "$leader" lease/grant "{\"ID\":$((id + 2)),\"TTL\":6}" -f
		call "$leader" kv/put "@$TMP/ballast" -f
		trusts $((id + 1)) call $follower lease/keepalive "{\"ID\":$((id + 1))}" &
		holders=($!)
		trusts $((id + 2)) etcdctl_on $follower lease keep-alive --once "$(printf %x $((id + 2)))" &
		holders+=($!)
		trusts $((id + 3)) call $follower lease/grant "{\"ID\":$((id + 3)),\"TTL\":6}"
		all_succeed "${holders[@]}"
		id=$((id + 3))
	done
	call "$leader" kv/put "@$TMP/ballast" -f
	call "$leader" lease/grant '{"ID":8,"TTL":6}' -f
	call "$leader" lease/grant '{"ID":9,"TTL":2}' -f
	trusts 8 call $follower lease/timetolive '{"ID":8}' &
	call $follower lease/keepalive '{"ID":9}' | grep 'request timed out' || fail "a renewal outlasts its TTL"
	all_succeed $!
	sleep 3
	! is_alive 8 || fail "a lease does not expire"
}
t "raft-etcd: a lease lasts as long as a slow follower has confirmed" t_etcd_true_ttl

# keeps_lease TIMES PAUSE: renews lease 7 at the follower, without waiting for the answers.
keeps_lease() {
	local i
	for ((i = 1; i <= $1; i++)); do
		call $follower lease/keepalive '{"ID":7}' >>"$TMP/renewals" &
		sleep "$2"
		is_alive 7 || fail "the lease has ended after $i renewals: $(cat "$TMP/renewals")"
	done
}

t_etcd_renewal_overtakes() {
	narrow_follower 4mbit
	tc -n "n$follower" qdisc add dev eth0 root netem rate 4mbit delay 1ms limit 200
	ballast 200
	call $follower lease/grant '{"ID":7,"TTL":5}' -f
	call $follower 'kv/put?[1-60]' "@$TMP/ballast" -Z --parallel-immediate --parallel-max 24 >"$TMP/puts" 2>/dev/null &
	keeps_lease 20 1
	! grep error "$TMP/renewals" || fail "a renewal has failed"
	[ "$(grep -o revision "$TMP/puts" | wc -l)" -ge 5 ] || fail "the puts starve: $(cat "$TMP/puts")"
	call $follower kv/put "@$TMP/ballast" -f
}
t "raft-etcd: renewals overtake the puts of their node" t_etcd_renewal_overtakes

t_etcd_renewal_lags() {
	narrow_follower 500kbit
	ballast 100
	call $follower lease/grant '{"ID":7,"TTL":10}' -f
	while sleep 1; do call "$leader" kv/put "@$TMP/ballast" >/dev/null; done &
	keeps_lease 20 3
	grep -q 'request timed out' "$TMP/renewals" || fail "the follower has kept up"
	! grep 'no leader' "$TMP/renewals" || fail "a timeout is blamed on the leader"
}
t "raft-etcd: renewals take effect though their node lags far behind" t_etcd_renewal_lags

t_etcd_window_reopens() {
	narrow_follower 200kbit
	ballast 250
	call "$leader" lease/grant '{"ID":7,"TTL":2}' -f
	while sleep 1; do call "$leader" lease/keepalive '{"ID":7}' >/dev/null; done &
	call $follower kv/put "@$TMP/ballast" | grep 'timed out'
	tc -n labbr qdisc del dev "v$follower" root
	until_true call $follower kv/range '{"key":"key1"}' -f
	call $follower kv/put '{"key":"key1"}' -f -m 1
}
t "raft-etcd: a put that has timed out holds up no later put" t_etcd_window_reopens

# burst WHEN: sends 200 parallel puts, which must all succeed. $took is the simulated time in ms.
burst() {
	local began=${EPOCHREALTIME/./}
	call 1 'kv/put?[1-200]' "@$TMP/ballast" -Z --parallel-immediate --parallel-max 200 >"$TMP/puts" 2>/dev/null
	took=$(((${EPOCHREALTIME/./} - began) / 1000))
	is "$(grep -o revision "$TMP/puts" | wc -l)" 200 "successful puts $1"
}

t_etcd_lease_slow_disk() {
	local follower=1 took held
	part slow 0 64
	mkfs.ext4 -q -E lazy_itable_init=0 /dev/mapper/slow
	mkdir -p /mnt/tslow
	mount /dev/mapper/slow /mnt/tslow
	RAFT_ET=$STOCK_ET RAFT_LOG=/mnt/tslow/log cluster g 1 -s 40M
	daemons 1
	ballast 20
	call 1 lease/grant '{"ID":7,"TTL":5}' -f
	# A commit needs a write and a flush, so it takes half a second.
	modprobe dm_delay 2>/dev/null || :
	dmsetup load slow --table "0 131072 delay $(the_disk) 0 250"
	dmsetup resume --nolockfs slow
	keeps_lease 8 2 &
	burst "on a disk that has just become slow"
	sleep 3
	burst "beside a lease"
	all_succeed $!
	! grep error "$TMP/renewals" || fail "a renewal has failed"
	held=$took
	call 1 lease/revoke '{"ID":7}' -f
	sleep 3
	burst "without a lease"
	[ "$held" -le $((took * 3 / 2)) ] || fail "a lease slows the puts from $took to $held ms"
}
t "raft-etcd: a short lease does not throttle puts on a slow disk" t_etcd_lease_slow_disk 1
