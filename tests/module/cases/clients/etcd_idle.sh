# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# etcd_idle.sh - raft-etcd keeps the connection of a quiet watch, as long as its client lives.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"
# shellcheck disable=SC2034
TEST_LIMIT=5000

# Machine 2 watches a key on machine 1. Its client sends no keep-alives of its own.
remote_watch() {
	on_machine 1 'raftctl create demo --address 10.77.0.1 --log-size 8M' >/dev/null
	daemon 1 --listen 0.0.0.0:2379
	until_true page 1 health -f
	ns 2 curl -sN --no-keepalive http://10.77.0.1:2379/v3/watch \
		-d '{"create_request":{"key":"key1"}}' >"$TMP/watch" &
	until_true grep -qs created "$TMP/watch"
}
gets_event() {
	call 1 kv/put "{\"key\":\"key1\",\"value\":\"$1\"}" -f
	until_true grep -q "$1" "$TMP/watch"
}
# bridge_filter RULES [SET]: filters the packets between the machines.
bridge_filter() {
	ip netns exec labbr nft -f - <<-EOF
		table bridge wall {
			${2:-}
			chain through {
				type filter hook forward priority 0;
				$1
			}
		}
	EOF
}
reconnect_machines() { ip netns exec labbr nft delete table bridge wall; }
# The request for the metrics is a connection too.
other_connections() { echo $(($(page 1 metrics | sed -n 's/^raft_etcd_connections //p') - 1)); }

t_etcd_idle_firewall() {
	# A SYN opens a flow, each packet refreshes it, and packets of no flow are dropped.
	bridge_filter '
		tcp dport 2379 tcp flags & (syn|ack) == syn update @flows { tcp sport } accept
		tcp dport 2379 tcp sport @flows update @flows { tcp sport } accept
		tcp sport 2379 tcp dport @flows update @flows { tcp dport } accept
		meta l4proto tcp drop' 'set flows { type inet_service; flags dynamic,timeout; timeout 60s; }'
	remote_watch
	gets_event val1
	sleep 200
	gets_event val2
}
t "raft-etcd: a quiet watch survives a firewall that forgets connections after 60 s" t_etcd_idle_firewall 2

t_etcd_idle_cut() {
	remote_watch
	bridge_filter 'meta l4proto tcp drop'
	sleep 900
	reconnect_machines
	gets_event val1
}
t "raft-etcd: a quiet watch survives a cut of 15 minutes" t_etcd_idle_cut 2

t_etcd_idle_dead() {
	remote_watch
	bridge_filter 'meta l4proto tcp drop'
	sleep 3600
	is "$(other_connections)" 1 "connections after an hour of silence"
	sleep 900
	is "$(other_connections)" 0 "connections after 75 minutes of silence"
	reconnect_machines
}
t "raft-etcd: the connection of a dead client is closed after about an hour" t_etcd_idle_dead 2
