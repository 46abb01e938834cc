#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034 # lib.sh reads the variables
# prometheus-guest.sh - three machines under systemd run raft-etcd, and a fourth runs Prometheus and
# a real etcd. prometheus.sh starts it.
# machine: um-sim -m 1536 -t 900
set -u
export TMP=/run/t GODEBUG=asyncpreemptoff=1
LOG=/run/t.log TEST_LIMIT=2000
# shellcheck source=tests/module/lib.sh
. "$TOP/tests/module/lib.sh"
# shellcheck source=tests/module/shared.sh
. "$TOP/tests/module/shared.sh"
# shellcheck source=tests/module/units.sh
. "$TOP/tests/module/units.sh"
set +e
touch "$LAB_EXPECT"

PAGE=Documentation/operate/checklist.rst
block() { example $PAGE "$@"; }

# query EXPRESSION: prints the instances in the result, each after the name of its alert.
query() {
	ns 4 curl -sf http://127.0.0.1:9090/api/v1/query --data-urlencode "query=$1" | python3 -Sc 'import json, sys
print(*sorted((r["metric"].get("alertname", "") + " " + r["metric"]["instance"]).strip()
              for r in json.load(sys.stdin)["data"]["result"]), sep=", ")'
}
# A scrape and an evaluation can each take a minute.
firing_after() { sleep $((60 * ($1 + 2) + 20)); query 'ALERTS{alertstate="firing"}'; }

certificate() {
	at "$1" "cd /etc/raft; openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -days $2 \
		-keyout server.key -out server.crt 2>/dev/null"
}

machine_start() {
	echo "10.77.0.$1 node$1" >>/etc/hosts
	at "$1" 'mount -t tmpfs none /etc/default; mount -t tmpfs -o X-mount.mkdir none /var/lib/prometheus'
	certificate "$1" 90
	echo "OPTIONS=\"--listen https://10.77.0.$1:2379 --cert-file /etc/raft/server.crt --key-file /etc/raft/server.key" \
		"$(block 'Serve the etcd API' 1 | grep -o -e '--listen-metrics-urls [^"]*')\"" | at "$1" 'cat >/etc/default/raft-etcd'
	at "$1" 'echo "RAFT_ETCD_ALLOW=*" >>/etc/default/raft-etcd'
	unit_file "$1" exporter.service '[Service]' "Environment=GODEBUG=$GODEBUG" \
		"ExecStart=$PACKAGES/usr/bin/prometheus-node-exporter --collector.disable-defaults --collector.textfile"
	at "$1" "$(example_commands $PAGE 'Set up alerts' 1 | grep ^systemctl)"
	at "$1" 'systemctl start raft-etcd@demo exporter'
}

t_prometheus() {
	local i
	demo 3
	for i in 1 2 3; do machine_start $i; done
	install -D "$SYSTEMD_STAGE/usr/share/raft/alerts.yml" /usr/share/raft/alerts.yml
	{
		# The default interval of a minute makes the waits cheaper.
		block 'Set up alerts' 2 | grep -v '^global:'
		block 'Serve the etcd API' 2
		echo "  - {job_name: etcd, static_configs: [{targets: ['127.0.0.1:2379']}]}"
	} >"$TMP/prometheus.yml"
	# The quota is so small that this etcd is full from the start.
	ns 4 "$PACKAGES/usr/bin/etcd" --data-dir "$TMP/etcd" --quota-backend-bytes 16384 &>"$TMP/etcd.log" &
	ns 4 "$PACKAGES/usr/bin/prometheus" --config.file "$TMP/prometheus.yml" --storage.tsdb.path "$TMP/tsdb" &

	sleep 120
	is "$(output query 'up == 0')" "" "the targets that are down"
	is "$(output firing_after 3)" "" "the alerts of a healthy group"
	is "$(query 'etcd_mvcc_db_total_size_in_bytes > 0.8 * etcd_server_quota_backend_bytes')" 127.0.0.1:2379 "the full stores"
	is "$(query 'raft_state_machine_fit == 1')" "node1:9100, node2:9100, node3:9100" "the fit nodes"

	certificate 1 13
	at 3 'systemctl stop raft-etcd@demo'
	is "$(firing_after 10)" \
		"RaftEtcdCertificateExpires node1:2381, RaftEtcdDown node3:2381, RaftStateMachineDown node3:9100" "the alerts"
	certificate 1 90
	at 3 'systemctl start raft-etcd@demo'
	is "$(output firing_after 1)" "" "the alerts after the repair"
}
t "Prometheus alerts on a dead raft-etcd and on its certificate, and not on a real etcd" t_prometheus 4
tests_done
