# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_serving.sh - raft-etcd disconnects its clients when it cannot serve, but not when it is slow.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

# on_own_disks LOG_SIZE [OPTION...]: starts three nodes and daemons, with node I's files in /mnt/tI.
on_own_disks() {
	local i
	for i in 1 2 3; do mount -t tmpfs -o size=24M,X-mount.mkdir tmpfs /mnt/t$i; done
	RAFT_LOG=/mnt/t%n/log cluster g 3 -s "$1"
	for i in 1 2 3; do TMPDIR=/mnt/t$i daemon $i "${@:2}"; done
	for i in 1 2 3; do daemon_says $i 'stores format 4'; done
	follower=$((leader % 3 + 1))
}
fill_disk() { ! cat /dev/zero >"/mnt/t$1/filler" 2>/dev/null || fail "the disk does not fill"; }
# puts I COUNT [OPTION...]: sends COUNT puts of 40 KB to node I, and stops at the first failure.
puts() { page "$1" "v3/kv/put?[1-$2]" -f --fail-early -o "$TMP/page" "${@:3}" -d "{\"key\":\"load\",\"value\":\"$(printf %040000d 0)\"}"; }

t_etcd_full_leader() {
	on_own_disks 1M
	fill_disk "$leader"
	watch_as watch "$leader"
	puts $follower 80 || fail "the other nodes do not take over"
	sleep 7
	grep 'code":14' "$TMP/watch" || fail "the full node keeps its watch: $(cat "$TMP/said$leader")"
}
t "raft-etcd: a leader with a full disk hands over, and lets its clients go" t_etcd_full_leader

t_etcd_clients_leave() {
	local path words status all
	on_own_disks 1M --listen 0.0.0.0:2379
	call "$leader" lease/grant '{"ID":7,"TTL":600}' -f
	fill_disk $follower
	puts "$leader" 50
	daemon_says $follower 'ending all watches'
	sleep 2
	for path in kv/range kv/txn lease/keepalive lock/lock watch; do
		status=0
		call $follower $path '{}' || status=$?
		is $status 52 "curl's status for $path, which must get no response"
	done
	page $follower health | grep 'cannot apply'
	page $follower metrics | grep -x 'etcd_server_has_leader 0'
	call $follower maintenance/status '{}' -f
	call $follower cluster/member/list '{"linearizable":true}' -f
	# Delay the connection to the leader, so that etcdctl tries the stuck node first.
	modprobe sch_netem 2>/dev/null || :
	tc -n "n$follower" qdisc add dev eth0 root netem delay 5ms
	all=127.0.0.1:2379,10.77.0.$leader:2379
	for words in 'put a b' 'get a' 'lease keep-alive --once 7' 'lock name true'; do
		# shellcheck disable=SC2086
		etcdctl_on $follower --endpoints "$all" $words || fail "etcdctl $words stays on the stuck node"
	done
	# Let the connections finish closing, or they would keep their network namespace alive.
	sleep 1
}
t "raft-etcd: a stuck node hangs up on JSON calls, and etcdctl leaves it" t_etcd_clients_leave

# watches_on I: starts a plain watch and a watch that requires a leader.
watches_on() {
	watch_as watch "$1"
	watch_as leader-watch "$1" -H "$NEEDS_LEADER"
}

# try NAME COMMAND...: prints NAME if COMMAND succeeds, and NAME:waits if curl times out.
try() {
	local status=0
	"${@:2}" >/dev/null 2>&1 || status=$?
	case $status in 0) echo "$1" ;; 28) echo "$1:waits" ;; esac
}
grpc_serves() {
	[ "$(printf '\0\0\0\0\0' | page "$1" grpc.health.v1.Health/Check --http2-prior-knowledge \
		-H 'content-type: application/grpc' --data-binary @- | od -An -j6 -tu1)" -eq 1 ]
}
has_leader() { page "$1" metrics | grep -x 'etcd_server_has_leader 1'; }

# working I: tries raft-etcd's client interfaces on node I, and prints the names of those that work.
working() {
	local name quick=(-f -m 0.5)
	try livez page "$1" livez "${quick[@]}"
	try serializable page "$1" 'health?serializable=true' "${quick[@]}"
	try status call "$1" maintenance/status '{}' "${quick[@]}"
	try health page "$1" health "${quick[@]}"
	try readyz page "$1" readyz "${quick[@]}"
	try grpc grpc_serves "$1"
	try etcdctl etcdctl_on "$1" endpoint health --command-timeout 0.3s
	try alarms call "$1" maintenance/alarm '{}' "${quick[@]}"
	try metric has_leader "$1"
	try leader-read call "$1" kv/range '{"key":"key1"}' -H "$NEEDS_LEADER" "${quick[@]}"
	try read call "$1" kv/range '{"key":"key1"}' "${quick[@]}"
	try stale-read call "$1" kv/range '{"key":"key1","serializable":true}' "${quick[@]}"
	for name in watch leader-watch; do
		if ! grep -q ended "$TMP/$name"; then echo $name; else grep -q 'code":14' "$TMP/$name" || echo "$name:fatal"; fi
	done
}

# only CAUSE INTERFACE...: checks that only the listed interfaces work on the follower, apart from
# livez, serializable and status, which always work. CAUSE labels the failure message.
only() { is "$(working $follower | xargs)" "$(xargs <<<"livez serializable status ${*:2}")" "$1"; }
# serves_again CAUSE: all interfaces of the follower must recover without a restart.
serves_again() {
	until_true page $follower health -f -o /dev/null || fail "no recovery after $1: $(cat "$TMP/said$follower")"
	sleep 1
	watches_on $follower
	only "after $1" health readyz grpc etcdctl alarms metric leader-read read stale-read watch leader-watch
}
refuses_puts() { is "$(output try put call $follower kv/put '{"key":"key1"}' -f -m 0.5)" "" "a put with $1"; }

t_etcd_serving() {
	local i
	on_own_disks 1M
	watches_on $follower

	# Test the full log first. Later the logs differ in free space, and would not fill together.
	for i in 1 2 3; do fill_disk $i; done
	! puts $follower 40 || fail "the log does not fill"
	sleep 10
	only "a full log" read stale-read
	is "$(output try put puts $follower 1 -m 0.5)" "" "a put with a full log"
	is "$(try watch call $follower 'watch?[1-2]' '{}' --fail-early -m 0.5)" watch:waits "a watch that is repeated at once"
	call $follower watch '{}' | grep 'not being committed'
	rm /mnt/t?/filler
	serves_again "a full log"
	leader=$(raft_wait_leader g 1 2 3)
	follower=$((leader % 3 + 1))
	watches_on $follower

	fill_disk $follower
	puts "$leader" 100
	sleep 10
	only "a full disk"
	refuses_puts "a full disk"
	call $follower maintenance/status '{}' | grep 'cannot apply the log'
	call $follower cluster/member/list '{}' -f
	ctl "$leader" status g >"$TMP/page" || :
	! grep 'needs LogSize' "$TMP/page" || fail "a larger log does not free a disk"
	rm /mnt/t$follower/filler
	serves_again "a full disk"

	echo 'stall 0' >"$(hooks $follower)"
	puts "$leader" 10
	until_true grep -q ended "$TMP/watch" || fail "a hung disk ends no watch"
	only "a hung disk"
	refuses_puts "a hung disk"
	echo disk-ok >"$(hooks $follower)"
	serves_again "a hung disk"

	pull $follower
	sleep 10
	only "no leader" alarms read:waits stale-read watch
	kill_daemon $follower
	daemon $follower
	daemon_says $follower 'refusing requests'
	watches_on $follower
	only "catching up"
	is "$(call $follower kv/put '{"key":"key1"}' -o /dev/null -w '%{http_code}')" 503 "a put during startup"
	mend $follower
	serves_again "catching up"

	ctl $follower member remove g $follower
	sleep 1.5
	only "a removal"
}
t "raft-etcd: each cause that keeps a node from serving, on each interface" t_etcd_serving

# hears VALUE WATCH...: puts VALUE. Each WATCH must receive it, and must not have ended.
hears() {
	local name
	call "$leader" kv/put "{\"key\":\"key1\",\"value\":\"$1\"}" -f
	for name in "${@:2}"; do until_true grep -q -e "$1" -e ended "$TMP/$name"; done
	for name in "${@:2}"; do ! grep ended "$TMP/$name" || fail "the $name has ended: $(cat "$TMP/said$follower")"; done
}
lags_for() {
	sleep "$1"
	[ "$(raft_get g $follower applied)" -lt "$(raft_get g "$leader" commit)" ] || fail "the follower has kept up"
}

t_etcd_slow() {
	RAFT_ET=$STOCK_ET on_own_disks 4M
	watches_on $follower
	modprobe sch_tbf 2>/dev/null || :
	# Keep the queue this long. With a shorter one, packet loss can block the follower for over
	# three seconds, which raft-etcd treats as a stall.
	tc -n labbr qdisc add dev "v$follower" root tbf rate 300kbit burst 4k limit 64k
	puts "$leader" 30
	lags_for 20
	hears load watch leader-watch

	pull $follower
	puts "$leader" 60
	mend $follower
	until_true at_least $follower coming_bytes 1 || fail "the follower needs no snapshot"
	lags_for 40
	hears snap watch
}
t "raft-etcd: a heavy load and a long snapshot end no watch" t_etcd_slow

# The follower's disk has room for only the start of the leader's snapshot, so each transfer fails
# and is discarded. The leader must pause between attempts.
t_etcd_nearly_full_disk() {
	local before sent
	on_own_disks 1M
	fill_disk $follower
	truncate -s -400K /mnt/t$follower/filler
	pull $follower
	puts "$leader" 60
	before=$(raft_get g "$leader" peers/$follower/sent_bytes)
	mend $follower
	for _ in {1..100}; do
		read -r -t 0.05 -u "$RAFT_SILENT_PIPE" _ || :
		raft_read g "$leader" peers/$follower/sent_bytes
		sent=$(((field - before) >> 20))
		[ $sent -lt 20 ] || fail "the leader has sent $sent MiB of a snapshot that does not fit"
	done
	klog_has 'a snapshot from the leader cannot be stored'
	rm /mnt/t$follower/filler
	raft_level g 1 2 3
}
t "raft-etcd: a snapshot that does not fit is retried after a pause" t_etcd_nearly_full_disk

# A follower that lags because its disk is full must refuse a backup. Its daemon is restarted with
# its temporary files on another disk, so that the backup does not simply fail for lack of space.
t_etcd_stale_backup() {
	on_own_disks 1M
	kill_daemon $follower
	daemon $follower
	until_true page $follower health -f
	fill_disk $follower
	puts "$leader" 40
	! etcdctl_on $follower snapshot save "$TMP/backup" 2>"$TMP/page" ||
		fail "it has saved a $("$RAFT_TOOLS/raftdump" --check "$TMP/backup"), but the group is at $(raft_get g "$leader" commit)"
	grep 'not up to date' "$TMP/page"
	[ ! -e "$TMP/backup" ] || fail "the failed backup has left a file"
	rm /mnt/t$follower/filler
	until_true page $follower health -f
	etcdctl_on $follower snapshot save "$TMP/backup"
}
t "raft-etcd: a node that lags behind its leader refuses a backup" t_etcd_stale_backup

t_etcd_rolling_restart() {
	local i all
	on_own_disks 1M --listen 0.0.0.0:2379
	all=$(echo 10.77.0.{1,2,3}:2379 | tr ' ' ,)
	modprobe sch_netem 2>/dev/null || :
	for i in 1 2 3; do
		kill_daemon $i
		ns $i nft 'add table inet t; add chain inet t in { type filter hook input priority 0; }
			add rule inet t in udp dport 7000 drop'
		daemon $i --listen 0.0.0.0:2379
		daemon_says $i 'serves at'
		# Delay the other connections, so that etcdctl tries the starting daemon first.
		tc -n n$i qdisc add dev eth0 root netem delay 5ms
		etcdctl_on $i --endpoints "$all" put key$i value &>"$TMP/put" || fail "the put fails: $(<"$TMP/put")"
		grep -q 'no connection available' "$TMP/put" || fail "the starting daemon was not tried"
		is "$(call $i kv/put '{"key":"key1"}' -o /dev/null -w '%{http_code}')" 503 "the status for JSON"
		ns $i nft delete table inet t
		daemon_says $i 'this node has caught up$'
		sleep 3
		tc -n n$i qdisc del dev eth0 root
	done
}
t "raft-etcd: in a rolling restart, a daemon that cannot catch up sends writers on" t_etcd_rolling_restart

# entries_of_put KIB: prints how many log entries a put of that size takes.
entries_of_put() {
	local before
	before=$(raft_get g "$leader" last)
	printf '{"key":"load","value":"%0*d"}' $(($1 * 4096 / 12 * 4)) 0 >"$TMP/put"
	page "$leader" v3/kv/put -f -o "$TMP/page" -d "@$TMP/put"
	echo $(($(raft_get g "$leader" last) - before))
}

t_etcd_unsplit() {
	on_own_disks 17M
	is "$(entries_of_put 512)" 1 "the entries for 512 KiB"
	is "$(entries_of_put 600)" 5 "the entries for 600 KiB"
}
t "raft-etcd: a large log takes a value of 512 KiB in one entry" t_etcd_unsplit

t_etcd_split() {
	on_own_disks 8M
	is "$(entries_of_put 256)" 1 "the entries for 256 KiB"
	is "$(entries_of_put 300)" 3 "the entries for 300 KiB"
}
t "raft-etcd: a small log takes a value of 300 KiB in parts" t_etcd_split
