#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# page.sh - the page from raft-sim run --html has the whole trace, is self-contained, and names the
# faulty node. TAP on stdout. $SIM is the simulator.
set -u
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/runner/needs.sh
. "$top/tests/runner/needs.sh"
SIM=${SIM:-$top/build/raft-sim}
cd "$top" || exit 2

run "$SIM" run --html "$tmp/run.html" Documentation/partition.scn
is "$rc $(cat "$tmp/out")" "0 ok Documentation/partition.scn" "a run as a page"
is "$(grep -cE "is leader, term [12]," "$tmp/run.html" | sed 's/^[1-9][0-9]*$/some/')" some "... has who led"
"$SIM" run --trace Documentation/partition.scn | sed '$d;s/^ *//;s/</\\x3c/g' >"$tmp/trace"
is "$(sed 's/^ *//' "$tmp/run.html" | grep -cxFf "$tmp/trace")" "$(wc -l <"$tmp/trace")" "... and each line of the trace"
is "$(grep -cE '(src|href)=|@import|url\(|fetch\(|https?:' "$tmp/run.html")" 0 "... and needs nothing else"
printf '%s\n' 'nodes 1' 'start all' 'elect 1' 'settle' 'propose 1 </script><b>x' settle >"$tmp/words.scn"
run "$SIM" run --html "$tmp/words.html" "$tmp/words.scn"
is "$rc $(grep -c '</script>' "$tmp/words.html")" "0 2" "a command cannot write into the page"
run "$SIM" run --html "$tmp/none/x.html" Documentation/partition.scn
is "$rc $(cat "$tmp/out")" "1 $tmp/none/x.html: No such file or directory" "a page that cannot be written"
run "$SIM" run --html "$tmp/x.html" Documentation/partition.scn Documentation/partition.scn
is "$rc" 2 "a page of two runs is refused"

troubles() { "$SIM" run --html "$tmp/$1.html" "tests/scenarios/trouble/$1.scn" >"$tmp/err" && node tests/tools/page.js "$tmp/$1.html"; }
if needs "the pages say who is in trouble" nodejs; then
	is "$(troubles disk)" "node 3 waits for its disk" "the page of a slow disk"
	is "$(troubles off)" "node 3 is off" "the page of a node that is off"
	is "$(troubles partition)" "node 1 is cut off from the majority" "the page of a partition"
	is "$(troubles full)" "node 3 has stopped (no room on its disk)" "the page of a full disk"
	is "$(troubles lag)" "node 3 lags" "the page of a node that lags"
	cat tools/lib/page.html - >"$tmp/recorded.html" <<-END
		0.000000 node 1 is leader, term 1798547352999, last 1, durable 1, committed 1
		0.000000 node 3: state DEAF: it sends, but receives nothing
		$(printf '%s00.000000 send 1 -> 3 heartbeat term 1798547352999\n' 1 2 3 4)
		800.000000 node 1 is leader, term 1798547353000, last 1, durable 1, committed 1
		900.000000 the recording ends
		</script>
	END
	is "$(node tests/tools/page.js "$tmp/recorded.html")" "node 3 DEAF: it sends, but receives nothing" \
		"raftctl's diagnosis replaces the page's guess"
	is "$(node tests/tools/page.js "$tmp/recorded.html" 'nodeOf(1).states.map((s) => short(s.term))' | xargs)" "0 1 2" \
		"terms are counted from the first one"
	sed -i 's/^0.000000 node 3: state.*/0.000000 node 3 ends\n50.000000 node 3: state SILENT: nothing arrives/' "$tmp/recorded.html"
	is "$(node tests/tools/page.js "$tmp/recorded.html")" "node 3 is off" "no diagnosis hides that a node is down"
	sed -i 's/node 3 ends/node 3 is leader, term 1, last 1, durable 1, committed 1/' "$tmp/recorded.html"
	is "$(node tests/tools/page.js "$tmp/recorded.html" 'nodeOf(3).states.map((s) => s.up ? s.role : "down")' | xargs)" \
		"down leader down" "a silent leader on another machine is drawn as down"
fi
tap_done
