#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# watch.sh - how raftctl top and metrics report faults, how top handles a terminal, and whether the
# alerts and the dashboard match the metrics. TAP on stdout.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/runner/needs.sh
. "$top/tests/runner/needs.sh"

# seen LINE...: sets the mock's status for a group of three that node 1 leads. Peers are
# "peer ID FLAGS HEARD_MS MATCH NEXT INFLIGHT".
seen() {
	fresh
	printf '%s\n' 'role 3' 'leader 1' 'state 1' 'first 1' 'last 900' 'commit 900' 'log_size 1000' 'log_room 610' \
		'peer 1 0x700 -1 900 901' "$@" >"$STANDIN/status"
}
well='peer 2 0x300 10 900 901'
# state N prints node N's state in top's table, and said N its explanation below the table.
state() { awk -v id="$1" '/^ +[0-9]+  / && $1 == id { word = substr($0, 42, 13); sub(/ +$/, "", word); print word }' "$tmp/out"; }
said() { sed -nE "s/^  node $1: //p" "$tmp/out" | grep -v '^disk '; }
look() { run ctl top --interval "${1:-1ms}"; }

seen "$well" 'peer 3 0x300 10 899 901 1'
look
is "$rc $(state 1),$(state 2),$(state 3) $(said '.')" "0 ok,ok,ok " "top: all is well"
has '^group demo: node 1 leads in term 1; seen from node 1$' "$tmp/out" "... it says who leads"
has '3 of 3 voters reachable, quorum 2$' "$tmp/out" "... and how many voters there are"
has '61 % of the log free$' "$tmp/out" "... and how full the log is"
is "$(grep -c $'\033' "$tmp/out")" 0 "... and without a terminal no escape codes"

# raftctl top must tell five kinds of fault apart.
seen "$well" 'peer 3 0 12000 700 701'
look
is "$(state 2) $(state 3)" "ok SILENT" "top: a node that is off, or cut off"
has '^  node 3: not heard for 12.0 s' "$tmp/out" "... and since when"
seen "$well" 'peer 3 0x300 10 700 901 3'
look 600ms
is "$(state 2) $(state 3)" "ok SLOW DISK" "top: entries that a node has got and does not write"
seen "$well" 'peer 3 0x300 800 700 901 3'
look 600ms
is "$(state 3)" ok "top: a node that has just fallen silent has no slow disk"
seen "$well" 'peer 3 0x100 10 700 701'
look 600ms
is "$(state 2) $(state 3) $(said 3 | cut -d, -f1)" "ok LAGS it lacks 200 entries" "top: a node that lags"
seen "$well" 'peer 3 0x1100 10 700 701'
look
is "$(state 2) $(state 3)" "ok LAGS" "top: a node that gets a snapshot"
seen "$well" 'peer 3 0x2100 10 700 701'
look
is "$(state 2) $(state 3)" "ok LOG FULL" "top: a node whose log is full"
seen "$well" 'peer 3 0x300 10 900 901' 'disk_busy_ns 700000000'
look
is "$(state 1) $(state 3) $(said 1)" "SLOW DISK ok its disk has not completed a write after 700 ms" "top: the leader's own disk"
seen 'role 1' 'leader 0' 'peer 2 0 9000' 'peer 3 0 -1'
look
is "$(state 1),$(state 2),$(state 3)" "NO LEADER,SILENT,SILENT" "top: a node that a partition leaves alone"
has '^group demo: NO LEADER in term 1' "$tmp/out" "... and there it says so first"
has 'node 1: .*1 of 3 voters reachable, quorum 2$' "$tmp/out" "... and what is missing"
seen 'role 0' 'leader 2' 'peer 2 0 10' 'peer 3 0 -1'
look
is "$(state 1),$(state 2),$(state 3)" "ok,ok,-" "top: a follower does not judge the others"
has 'run raftctl top on node 2' "$tmp/out" "... and says who can"

# status --all queries the other nodes over ssh, which a script mocks here.
seen "$well" 'peer 3 0 12000 700 701'
run ctl status --all
is "$rc $(grep -c '^group demo' "$tmp/out")" "1 1" "status --all without ssh"
has 'node 2: ssh: No such file' "$tmp/err" "... says so"
cat >"$STANDIN/ssh" <<'END'
#!/bin/sh
echo "$*" >>"$STANDIN/calls"
case "$*" in
*192.0.2.2*) echo "group demo, node 2: follower" ;;
*) echo "ssh: connect to host 192.0.2.3" >&2; exit 255 ;;
esac
END
chmod +x "$STANDIN/ssh"
run ctl status --all
is "$rc $(grep '^group' "$tmp/out" | cut -d: -f1 | xargs)" "1 group demo, node 1 group demo, node 2" \
	"status --all has what each node says"
has 'node 3 does not answer: try ssh 192.0.2.3 raftctl status' "$tmp/err" "... and who does not answer"
has '^-n -o BatchMode=yes .* -- 192.0.2.2 raftctl status -g demo$' "$STANDIN/calls" "... and asks no questions"

# Invalid arguments, and a group that does not run.
for args in '--interval 0' '--interval' 'demo other' '-x'; do
	# shellcheck disable=SC2086
	run ctl top $args
	is "$rc" 2 "refused: top $args"
done
run ctl top other
is "$rc" 4 "top of a group that does not run"

# page KEYS COLUMNS ROWS [TERM]: runs top on a terminal of this size, and types KEYS to end it. The
# terminal's settings are printed before and after.
page() {
	cat >"$tmp/page" <<-END
		stty cols $2 rows $3
		stty -g
		LD_PRELOAD=$top/build/standin.so $top/build/raftctl top -i 100ms
		echo "exit \$?"
		stty -g
	END
	: >"$tmp/out"
	(drawn; printf '%b' "$1") | TERM=${4:-xterm} timeout 60 script -qec "sh $tmp/page" /dev/null >"$tmp/out"
	tr -d '\r' <"$tmp/out" >"$tmp/plain"
}
# drawn: waits for top's first screen. A key that is typed earlier would go to the shell.
drawn() {
	local end=$((SECONDS + 60))
	until grep -qa 'group demo' "$tmp/out" || [ $SECONDS -ge $end ]; do sleep 0.1; done
}
seen "$well" 'peer 3 0 12000 700 701'
for key in q '\003'; do
	page "$key" 60 24
	is "$(grep -aoE 'exit [0-9]+' "$tmp/plain")" "exit 0" "top on a terminal ends by $key"
	is "$(sed -n 1p "$tmp/plain")" "$(tail -n 1 "$tmp/plain")" "... and leaves the terminal as it was"
done
has $'\033\\[\\?1049h' "$tmp/out" "... it draws on a screen of its own"
has $'\033\\[1;31m +3  voter .* SILENT' "$tmp/out" "... where a node in trouble is red"
lines=$(sed -E $'s/\033\\[[0-9;?]*[A-Za-z]/\\n/g' "$tmp/plain" | sed -n '/^group/,/^exit/p' | awk '{ print length }' | sort -n | tail -n 1)
is "$lines" 60 "... and no line is longer than the terminal is wide"
has 'its disk hangs' "$tmp/out" "... but a long sentence is wrapped"
page q 80 6
has 'enlarge the window' "$tmp/out" "top in a low window says that lines are missing"
page q 80 24 dumb
is "$(grep -c ' SILENT ' "$tmp/out") $(grep -c $'\033' "$tmp/out")" "1 0" "top on a terminal without a cursor prints one page"

# metric NAME LABELS: prints this metric's value from $tmp/out.
metric() { sed -nE "s/^$1\\{group=\"demo\",node=\"1\"${2:-}\\} //p" "$tmp/out"; }
seen 'peer 2 0x300 1500 900 901' 'peer 3 0x2000 -1 700 701' 'disk_busy_ns 1700000000'
run ctl metrics
is "$rc $(metric raft_leader) $(metric raft_entries_committed_total) $(metric raft_disk_running_write_seconds)" \
	"0 1 900 1.700000000" "metrics of a node"
is "$(metric raft_voters),$(metric raft_voters_heard),$(metric raft_voters_needed)" 3,2,2 "... of its majority"
is "$(metric raft_peer_active ',peer="2"'),$(metric raft_peer_silent_seconds ',peer="2"')" 1,1.500000000 "... of a member"
is "$(metric raft_peer_active ',peer="3"'),$(metric raft_peer_silent_seconds ',peer="3"')" 0,+Inf \
	"... and of one that was never heard"
dist=$top/tools/dist/monitoring
missing=
# The module's tests check the metrics of raft-etcd.
for name in $(grep -ohE '\braft_[a-z_]+' "$dist/alerts.yml" "$dist/dashboard.json" | grep -v ^raft_etcd_ | sort -u); do
	grep -q "^# TYPE $name " "$tmp/out" || missing+=" $name"
done
is "${name:+some}$missing" some "alerts and dashboard ask for metrics that there are"
run python3 -m json.tool "$dist/dashboard.json"
is "$rc" 0 "the dashboard is JSON"
ctl metrics >"$tmp/metrics"

mkdir "$tmp/node-exporter"
for name in first second; do
	run ctl metrics --file "$tmp/node-exporter/raft.prom"
	is "$rc" 0 "metrics --file, the $name time"
done
is "$(cd "$tmp/node-exporter" && stat -c '%a %n' -- *)" "644 raft.prom" "... leaves one file, which all may read"
is "$(grep -c '^raft_failed' "$tmp/node-exporter/raft.prom")" 1 "... and all is in it"
run ctl metrics --file "$tmp/none/raft.prom"
is "$rc $(cat "$tmp/err")" "1 raftctl: $tmp/none/raft.prom: No such file or directory" "metrics into a folder that is not there"
run ctl metrics demo
is "$rc" 2 "refused: metrics of one group"
rm "$STANDIN/device" "$STANDIN/group"
run ctl metrics
is "$rc $(grep '^raft_groups' "$tmp/out")" "0 raft_groups 0" "metrics without the module: no groups"
mkdir "$STANDIN/etc"
printf '[Group]\nId = 0xabc\nNode = 2\nListen = 192.0.2.2:7000\n' >"$STANDIN/etc/web.conf"
echo broken | tee "$STANDIN/etc/db.conf" >"$STANDIN/etc/web.key"
run ctl metrics
is "$rc $(cat "$tmp/err"; grep '^raft_group_up' "$tmp/out" | xargs)" \
	"0 raft_group_up{group=db,node=0,group_id=0} 0 raft_group_up{group=web,node=2,group_id=0xabc} 0" \
	"... but the configured groups, even with a faulty file"

needs "Prometheus accepts the metrics, alerts and dashboard" prometheus || tap_done
promtool=$top/tools/lab/promtool.sh
run "$promtool" check rules "$dist/alerts.yml"
is "$rc" 0 "promtool check rules"
run "$promtool" check metrics <"$tmp/metrics"
is "$rc $(cat "$tmp/out" "$tmp/err")" "0 " "promtool check metrics"
run "$promtool" test rules "$top/tests/tools/alerts_test.yml"
is "$rc" 0 "each kind of trouble raises an alert that names the node"
# Prometheus accepts every query of the dashboard, and the first shows an alert that has no group.
python3 - "$dist" >"$tmp/dashboard.yml" <<'END'
import json, sys
queries = [panel["targets"][0]["expr"].replace("$group", "(demo)").replace("$__rate_interval", "4m")
           for panel in json.load(open(sys.argv[1] + "/dashboard.json"))["panels"]]
print(json.dumps({"rule_files": [sys.argv[1] + "/alerts.yml"], "tests": [{
    "interval": "1m",
    "input_series": [{"series": 'node_textfile_mtime_seconds{file="raft.prom"}', "values": "0x10"}],
    "promql_expr_test": [{"expr": f"count({query})", "eval_time": "5m",
                          "exp_samples": [] if i else [{"labels": "{}", "value": 1}]}
                         for i, query in enumerate(queries)]}]}))
END
run "$promtool" test rules "$tmp/dashboard.yml"
is "$rc" 0 "the dashboard shows an alert about old metrics"

# A real etcd has the same first two metrics, and a node that takes no backups has the time 0.
python3 - "$dist" >"$tmp/dashboard.yml" <<'END'
import json, sys
queries = {panel["title"]: panel["targets"][0]["expr"].replace("$group", "(demo)")
           for panel in json.load(open(sys.argv[1] + "/dashboard.json"))["panels"]}
series = {'raft_etcd_leases{instance="a"}': 0,
          **{f'etcd_mvcc_db_total_size_in_bytes{{instance="{i}"}}': 64 for i in "ab"},
          **{f'etcd_server_quota_backend_bytes{{instance="{i}"}}': 256 for i in "ab"},
          **{f'raft_backup_success_timestamp_seconds{{group="demo",node="{n}"}}': 100 * n for n in (0, 1)}}
wanted = {"raft-etcd's store": ('{instance="a"}', 0.25), "Age of the last backup": ('{group="demo",node="1"}', 200)}
print(json.dumps({"tests": [{
    "interval": "1m",
    "input_series": [{"series": name, "values": f"{value}x10"} for name, value in series.items()],
    "promql_expr_test": [{"expr": queries[title], "eval_time": "5m", "exp_samples": [{"labels": labels, "value": value}]}
                         for title, (labels, value) in wanted.items()]}]}))
END
run "$promtool" test rules "$tmp/dashboard.yml"
is "$rc" 0 "the dashboard shows raft-etcd's store against its quota, and the age of the last backup"
tap_done
