# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# alarms.sh - assertions that the group g raises an alarm. tests/lint/alarms.py checks that each
# alarm in the sources has one of these, or a klog_gets.

# status_says I 'REGEX': waits until raftctl status at node I has such a line.
status_has() { ctl "$1" status g >"$TMP/page" && grep -qE -- "$2" "$TMP/page"; }
status_says() { until_true status_has "$@" || fail "status lacks /$2/: $(cat "$TMP/page")"; }

# top_says I NODE 'WORD': waits until raftctl top at node I shows WORD in the row of NODE.
top_has() { ctl "$1" top g --interval 600ms >"$TMP/page" && grep -qE "^ +$2  .* $3( |\$)" "$TMP/page"; }
top_says() { until_true top_has "$@" || fail "top lacks '$3' for node $2: $(cat "$TMP/page")"; }

# A case may redefine metrics_of, or name its own copy of the rules in ALERT_RULES.
ALERT_RULES=$TOP/tools/dist/monitoring/alerts.yml
metrics_of() { ctl "$1" metrics; }

# With minutes=N before one of the following commands, Prometheus sees its scrape for so long.
sample() {
	printf '# time %(%s)T\n# minutes %s\n' -1 "${minutes:-}"
	metrics_of "$1"
}

# scrape I...: records the metrics of these nodes before a fault.
scrape() { local i; for i; do sample "$i" >"$TMP/metrics.$i"; done; }

# alert_fires I ALERT [LABEL=VALUE...]: ALERT must be quiet for the last scrape of node I, and fire
# for its current metrics. alerts.py checks this after the guest exits, as a separate TAP result.
alert_fires() {
	local dir
	dir=$(mktemp -d "$LAB_OUT/alert.XXXXXX")
	echo "${*:2}" >"$dir/alert"
	cp "$TMP/metrics.$1" "$dir/before"
	cp "$ALERT_RULES" "$dir/alerts.yml"
	{ caller 0; caller 1; } >"$dir/origin"
	sample "$1" >"$dir/after"
	ln -sfn "$dir" "$TMP/fired.$1.$2"
}

# alert_ends I ALERT: the alert that alert_fires saw last must end if node I's current metrics last.
alert_ends() { sample "$1" >"$TMP/fired.$1.$2/repaired"; }
alert_quiet() { alert_fires "$1" "!$2" "${@:3}"; }

# diagnosed I NODE 'WORD' 'REGEX': waits until raftctl top on node I shows WORD for NODE. The
# status, the metrics and a recording of five election timeouts must then give the same diagnosis.
diagnosed() {
	local state=${3,,} page=$TMP/run.html
	top_says "$@"
	grep -qE "^  node $2: .*$4" "$TMP/page" || fail "top lacks /$4/: $(cat "$TMP/page")"
	status_has "$1" "^  ($3|ALARM) +node $2.*$4" || fail "status lacks /$4/: $(cat "$TMP/page")"
	is "$(ctl "$1" metrics | sed -n "s/^raft_member_state.*peer=\"$2\",state=//p")" "\"${state// /_}\"} 1" "the metric"
	ctl "$1" record g --file "$page" --time "$((5 * $(ctl "$1" show g election_timeout_ms)))ms" >/dev/null
	is "$(sed -nE "s/^[0-9.]+ node $2: state ([^:]*).*/\1/p" "$page")" "$3" "the states in the recording"
}

# explains I 'REGEX': wait-leader at node I times out, and gives this cause.
explains() { refused 5 "$2" ctl "$1" wait-leader g --timeout 5s; }

# passes I [OPTION...]: raftctl health succeeds at node I.
passes() { ctl "$1" health g "${@:2}" >"$TMP/health" || fail "health ${*:2} at node $1: $(cat "$TMP/health")"; }

# unhealthy I NODE 'WORD' [OPTION...]: raftctl health fails at node I, and gives WORD for NODE.
unhealthy() {
	local rc=0
	ctl "$1" health g "${@:4}" >"$TMP/health" || rc=$?
	[ $rc = 1 ] && grep -qE "^g: ($3): node $2: " "$TMP/health" ||
		fail "health ${*:4} at node $1 exited with $rc, and lacks $3 for node $2: $(cat "$TMP/health")"
}
