# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2154 # $leader is set by cluster
# etcd_health.sh - raft-etcd accurately reports its node's health, the other members' URLs, and the
# outcome of an import.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

# checks I: prints the HTTP status codes of node I's two readiness checks and two liveness checks.
checks() {
	ns "$1" curl -s -o "$TMP/page" -w '%{http_code} ' \
		'http://127.0.0.1:2379/{health,readyz,livez,health?serializable=true}'
}

# urls I [HOST]: requests the member list from a client on node I, and prints the client URLs in it.
urls() { ns "$1" curl -s "http://${2:-127.0.0.1}:2379/v3/cluster/member/list" -d '{}' | grep -oP 'http://[^"]+' | xargs; }
# lists URLS OPTIONS: restarts the daemons with OPTIONS (% is the node id). Node 1 must list URLS.
lists() {
	local i
	for i in 1 2 3; do
		[ ! -e "$TMP/pid$i" ] || kill_daemon $i
		# shellcheck disable=SC2086
		daemon $i ${2//%/$i}
	done
	sleep 2
	is "$(urls 1)" "$1" "the URLs with '$2'"
}

t_etcd_members() {
	cluster demo 3 -s 1M
	lists "http://127.0.0.1:2379" ""
	lists "http://10.77.0.1:2379 http://localhost:2379 http://10.77.0.2:2379 http://10.77.0.3:2379" \
		"--listen 10.77.0.%:2379,localhost:2379"
	is "$(urls 2 10.77.0.1)" "http://10.77.0.1:2379 http://10.77.0.2:2379 http://localhost:2379 http://10.77.0.3:2379" \
		"the URLs for a client on node 2"
	lists "http://127.0.0.1:23791 http://127.0.0.1:23792 http://127.0.0.1:23793" "--advertise http://127.0.0.1:2379%"
	lists "http://10.77.0.2:2379" "--advertise http://10.77.0.2:2379"
	call 1 cluster/member/list '{}' | grep '10.77.0.2:7000"\],"clientURLs'
	lists "http://10.77.0.1:2379 http://10.77.0.2:2379 http://10.77.0.3:2379" "--listen 0.0.0.0:2379"
	kill_daemon 3
	refused 1 '10.77.0.3:2379 is unhealthy' etcdctl_on 1 endpoint health --cluster --command-timeout 1s
	is "$(cat "$TMP/out" "$TMP/err" | grep -c 'is healthy')" 2 "healthy members"
}
t "raft-etcd: no URL in the member list leads to another member" t_etcd_members

t_etcd_members_ipv6() {
	cluster demo 3 -6 -s 1M
	lists "http://[fd77::1]:2379 http://[fd77::2]:2379 http://[fd77::3]:2379" "--listen=[::]:2379"
	lists "http://0.0.0.0:2379" "--listen 0.0.0.0:2379"
}
t "raft-etcd: nor to an IPv6 address at which no daemon listens" t_etcd_members_ipv6

t_etcd_removed() {
	cluster demo 3 -s 1M
	local removed=$((leader % 3 + 1)) learner=$(((leader + 1) % 3 + 1))
	daemons 1 2 3
	watch_as watch$removed $removed
	watch_as watch$learner $learner -H "$NEEDS_LEADER"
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
	pull $learner
	until_true grep -q 'no leader' "$TMP/watch$learner" || fail "a cut-off learner keeps its watch"
	page $learner metrics | grep -x 'etcd_server_has_leader 0'
}
t "raft-etcd: a removed member exits, and a cut-off learner ends its watches" t_etcd_removed

t_etcd_behind() {
	cluster demo 3 -s 1M
	local new=$((leader % 3 + 1))
	pull $new
	daemon "$leader"
	until_true call "$leader" kv/put '{"key":"key1"}' -f
	daemon $new
	sleep 20
	is "$(checks $new)" "503 503 200 200 " "the checks of a node that is behind"
	call $new kv/range '{"key":"key1","serializable":true}' | grep 'not caught up'
	call $new watch '{"create_request":{"key":"key1"}}' | grep 'not caught up'
	call $new maintenance/status '{}' | grep 'not caught up' | grep -v revision
	call $new maintenance/snapshot '{}' | grep 'raftctl backup --local'
	mend $new
	until_true call $new kv/range '{"key":"key1","serializable":true}' -f -o "$TMP/first"
	grep key1 "$TMP/first" || fail "the first answer lacks the key"

	pull $new
	sleep 3
	call $new maintenance/snapshot '{}' >"$TMP/answer"
	grep 'raftctl backup --local' "$TMP/answer" || fail "there is a backup without a quorum"
	ctl $new backup demo "$TMP/backup" --local
	mend $new
	ctl $new read demo
	call $new maintenance/snapshot '{}' | grep -oP '"blob":"\K[^"]+' | base64 -d >"$TMP/backup"
	"$RAFT_TOOLS/raftdump" --check "$TMP/backup"
}
t "raft-etcd: serves nothing until it has caught up, and no backup without a quorum" t_etcd_behind

lease_is_gone() { call 1 lease/timetolive '{"ID":7}' | grep -q '"TTL":"-1"'; }

t_etcd_stalled() {
	local i size
	cluster demo 3 -s 1M
	mkdir "$TMP/spool"
	TMPDIR=$TMP/spool daemons 1 2 3
	rmdir "$TMP/spool"
	call 1 lease/grant '{"ID":7,"TTL":30}' -f
	for size in 40000 4; do
		# Renew the lease first, because the large puts may leave no log space for a
		# renewal.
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

# The log is too full for a large put, but an empty command still commits. Idle nodes therefore see
# no stalled commit, yet their health checks must fail too.
t_etcd_nearly_full() {
	local i
	cluster demo 3 -s 1M
	local writer=$((leader % 3 + 1))
	mkdir "$TMP/spool"
	TMPDIR=$TMP/spool daemons 1 2 3
	rmdir "$TMP/spool"
	page $writer 'v3/kv/put?[1-999]' -f --fail-early -o "$TMP/page" \
		-d "{\"key\":\"key1\",\"value\":\"$(printf %0128000d 0)\"}" && fail "the log does not fill"
	call "$leader" lease/grant '{"ID":7,"TTL":5}' -f
	sleep 20
	for i in 1 2 3; do is "$(checks $i)" "503 503 200 200 " "the checks of node $i"; done
	! lease_is_gone || fail "the lease ran out while puts were refused"
	mkdir "$TMP/spool"
	for i in 1 2 3; do until_true page $i health -f || fail "node $i stays unhealthy"; done
	until_true lease_is_gone || fail "the lease never expires"
}
t "raft-etcd: so does a log with room for small commands only" t_etcd_nearly_full

# recipe PAGE REGEX: prints the raft-etcd options that REGEX matches on this page of the manual. The
# example addresses and paths are replaced with those of the test.
recipe() { grep -ozP -- "(?s)$2" "$TOP/Documentation/use/$1.rst" | tr '\0\\\n' ' ' | sed "s|192.0.2|10.77.0|g; s|/etc/raft|$TMP|g"; }
# protects OPTIONS MESSAGE...: a daemon that starts with OPTIONS must log each MESSAGE.
protects() {
	local message
	[ ! -e "$TMP/pid1" ] || kill_daemon 1
	: >"$TMP/said1"
	# shellcheck disable=SC2086
	daemon 1 $1
	for message in "${@:2}"; do daemon_says 1 "$message"; done
	[[ $* == *warning* ]] || ! grep warning "$TMP/said1" || fail "a needless warning"
}

t_etcd_recipes() {
	local patroni password tls kubernetes
	patroni=$(recipe etcd 'add a private address:\s+``\K[^`]+')
	kubernetes=$(recipe kubernetes '--auto-compaction-retention [^"]+')
	password=$(recipe etcd-operate '--password-file [^`]+')
	tls=$(recipe etcd-operate '--listen https.*?\n\n')
	(umask 077; echo root:0123456789abcdef >"$TMP/demo.password")
	openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -addext subjectAltName=IP:10.77.0.1 \
		-keyout "$TMP/server.key" -out "$TMP/server.crt"
	cp "$TMP/server.crt" "$TMP/ca.crt"
	cluster demo 1 -s 1M
	protects "" '127.0.0.1:2379 is open to all users of this machine'
	protects "--listen 0.0.0.0:2379" 'warning: 0.0.0.0:2379 is open to the network'
	protects "${tls%--client-cert-auth*}" 'warning: 10.77.0.1:2379 is open to the network'
	protects "$patroni" 'warning: 10.77.0.1:2379 is open to the network' '127.0.0.1:2379 is open to all users'
	unset RAFT_ETCD_ALLOW
	protects "" '127.0.0.1:2379 serves only root'
	protects "$patroni $password" '10.77.0.1:2379 requires a password, sent in plaintext'
	is "$(urls 1)" "http://10.77.0.1:2379 http://127.0.0.1:2379" "the addresses that Patroni learns"
	protects "$tls $password $patroni $kubernetes" '2381 is open, but has only metrics' \
		{10.77.0.1,127.0.0.1}':2379 requires a client certificate and a password'
	ns 1 curl -sS --cacert "$TMP/ca.crt" --cert "$TMP/server.crt" --key "$TMP/server.key" -d '{}' \
		https://10.77.0.1:2379/v3/cluster/member/list | grep -F '["https://10.77.0.1:2379","https://127.0.0.1:2379"]'
}
t "raft-etcd: the manual's options combine, and the daemon logs each address's protection" t_etcd_recipes 1

import_from_2() { ns 1 "$RAFT_TOOLS/raft-etcd" import --endpoints 10.77.0.2:2379 127.0.0.1:2379; }

# An import must notice clients that still use the source etcd, which a second group mocks here. The
# client renews its lease only every 20 s, like a session of etcd's Go client.
t_etcd_import_guard() {
	local i renewer
	for i in 1 2; do on_machine $i "raftctl create demo --address 10.77.0.$i --log-size 1M" >/dev/null; done
	daemon 1
	daemon 2 --listen 0.0.0.0:2379
	for i in 1 2; do daemon_says $i 'stores format 4'; done
	call 2 lease/grant '{"ID":7,"TTL":600}' -f
	call 2 kv/put '{"key":"lock","lease":7}' -f
	while sleep 20; do call 2 lease/keepalive '{"ID":7}'; done &
	renewer=$!
	refused 1 'lease 0000000000000007 was renewed' import_from_2
	call 1 kv/range '{"key":"lock"}' | grep 'import has not finished'
	kill $renewer
	{ sleep 24; call 2 kv/put '{"key":"late"}'; } &
	refused 1 'key .* was changed' import_from_2
	import_from_2 | grep 'Imported 2 keys and 1 lease'
}
t "raft-etcd: an import notices a client that is silent for most of 25 seconds" t_etcd_import_guard 2
