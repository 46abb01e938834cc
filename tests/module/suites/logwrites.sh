#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# logwrites.sh - tests the crash consistency of a running node. logwrites-guest.sh records its disk
# writes under load on Debian's stock kernel. build/logwrites then simulates a power failure at each
# flush, and in random states between flushes. TAP on stdout.
#
#   [ROUNDS=1] [SECONDS_OF_LOAD=10] [POINTS=24] [LEAST=2000] [SEED=N] logwrites.sh
#
# The checker must reject two recordings of a deliberately broken module, and a good recording with
# a falsified trace. POINTS is the number of prefixes, and of subsets, to try for each write. A good
# recording must yield at least LEAST states. The recordings are kept in build/logwrites.out.
set -eu
cd "$(dirname "$0")/../../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
POINTS=${POINTS:-24} LEAST=${LEAST:-2000}
export ROUNDS=${ROUNDS:-1} SECONDS_OF_LOAD=${SECONDS_OF_LOAD:-10} SEED=${SEED:-$((RANDOM + 1))}
echo "# SEED=$SEED"
make -s build/logwrites build/logwrites-load
out=build/logwrites.out
rm -rf $out
mkdir -p $out

what=(good nosync unordered)
disks=()
for i in "${!what[@]}"; do
	truncate -s 2M "$out/$((i + 1)).disk"
	truncate -s 2G "$out/$((i + 1)).log"
	disks+=(--disk "$out/$((i + 1)).disk" --disk "$out/$((i + 1)).log")
done
rc=0
tools/lab/boot.sh -t $((600 + 180 * ROUNDS)) "${disks[@]}" -o $out \
	tests/module/suites/logwrites-guest.sh "${what[@]}" >$out/guest 2>&1 || rc=$?
if [ $rc != 0 ]; then
	tap_fail "the recordings: exit code $rc" $out/guest
	exit 1
fi

result() { tap_result "$1" "$2" $out/verdict; }

# replay CODE I TRACE [OPTION...]: succeed if the replay of recording I exits with CODE.
replay() {
	local want=$1 i=$2 trace=$3 rc=0
	shift 3
	build/logwrites -s "$SEED" -n "$POINTS" "$@" "$out/$i.disk" "$out/$i.log" "$out/$trace" >$out/verdict 2>&1 || rc=$?
	[ $rc = "$want" ]
}

# A good recording must pass, and must contain acknowledgments, votes, truncations and boots.
good() {
	replay 0 "$1" "$1.trace" -m "$LEAST" && ! grep -qE '\b0 (acknowledged|votes|truncations|boots)' $out/verdict
}

# forged NAME SED-SCRIPT REASON: recording 1 with an edited trace must be rejected for REASON.
forged() {
	local rc=0
	sed -E "$2" $out/1.trace >$out/forged.trace
	{ replay 1 1 forged.trace && grep -qE "^lost: .*$3" $out/verdict; } || rc=1
	result $rc "a trace with $1 is rejected"
}

for i in "${!what[@]}"; do
	name=${what[i]} rc=0
	i=$((i + 1))
	if [ "$name" = good ]; then
		good $i || rc=1
		result $rc "the power fails in recording $i: $(tail -n 1 $out/verdict)"
	else
		replay 1 $i $i.trace || rc=1
		result $rc "broken on purpose, $name, is rejected: $(grep -m 1 '^lost' $out/verdict || :)"
	fi
done
last=$(grep ': ack ' $out/1.trace | tail -n 1)
forged "a command that nobody tried" '0,/: try /{/: try /d}' 'invented'
# Match only granted votes, because the first vote response may be a rejection.
granted=' out vote-resp .* flags=$'
forged "two votes in a term" "0,/$granted/{/$granted/{p;s/ to=[0-9]+ / to=9 /}}" 'voted for'
forged "an acknowledgment that is too early" "0,/: ack /{/: ack /i\\$last
}" 'the log ends'
forged "a vote that was not written" "0,/$granted/{/$granted/s/ term=([0-9]+)/ term=90\1/}" 'it spoke in'
tap_done
