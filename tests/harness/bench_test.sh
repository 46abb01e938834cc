#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# bench_test.sh - feeds bad runs to the checkers of tools/bench: count_report.py must notice a
# slower module, latency_report.py a missed goal, and hold_trace.py a leader that falls silent. TAP
# on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# counts MODULE SINGLE BATCH BATCH_WITH_KEY: mocks the output of count_guest.sh, with these
# instruction counts.
counts() {
	local format='{"module":"'$1'","load":"%s","leader_ns":3000000,"done":1000,"failed":0,"unknown":0,"busy_ns":%s000}\n'
	# shellcheck disable=SC2059
	printf "$format" 'single, disk, key' "$2" 'single, disk, peer' 8000 'batch, memory' "$3" 'batch, memory, key' "$4" \
		'single, memory' "$2" 'single, memory, key' "$2" start "$3"
	printf '{"module":"%s","load":"large","leader_ns":%s,"done":1,"failed":0,"unknown":0,"busy_ns":1}\n' "$1" "$3"
}
# judged TOOLCHAIN TODAY RELEASED [OPTION]: runs count_report.py on mock results. TODAY holds three
# instruction counts for the current module, and RELEASED three for a released module. A test can
# corrupt the results with a sed script in $EDIT.
# shellcheck disable=SC2086
judged() {
	{ counts today $2; [ -z "$3" ] || counts v1 $3; } | sed "${EDIT:-}" >"$tmp/runs"
	tools/bench/count_report.py ${4---tap} "$tmp/record" --runs "$tmp/runs" --toolchain "$1"
}

today='9000 1000 2000' released='9000 1100 2200' doubled='18000 2200 4400'
accepts "count: a record is written" judged gcc-12 "$today" "$released" --record
accepts "count: 2.9 % above the record" judged gcc-12 '9260 1029 2058' "$released"
rejects "count: one client 3.1 % above the record" 'not ok - single, memory:' judged gcc-12 '9280 1000 2000' "$released"
rejects "count: a batch 3.1 % above the record" 'not ok - batch, memory:' judged gcc-12 '9000 1031 2000' "$released"
rejects "count: the same with a key" 'not ok - batch, memory, key:' judged gcc-12 '9000 1000 2062' "$released"
rejects "count: the same in the table" 'not ok' judged gcc-12 '9000 1031 2000' '' ''
says "^256 B, batch of 64 +3,000 +3,000 +1,300,000 +340$"
says 'not ok - start:'
says 'not ok - leader of large:'
# beside_etcd OURS: reports ranges that take OURS instructions, and 1000 with etcd.
beside_etcd() {
	printf '{"module":"today","load":"%s","done":1,"failed":0,"unknown":0,"busy_ns":%s}\n' list "$1" 'list, peer' 1000 >"$tmp/runs"
	tools/bench/count_report.py "$tmp/record" --runs "$tmp/runs" --toolchain gcc-12
}
accepts "count: raft-etcd needs half as much as etcd" beside_etcd 500
rejects "count: it needs more" '"list" needs 0.51 times' beside_etcd 510
rejects "count: a page with other figures" 'differs' \
	tools/bench/count_report.py "$tmp/record" --page Documentation/performance.rst
rejects "count: both modules are slower" 'not ok' judged gcc-12 '18000 2000 4000' "$doubled"
accepts "count: another compiler slows both modules" judged gcc-13 '18000 2000 4000' "$doubled"
rejects "count: a better compiler hides a slower module" 'not ok' judged gcc-13 "$today" '9000 1000 2200'
accepts "count: another compiler, and no released module" judged gcc-13 "$doubled" ''
says 'SKIP .*gcc-12'
rejects "count: a record without a released module" 'released' judged gcc-13 "$today" '' --record
EDIT=4d rejects "count: a load is missing" 'not counted' judged gcc-12 "$today" "$released"
EDIT=d rejects "count: nothing was counted" 'not counted' judged gcc-12 "$today" "$released"
EDIT='3s/"failed":0/"failed":1/' rejects "count: a proposal fails" 'proposals failed' judged gcc-12 "$today" "$released"

# timed MEAN_US [OPTION...]: runs latency_report.py on a mock result for one writer in the network
# profile "cloud". A test can corrupt the result with a sed script in $EDIT. If $REASON is set, the
# latency goal is listed as known to be missed.
timed() {
	echo "cloud ko ${LOAD:-writers-1}" >"$tmp/plan"
	sed "${EDIT:-}" >"$tmp/runs.jsonl" <<-EOF
		{"network":"cloud","system":"ko","load":"writers-1","round_trip_us":1000,"durable_us":1000,"mode":"propose",\
		"done":499,"failed":0,"unknown":0,"elapsed_ns":1000000000,"per_second":499,"mean_ns":${1}000,"p99_ns":${1}000}
	EOF
	PYTHONPATH=tools/bench python3 -Bc "import latency_plan as plan, latency_report as report
plan.KNOWN_MISSES = {'cloud *': '${REASON:-}'}
report.main()" "$tmp/latencies" "$tmp/counts" --run "$tmp" "${@:2}"
}
echo '{"today": {"single, disk, key": 6000000}}' >"$tmp/counts"
accepts "latency: a writer at the limit" timed 2004
says '1.00 +2.00 +499$'
says ' met$'
accepts "latency: a slow writer is recorded" timed 3000 --record
says ' missed$'
rejects "latency: a miss without a reason" 'not ok - 1 writer' timed 3000 --tap
REASON=physics accepts "latency: a known miss near its record" timed 3100 --tap
REASON=physics rejects "latency: a known miss gets worse" 'not ok .*physics' timed 3200 --tap
EDIT='s/"failed":0/"failed":1/' rejects "latency: a proposal fails" 'not ok .*failed' timed 2000 --tap
EDIT=d rejects "latency: a load gives no figure" '1.00 +failed$' timed 2000
EDIT='s/:499/:501/g' accepts "latency: a rate that needs over 3 GHz" timed 2000
says 'CPU-bound'
EDIT='s/:1000000000/:999999999/' accepts "latency: no rate for less than a second" timed 2000
says '1.00 +2.00$'
spacious() { EDIT="s/writers-1/random/; s/^{/{\"log_bytes\":$1,/" LOAD=random timed 2000 "${@:2}"; }
accepts "latency: the log space of a command is recorded" spacious 400 --record
accepts "latency: it grows by less than half" spacious 599 --tap
rejects "latency: it grows by half" 'not ok .*600 B of log' spacious 600 --tap
rejects "latency: the same in the table" 'missed: .*600 B of log' spacious 600
rejects "latency: it is not measured" 'not ok .*of log' spacious null --tap

# shared RATE: runs latency_report.py on two mock results: RATE commits per second with a follower
# that loses packets, and a baseline of 1000 per second with a dead follower.
shared() {
	local run='{"network":"cloud","system":"ko","load":"sick-follower-%s","round_trip_us":1,"durable_us":1,"done":9,'
	run+='"mode":"propose","failed":0,"unknown":0,"elapsed_ns":1000000000,"per_second":%s,"mean_ns":1}\n'
	tools/bench/latency_plan.py ko sick-follower-lossy >"$tmp/plan"
	# shellcheck disable=SC2059
	printf "$run" dead 1000 lossy "$1" >"$tmp/runs.jsonl"
	tools/bench/latency_report.py "$tmp/latencies" "$tmp/counts" --run "$tmp" --tap
}
accepts "latency: a sick follower costs 5 %" shared 950
rejects "latency: it costs 6 %" 'not ok .*0.94.*at least 0.95' shared 940
# beside LOAD FIELDS: runs latency_report.py on a mock result of the shared-disk benchmark LOAD,
# with these JSON fields. In the mock baseline, a read takes 1 ms.
beside() {
	local run='{"network":"lan","system":"ko","load":"%s","round_trip_us":1,"durable_us":1,"done":9,"failed":0,"unknown":0,%s}\n'
	tools/bench/latency_plan.py shared-read-programs-1 "$1" >"$tmp/plan"
	# shellcheck disable=SC2059
	printf "$run" shared-read-programs-1 '"mean_ns":1000000' "$@" >"$tmp/runs.jsonl"
	tools/bench/latency_report.py "$tmp/latencies" "$tmp/counts" --run "$tmp" --tap
}
accepts "latency: a group slows reads by 20 %" beside shared-read-groups-1 '"mean_ns":1200000'
rejects "latency: by 21 %" 'not ok .*1.21.*at most 1.20' beside shared-read-groups-1 '"mean_ns":1210000'
accepts "latency: a bulk writer causes no election" beside shared-bulk-realtime '"mean_ns":1,"elections":0'
rejects "latency: it causes one" 'not ok .*at most 0' beside shared-bulk-realtime '"mean_ns":1,"elections":1'
# published ROW MEAN_MS OPTION...: checks a document against a record in which ROW has that latency.
published() {
	sed -E "/\"$1\"/s/(\"mean_ms\": )[0-9.]+/\1$2/" Documentation/performance/latency.json >"$tmp/edited"
	tools/bench/latency_report.py "$tmp/edited" Documentation/performance/count.json "${@:3}"
}
page=(--pages Documentation/performance.rst)
accepts "latency: a tie is no loss" published 'wan etcd read' 39.7 "${page[@]}"
rejects "latency: a loss needs a reason" 'a peer wins wan api read' published 'wan etcd read' 39.5 "${page[@]}"
rejects "latency: a loss must be on the page" 'differs' published 'cloud etcd large-1000K' 1 "${page[@]}"
rejects "latency: an outdated plot" 'differs' published 'cloud etcd jitter-8' 9 --plot Documentation/performance/latency.svg
# drawn SYSTEM: reports a draw of one load, whose ideal is 1.13 ms. Each system has two bursts of
# 1.2 ms, but one of SYSTEM's stalls for 57.6 ms.
drawn() {
	local way us part='{"done":1,"failed":0,"unknown":0,"max_ns":%s000,"quantiles_us":[%s]}'
	for way in ko: api: etcd: libraft: libraft:zeroed-; do
		us=1200
		[ "${way%:*}" != "$1" ] || us=58800
		printf '{"network":"draw-1-5","system":"%s","load":"%sdrawn-leader-thinkers-1-7304","parts":['"$part,$part"']}\n' \
			"${way%:*}" "${way#*:}" 1200 1200 $us $us
	done | sed "${EDIT:-}" >"$tmp/runs.jsonl"
	tools/bench/latency_draw.py --peers 1 "$tmp"
}
accepts "draw: a stall of ours counts" drawn ko
says '^raft.ko, libraft +0/0/1 +25.00 +0/0/1 +49.00'
says 'thinkers-1-7304 +raft.ko +26.[5-7][0-9]$'
accepts "draw: a stall of libraft is no win" drawn libraft
says '^raft.ko, libraft +0/1/0 +1.00'
says '^raft-etcd +1.0[5-7] +1.0[5-7] +1.0[5-7]$'
says '^No load is above 1.5'
EDIT='1s/"failed":0/"failed":1/' rejects "draw: a failed load" 'has failed: draw-1-5 leader-thinkers-1-7304 ko' drawn none
planned() { tools/bench/latency_draw.py --plan "${@:3}" "$1" "$tmp" ${2:+"$2"}; }
plans_equal() { cmp <(planned "$1") <(planned "$2"); }
accepts "draw: a seed repeats its loads" plans_equal 1 1
rejects "draw: another seed" differ plans_equal 1 2
systems() { planned 1 "$@" | cut -d ' ' -f 2 | xargs; }
accepts "draw: one cluster, without the peers" systems 3
says '^ko api$'
accepts "draw: with the peers" systems 3 --peers
says '^ko api libraft etcd$'
rejects "draw: an unknown cluster" 'is called 14' planned 1 14
published_loads() {
	planned "$(grep -oP 'latency DRAW=\K\d+(?= PEERS)' Documentation/performance.rst)" '' --peers |
		awk '$2 == "api" { for (i = 3; i <= NF; i++) print $1, substr($i, 7) }' |
		diff - <(grep -o 'draw-[^"]*' Documentation/performance/draw.json)
}
accepts "draw: the published seed gives the published loads" published_loads

# limits FIELDS LOAD REMOTE: prints the ideal and the floor in microseconds. The cluster has three nodes
# and no jitter. A round trip and a write take 1 ms each, unless FIELDS says otherwise.
limits() {
	PYTHONPATH=tools/bench python3 -Bc "from latency_limits import *
cluster = Cluster(3, 1000, 1000, 0, '10gbit', 1000, 0, 2000, 0, 1, 512, 1)._replace($1)
print(*map(round, limits(cluster, Load('', $2), $3)))"
}
accepts "limits: a writer needs a round trip and a write" limits '' '"thinkers", 1, 8' False
says '^2000 2000$'
accepts "limits: on a follower, it needs another round trip" limits '' '"thinkers", 1, 8' True
says '^3000 3000$'
accepts "limits: five nodes need only the two near followers" limits 'nodes=5, far_trip=9000' '"thinkers", 1, 8' False
says '^2000 2000$'
accepts "limits: a large command crosses a slow uplink once" limits 'link="1gbit"' '"bursts", 1, 500000' False
says '^62[01][0-9] 6200$'
accepts "limits: a slow disk bounds a closed loop" limits 'mb_per_s=100' '"thinkers", 10, 50000' False
says '^4[89][0-9]{2} 4890$'
accepts "limits: so does a follower's slow port" limits 'port="1gbit"' '"bursts", 1, 500000' False
says '^62[0-9]{2} 6200$'
accepts "limits: a bystander waits for its node's copy of a large command" \
	limits 'port="200mbit"' '"beside", 200, 8, 200, 1, 1000000, 0' False
says '^7[0-9]{3} 3000$'

# compared FIELD RELEASED TODAY: reports a comparison of one load. RELEASED and TODAY hold the
# values of that field in each module's runs.
compared() {
	local run='{"network":"n","module":"MODULE","load":"x","done":1,"failed":0,"unknown":0,'
	run+='"mean_ns":1,"p99_ns":1,"log_bytes":1,"'$1'":%s}\n'
	printf 'n %s x\n' released today >"$tmp/plan"
	# shellcheck disable=SC2059,SC2086
	{ printf "${run/MODULE/released}" $2; printf "${run/MODULE/today}" $3; } | sed "${EDIT:-}" >"$tmp/runs.jsonl"
	tools/bench/latency_compare.py "$tmp"
}
steady='100 100 100 100 100' noisy='90 100 100 100 120'
for field in mean_ns p99_ns log_bytes; do
	rejects "compare: $field is 11 % worse" "^n x +${field%_*}, " compared $field "$steady" "${steady//100/111}"
done
accepts "compare: 9 % worse" compared mean_ns "$steady" "${steady//100/109}"
accepts "compare: much better" compared mean_ns "$steady" "${steady//100/50}"
accepts "compare: worse within the noise" compared p99_ns "$noisy" "${steady//100/129}"
rejects "compare: worse beyond the noise" '^1 of 1 loads' compared p99_ns "$noisy" "${steady//100/131}"
rejects "compare: today's noise is no excuse" '^1 of 1 loads' compared p99_ns "$steady" '100 100 150 150 300'
EDIT=10d rejects "compare: a run is missing" 'has failed: n x today' compared mean_ns "$steady" "$steady"
EDIT='1s/"failed":0/"failed":1/' rejects "compare: a proposal fails" 'has failed: n x released' \
	compared mean_ns "$steady" "$steady"
rejects "compare: an unknown cluster" 'is called 14' tools/bench/latency_compare.py --plan 1 "$tmp" 14
rejects "latency: an unknown load" 'is called writer-1' tools/bench/latency_plan.py writer-1

# trace BEGIN END: writes a 5 s trace with a heartbeat of node 1 every 20 ms from BEGIN to END.
trace() {
	local t n
	mkdir -p "$tmp/hold"
	{
		echo ' sh-1 [000] ..... 100.000000: tracing_mark_write: hold-begin'
		for ((t = $1; t < $2; t += 20)); do
			for n in 2 3; do
				printf ' raft-1 [000] ..... %d.%03d000: raft_msg: group=g node=%d in heartbeat from=1\n' \
					$((100 + t / 1000)) $((t % 1000)) $n
			done
		done
		echo ' sh-1 [000] ..... 105.000000: tracing_mark_write: hold-end'
	} >"$tmp/hold/trace-20-1"
}
# held: succeeds if hold_report.py accepts the trace, given that the leader kept its term.
held() {
	echo '{"system":"raft.ko","storage":"mem","stress":"none","what":"hold","host_load":1,"heartbeat":20,"try":1,"held":true,"leader":1}' \
		>"$tmp/hold/runs.jsonl"
	tools/bench/hold_trace.py "$tmp/hold" >"$tmp/hold/out"
	mv "$tmp/hold/out" "$tmp/hold/runs.jsonl"
	tools/bench/hold_report.py "$tmp/hold" | tee /dev/stderr | grep -q 'raft.ko 20,'
}
trace 0 5000
accepts "hold: a leader that is heard" held
trace 0 1000
rejects "hold: a leader that falls silent until the end" 'raft.ko > 20' held
trace 4000 5000
rejects "hold: a leader that is silent at first" 'raft.ko > 20' held
trace 0 0
rejects "hold: a leader that nobody hears" 'raft.ko > 20' held
rm "$tmp/hold/trace-20-1"
rejects "hold: nothing was traced" 'raft.ko > 20' held
for try in '"held":true' '"held":false' '"held":true' '"held":false,"cannot":"no leader"'; do
	echo '{"system":"etcd","storage":"mem","stress":"none","what":"hold","heartbeat":20,'"$try}"
done >"$tmp/hold/runs.jsonl"
accepts "hold: each try counts" tools/bench/hold_report.py "$tmp/hold"
says '1 of 3 \(1 did not start\)'

tap_done
