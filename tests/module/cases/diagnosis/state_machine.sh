# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# state_machine.sh - the alerts for a state machine, and for raft-etcd's own metrics.
# machine: um

# shellcheck source=tests/module/etcd.sh
. "$TOP/tests/module/etcd.sh"

DAY=$((24 * 60))

fitness() { ctl "$1" metrics | sed -n 's/^raft_state_machine_fit{.*} //p'; }
has_fitness() { [ "$(fitness "$1")" = "$2" ]; }
gets_fitness() { until_true has_fitness "$@" || fail "the fitness of node $1 is '$(fitness "$1")', not $2"; }
replica() { nsenter "--net=/run/netns/n$1" "$RAFT_TOOLS/example-total" g & }

t_alert_replica() {
	local i pid
	cluster g 2
	blank g 3
	member 1 add-witness "$(where 3)"
	replica 1
	pid=$!
	gets_fitness 1 1
	scrape 1 2 3

	kill -STOP $pid
	gets_fitness 1 0
	minutes=12 alert_fires 1 RaftStateMachineDown group=g node=1
	kill -CONT $pid
	gets_fitness 1 1
	alert_ends 1 RaftStateMachineDown

	kill -KILL $pid
	gets_fitness 1 0
	minutes=9 alert_quiet 1 RaftStateMachineDown
	minutes=$((7 * DAY - 10)) alert_fires 1 RaftStateMachineDown
	alert_ends 1 RaftStateMachineDown
	for i in 2 3; do minutes=60 alert_quiet $i RaftStateMachineDown; done
	is "$(output fitness 3)" "" "the fitness of the witness"

	minutes=12 alert_fires 1 RaftStateMachineDown
	ctl 1 snapshot g --empty --force
	alert_ends 1 RaftStateMachineDown
}
t "a frozen or dead replica alerts for a week, but no restart, witness or machine without one" t_alert_replica

t_alert_silent_program() {
	cluster g 1
	echo state | snap 1 --file - --index "$(ctl 1 propose -g g a)"
	is "$(fitness 1)" 0 "the fitness of a script that only takes snapshots"
	scrape 1
	minutes=60 alert_quiet 1 RaftStateMachineDown
}
t "a state machine that never reports its fitness raises no alert" t_alert_silent_program 1

t_alert_daemons() {
	local i
	cluster g 3
	daemons 1 2 3
	for i in 1 2 3; do gets_fitness $i 1; done
	scrape 1
	for i in 1 2 3; do kill_daemon $i; done
	gets_fitness 1 0
	minutes=12 alert_fires 1 RaftStateMachineDown node=1
	daemons 1
	gets_fitness 1 1
	alert_ends 1 RaftStateMachineDown
}
t "the death of every raft-etcd alerts from the nodes' metrics alone" t_alert_daemons

# Print what Prometheus makes of the manual's job for raft-etcd.
scrape_daemon() {
	local job up=1
	job=$(grep -B2 ":2381'" "$TOP/Documentation/operate/checklist.rst" | grep -oP 'job_name: \K.*')
	ns "$1" curl -sf http://127.0.0.1:2381/metrics || up=0
	echo "up{job=\"$job\"} $up"
}
certificate() {
	openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -days "$1" -keyout "$TMP/key" -out "$TMP/crt" 2>/dev/null
}
scraped_daemon() {
	daemon 1 --listen-metrics-urls http://127.0.0.1:2381 "$@"
	daemon_says 1 'stores format 4'
}

t_alert_etcd() {
	local value
	metrics_of() { scrape_daemon "$1"; }
	cluster g 1 -s 16M
	certificate 15
	scraped_daemon --memory 1M --listen http://127.0.0.1:2379,https://127.0.0.1:2382 \
		--cert-file "$TMP/crt" --key-file "$TMP/key"
	scrape 1

	certificate 13
	sleep 3
	ns 1 curl -ks https://127.0.0.1:2382/version
	alert_fires 1 RaftEtcdCertificateExpires
	certificate 90
	sleep 3
	ns 1 curl -ks https://127.0.0.1:2382/version
	alert_ends 1 RaftEtcdCertificateExpires

	value=$(head -c 880000 /dev/zero | base64 -w 0)
	call 1 kv/put @- <<<"{\"key\":\"key1\",\"value\":\"$value\"}" | grep revision
	alert_fires 1 RaftEtcdStoreFills
	# A real etcd has the same metrics, apart from raft-etcd's own.
	(
		metrics_of() { scrape_daemon "$1" | grep -v ^raft_etcd_; }
		alert_quiet 1 RaftEtcdStoreFills
	)

	kill_daemon 1
	alert_fires 1 RaftEtcdDown
	scraped_daemon --memory 2M
	alert_ends 1 RaftEtcdDown
	alert_ends 1 RaftEtcdStoreFills
}
t "raft-etcd's certificate expires soon, its store fills, and it dies" t_alert_etcd 1
