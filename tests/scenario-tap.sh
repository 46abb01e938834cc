#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# scenario-tap.sh MIN [WHERE] - turns the lines of `raft-sim run` and `lab run` into TAP,
# and fails if fewer than MIN scenarios passed. WHERE tells runs of the same files apart.
min=${1:?usage: scenario-tap.sh MIN [WHERE]}
what=${2:-simulator}
# shellcheck source=tests/tap.sh
. "$(dirname "$0")/tap.sh"
n=0
while IFS= read -r line; do
	case $line in
	"ok "*) tap_pass "$what: ${line#ok }"; n=$((n + 1)) ;;
	"skip "*)
		rest=${line#skip }
		tap_skip "$what: ${rest%%: *}" "${rest#*: }"
		;;
	*".scn:"*": "*) tap_fail "$what: $line" ;;
	*) echo "  $line" ;;
	esac
done
if [ $n -lt "$min" ]; then
	tap_fail "$what: only $n scenarios passed, $min are wanted"
fi
tap_done
