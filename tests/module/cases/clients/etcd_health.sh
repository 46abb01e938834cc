# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_health.sh - a raft-etcd that cannot serve says so, and lets its clients go.
# machine: um

# page I PATH [OPTION...], call I PATH JSON [OPTION...]. Any word of four letters is base64.
page() { ns "$1" curl -s -m 600 "http://127.0.0.1:2379/$2" "${@:3}"; }
call() { page "$1" "v3/$2" -d "${@:3}"; }
# checks I: the statuses of two readiness checks and two liveness checks.
checks() {
	ns "$1" curl -s -o "$TMP/page" -w '%{http_code} ' \
		'http://127.0.0.1:2379/{health,readyz,livez,health?serializable=true}'
}
daemon() { { ns "$1" "$RAFT_TOOLS/raft-etcd" || echo "exit $?"; } >"$TMP/said$1" 2>&1 & }
daemon_says() { until_true grep -q "$2" "$TMP/said$1" || fail "daemon $1 does not say '$2': $(cat "$TMP/said$1")"; }
daemons() {
	local i
	for i; do daemon "$i"; done
	for i; do daemon_says "$i" 'stores format 3'; done
}
cable() { ip -n labbr link set "v$1" "$2"; }
# watch_on I [OPTION...]
watch_on() {
	{ call "$1" watch '{"create_request":{"key":"key1"}}' -N "${@:2}" || :; echo ended; } >"$TMP/watch$1" &
	until_true grep -q created "$TMP/watch$1"
}

t_etcd_removed() {
	cluster demo 3 -s 1M
	local removed=$((leader % 3 + 1)) learner=$(((leader + 1) % 3 + 1))
	daemons 1 2 3
	watch_on $removed
	watch_on $learner -H 'Grpc-Metadata-Hasleader: true'
	ctl "$leader" member remove demo $removed
	sleep 1
	if call $removed kv/range '{"key":"key1","serializable":true}' -f; then fail "a removed node serves"; fi
	daemon_says $removed 'exit 3'
	daemon_says $removed "node $removed was removed"
	until_true grep -q ended "$TMP/watch$removed" || fail "the removed node keeps its watch"
	grep -x 'RestartPreventExitStatus=.*\b3' "$TOP/tools/dist/systemd/raft-etcd@.service"
	daemon $removed
	sleep 1
	daemon_says $removed 'exit 3'

	ctl "$leader" member demote demo $learner
	sleep 1
	cable $learner down
	until_true grep -q 'no leader' "$TMP/watch$learner" || fail "a cut-off learner keeps its watch"
	page $learner metrics | grep -x 'etcd_server_has_leader 0'
}
t "raft-etcd: a removed member exits, and a cut-off learner ends its watches" t_etcd_removed

t_etcd_behind() {
	cluster demo 3 -s 1M
	local new=$((leader % 3 + 1))
	cable $new down
	daemon "$leader"
	until_true call "$leader" kv/put '{"key":"key1"}' -f
	daemon $new
	sleep 20
	is "$(checks $new)" "503 503 200 200 " "the checks of a node that is behind"
	call $new kv/range '{"key":"key1","serializable":true}' | grep 'not caught up'
	call $new watch '{"create_request":{"key":"key1"}}' | grep 'not caught up'
	call $new maintenance/status '{}' | grep 'not caught up' | grep -v revision
	call $new maintenance/snapshot '{}' | grep 'raftctl backup --local'
	cable $new up
	until_true call $new kv/range '{"key":"key1","serializable":true}' -f -o "$TMP/first"
	grep key1 "$TMP/first" || fail "the first answer lacks the key"

	cable $new down
	sleep 3
	call $new maintenance/snapshot '{}' | grep -oP '"blob":"\K[^"]+' | base64 -d >"$TMP/backup"
	"$RAFT_TOOLS/raftdump" --check "$TMP/backup" || fail "there is no backup without a quorum"
	daemon_says $new 'may lack recent writes'
}
t "raft-etcd: serves nothing until it has caught up, and then a backup without a quorum" t_etcd_behind

lease_is_gone() { call 1 lease/timetolive '{"ID":7}' | grep -q '"TTL":"-1"'; }

t_etcd_stalled() {
	local i size
	cluster demo 3 -s 1M
	mkdir "$TMP/spool"
	TMPDIR=$TMP/spool daemons 1 2 3
	rmdir "$TMP/spool"
	call 1 lease/grant '{"ID":7,"TTL":30}' -f
	for size in 40000 4; do
		call 1 lease/keepalive '{"ID":7}'
		page 1 'v3/kv/put?[1-999]' -f --fail-early -o "$TMP/page" \
			-d "{\"key\":\"key1\",\"value\":\"$(printf "%0${size}d" 0)\"}" && fail "the log does not fill"
	done
	sleep 60
	for i in 1 2 3; do is "$(checks $i)" "503 503 200 200 " "the checks of node $i"; done
	call 2 maintenance/status '{}' | grep 'not being committed'
	mkdir "$TMP/spool"
	for i in 1 2 3; do until_true page $i health -f || fail "node $i stays unhealthy"; done
	sleep 5
	call 2 lease/keepalive '{"ID":7}' | grep '"TTL":"30"' || fail "the lease ran out during the stall"
	sleep 30
	until_true lease_is_gone || fail "the lease never expires"
	daemon_says 1 'raftctl resize demo 10M'
}
t "raft-etcd: a full log fails the health checks, and pauses the leases" t_etcd_stalled

# An empty command still commits, so an idle node sees no stall.
t_etcd_nearly_full() {
	local i
	cluster demo 3 -s 1M
	local writer=$((leader % 3 + 1))
	mkdir "$TMP/spool"
	TMPDIR=$TMP/spool daemons 1 2 3
	rmdir "$TMP/spool"
	page $writer 'v3/kv/put?[1-999]' -f --fail-early -o "$TMP/page" \
		-d "{\"key\":\"key1\",\"value\":\"$(printf %0100000d 0)\"}" && fail "the log does not fill"
	call "$leader" lease/grant '{"ID":7,"TTL":5}' -f
	sleep 20
	for i in 1 2 3; do is "$(checks $i)" "503 503 200 200 " "the checks of node $i"; done
	! lease_is_gone || fail "the lease ran out while puts were refused"
	mkdir "$TMP/spool"
	for i in 1 2 3; do until_true page $i health -f || fail "node $i stays unhealthy"; done
	until_true lease_is_gone || fail "the lease never expires"
}
t "raft-etcd: so does a log with room for small commands only" t_etcd_nearly_full

t_etcd_patroni_recipe() {
	local options
	options=$(grep -A1 'add a private address' "$TOP/Documentation/use/etcd.rst" | xargs | cut -d'`' -f3)
	cluster demo 1 -s 1M
	# shellcheck disable=SC2086
	ns 1 "$RAFT_TOOLS/raft-etcd" ${options//192.0.2./10.77.0.} &
	until_true page 1 health -f || fail "nothing listens on localhost"
	is "$(ns 2 curl -s http://10.77.0.1:2379/v3/cluster/member/list -d '{}' | grep -oP '"clientURLs":\K[^]]*]')" \
		'["http://10.77.0.1:2379"]' "the address that Patroni learns"
}
t "raft-etcd: the manual's options for Patroni keep localhost open" t_etcd_patroni_recipe 2
