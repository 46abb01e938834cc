# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd_joins.sh - tests raft-etcd when a new member has joined, but does not run raft-etcd yet.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

# founds I COMMAND: creates or restores the group on machine I.
# joins I FOUNDER [OPTION]: machine I joins through machine FOUNDER.
founds() { on_machine "$1" "umask 077; raftctl $2 --address 10.77.0.$1 && raftctl token demo >$TMP/token" >/dev/null; }
joins() { on_machine "$1" "raftctl join demo 10.77.0.$2 --token-file $TMP/token ${3:-}"; }
names() { call "$1" cluster/member/list '{}' | grep -oP '"name":"\K[^"]+|http://[^"]+' | xargs; }
large_put() {
	printf '{"key":"load","value":"%01600000d"}' 0 >"$TMP/large"
	call "$1" kv/put "@$TMP/large" | grep revision || fail "node $1 refuses a large put"
}
alarm() { call "$1" maintenance/alarm "{\"action\":\"$2\",\"alarm\":\"NOSPACE\"}"; }

t_etcd_restored_members() {
	founds 1 'create demo --log-size 8M'
	joins 2 1
	daemon 1
	daemon 2 --name old --listen 0.0.0.0:2379 --memory 1M
	daemon_says 1 'stores format 4'
	on_machine 1 "raftctl backup demo $TMP/backup"
	founds 3 "restore demo $TMP/backup"
	daemon 3 --name first --listen 0.0.0.0:2379
	until_true page 3 health -f
	joins 4 3
	is "$(raft_get demo 4 node_id)" 2 "the reused id"
	sleep 1
	is "$(names 3)" "first http://10.77.0.3:2379" "the members before the new daemon starts"
	# The second put would fail if the 1 MiB quota of the former node 2 still applied.
	for _ in 1 2; do large_put 3; done
	daemon 4 --name second --listen 0.0.0.0:2379
	sleep 2
	is "$(names 3)" "first http://10.77.0.3:2379 second http://10.77.0.4:2379" "the members"
}
t "raft-etcd: a restored group has no name, URL or quota of an old machine" t_etcd_restored_members 4

t_etcd_join_keeps_format() {
	founds 1 'create demo --log-size 8M'
	joins 2 1
	joins 3 1
	daemons 1 2 3
	sleep 1
	alarm 1 ACTIVATE | grep NOSPACE
	kill_daemon 3
	joins 4 1
	sleep 2
	call 1 kv/put '{"key":"key1"}' | grep 'space exceeded' || fail "the join has disarmed the alarm"
	# A daemon that restarts before the new member has one must refuse nothing.
	kill_daemon 2
	daemon 2
	daemon_says 2 serves
	alarm 2 DEACTIVATE | grep NOSPACE
	large_put 1
	large_put 2
	daemons 4
	large_put 4
	is "$(grep -c 'stores format' "$TMP/said1")" 1 "changes of the format"
}
t "raft-etcd: a join beside a dead daemon keeps the format and the alarms" t_etcd_join_keeps_format 4
