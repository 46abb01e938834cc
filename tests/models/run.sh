#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [--long] [MODEL...] - checks the models in this directory with spin. Prints TAP.
#
# The header of each .pml file lists its runs, one per line. WORDS are arguments for spin:
#
#   holds: WORDS		REMARK	an exhaustive search must violate no assertion
#   long: WORDS		REMARK	the same with more terms, entries, ...; only with --long
#   fails: WORDS	REMARK	without one of the premises: spin must find a broken assertion
#
# A tab precedes the remark. A search that runs out of time or memory counts as a failure.
set -eu -o pipefail
cd "$(dirname "$0")"
# shellcheck source=tests/tap.sh
. ../tap.sh

# search MODEL MIB SECONDS O SLOTS WORDS...: build and run the verifier, with 2^SLOTS hash slots. O
# is the optimization level: most searches take less time than optimizing would.
search() {
	local model=$1 mib=$2 limit=$3 o=$4 slots=$5
	shift 5
	spin -a "$@" "$model" &&
		clang "-O$o" -w -DSAFETY -DMEMLIM="$mib" -o pan pan.c &&
		timeout -s INT "$limit" ./pan -m200000 "-w$slots"
}

is_right() {
	if [ "$1" = fails ]; then
		grep -q 'assertion violated' log
	else
		grep -q 'errors: 0$' log &&
			! grep -qE 'not completed|too small|out of memory|Interrupted' log
	fi
}

# one MODEL KIND WORDS: print one TAP line. On failure, add spin's output and the error trail.
one() {
	local model=$1 kind=$2 words bounds=(2000 300 0 20) t=$SECONDS status=0
	read -ra words <<<"${3%%$'\t'*}"
	[ "$kind" != long ] || bounds=(8000 3000 2 24)
	cp -- *.pml *.inc "$dir"
	cd "$dir"
	search "$model" "${bounds[@]}" "${words[@]}" >log 2>&1 || :
	is_right "$kind" || status=1
	{
		tap_result $status "${model%.pml} $kind: ${3//$'\t'/ } # $(awk '/states, stored/ { print $1 }' log) states, $((SECONDS - t)) s"
		if [ $status != 0 ]; then
			awk '!/^Depth=/ && n++ < 40' log
			[ ! -e "$model.trail" ] || spin -t "${words[@]}" "$model" | head -n 100
		fi
	} >out
	cat out
	return $status
}

if [ "${1:-}" = --one ]; then
	dir=$(mktemp -d)
	trap 'rm -rf "$dir"' EXIT
	one "$2" "$3" "$4"
	exit
fi
kinds='holds|fails'
[ "${1:-}" != --long ] || { kinds+='|long'; shift; }
[ $# -gt 0 ] || set -- *.pml
for model; do
	for kind in holds fails; do
		grep -qE "^ \* $kind: " "$model" || { tap_fail "$model says nothing that $kind"; exit 1; }
	done
done
echo "1..$(cat "$@" | grep -cE "^ \* ($kinds): ")"
sed -snE "/^ \* ($kinds): +(.*)/{F;s//\1\n\2/p}" "$@" |
	xargs -d '\n' -n 3 -P "$(nproc)" ./run.sh --one
