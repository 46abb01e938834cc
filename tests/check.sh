#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check.sh - owns what `make check` runs, in which order, and the count at the end.
#
#   check.sh [--long] [STEP...]      all steps, or the named ones
#
# A step prints TAP: "ok - name", "not ok - name", "ok - name # SKIP reason"; numbers
# after ok are optional. A step that exits non-zero without a "not ok" line counts as
# one failure; one that prints no line at all too. Output goes to build/check/STEP.log.
#
# Many steps keep one processor busy, or wait. So a queue of steps runs beside the others.
set -u
top=$(cd "$(dirname "$0")/.." && pwd)
cd "$top" || exit 2
# No jobserver of a `make check`; all that is compiled from here on may not warn.
MAKEFLAGS=-j$(nproc)
export MAKEFLAGS HOSTFLAGS_EXTRA=-Werror LC_ALL=C
out=build/check
mkdir -p $out
long='' only=() known=()
for a in "$@"; do
	case $a in
	--long) long=1 ;;
	*) only+=("$a") ;;
	esac
done
passed=0 failed=0 skipped=0 t0=$SECONDS
failures=''	# once more at the end: the middle of a long output gets lost

count() { grep -cE "$1" "$2" || true; }

# What a step said before it failed, and why, and its last words.
explain() {
	echo "      --- around what failed in $1:"
	grep -a -B 4 -A 40 -E '^not ok\b' "$1" | cut -c1-200 | head -n 150 | sed 's/^/      /'
	echo "      --- its end:"
	tail -n 15 "$1" | cut -c1-200 | sed 's/^/      /'
}

wanted() {
	known+=("$1")
	[ ${#only[@]} = 0 ] || [[ " ${only[*]} " == *" $1 "* ]]
}

# run NAME CMD...: its output and, in NAME.end, how it ended after how many seconds.
run() {
	local t=$SECONDS
	"${@:2}" >"$out/$1.log" 2>&1 </dev/null
	echo "$? $((SECONDS - t))" >"$out/$1.ending"
	mv "$out/$1.ending" "$out/$1.end"
}

# report NAME PID...: the result of a step that one of these processes runs. Until it has ended,
# a line now and then shows that it lives.
report() {
	local name=$1 log=$out/$1.log rc seconds n=0 p f s
	while kill -0 "${@:2}" 2>/dev/null && [ ! -e "$out/$name.end" ]; do
		sleep 0.2
		n=$((n + 1))
		[ $((n % 150)) -ne 0 ] ||
			printf '      ... %s, %s s: %s\n' "$name" $((n / 5)) "$(tail -n 1 "$log" 2>/dev/null | tr -d '\r' | cut -c1-90)"
	done
	read -r rc seconds 2>/dev/null <"$out/$name.end" || rc=killed seconds=$((n / 5))
	touch "$log"
	f=$(count '^not ok\b' "$log")
	s=$(count '^ok\b.*# *SKIP' "$log")
	p=$(($(count '^ok\b' "$log") - s))
	if [ "$rc" != 0 ] && [ "$f" = 0 ]; then
		echo "not ok - $name exited with $rc" | tee -a "$log"
		f=1
	elif [ $((p + f + s)) = 0 ]; then
		echo "not ok - $name said nothing" | tee -a "$log"
		f=1
	fi
	grep -aE '^not ok\b' "$log" | head -20
	[ "$f" = 0 ] || failures+="$(sed -nE "/^not ok\b/s/^/$name: /p" "$log" | head -20)"$'\n'
	grep -aE '^ok\b.*# *SKIP' "$log" | sed 's/^/      /' | head -60
	[ "$f" = 0 ] || explain "$log"
	passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
	printf '   %-12s %s passed, %s failed, %s skipped, %s s\n' "$name" "$p" "$f" "$s" "$seconds"
}

# step NAME CMD...: returns when it has ended.
step() {
	wanted "$1" || return 0
	rm -f "$out/$1.end"
	printf '== %-12s %s\n' "$1" "${*:2}"
	run "$@" &
	report "$1" $!
}

# beside NAME CMD...: a step for the queue.
queue=() lanes=()
beside() {
	wanted "$1" || return 0
	rm -rf "$out/$1.end" "$out/$1.taken"
	printf '== %-12s %s, beside the next\n' "$1" "${*:2}"
	queue+=("$*")
}

# aside: one more lane takes steps from the queue, one at a time.
aside() {
	local words
	for words in ${queue[@]+"${queue[@]}"}; do
		kill -0 $$ 2>/dev/null || exit		# nobody waits any more
		mkdir "$out/${words%% *}.taken" 2>/dev/null || continue
		# shellcheck disable=SC2086
		run $words
	done &
	lanes+=($!)
}

# together: returns when the queue is done. A second lane helps, so that no processor is idle.
together() {
	local words
	aside
	for words in ${queue[@]+"${queue[@]}"}; do report "${words%% *}" "${lanes[@]}"; done
	queue=()
}

step deps tests/steps.sh deps
step build tests/steps.sh build "${long:+long}"
# A machine with one processor; it builds its kernel if need be.
beside module-cases tests/steps.sh module_cases
[ -n "$long" ] || beside module-admin tests/steps.sh module_admin
# Clients, elections and the power take their time whatever the processors do.
[ -n "$long" ] || beside poweroff tests/steps.sh poweroff
beside logwrites tests/steps.sh logwrites"${long:+_long}"
beside histories tests/steps.sh histories"${long:+_long}"
[ -n "$long" ] || beside module-tools tests/steps.sh module_tools
aside
step style tests/style.sh
step purity tests/purity.sh
step unit tests/steps.sh unit
step etcd tests/steps.sh etcd"${long:+_long}"
step scenarios tests/steps.sh scenarios
step network tests/steps.sh network
step released tests/steps.sh released
step upgrade tests/steps.sh upgrade "${long:+long}"
step mutants tests/steps.sh mutants
step models tests/steps.sh models "${long:+long}"
step fuzz tests/steps.sh fuzz "${long:+long}"
step formats tests/steps.sh formats "${long:+long}"
step kunit tests/steps.sh kunit um
step module-um tests/steps.sh module_um
step module-net tests/steps.sh module_network
step fence tests/module/suites/fence.sh
step no-ipv6 tests/module/suites/no-ipv6.sh
step module-vm tests/steps.sh module_vm"${long:+_long}"
step newest tests/steps.sh module_newest "${long:+long}"
together
step guard tests/steps.sh guard
if [ -n "$long" ]; then
	step build-across tests/steps.sh build_across
	step deb tests/steps.sh deb long
	step kunit-debug tests/steps.sh kunit um-debug
	step memory tests/steps.sh memory
	step module-mutants tests/steps.sh module_mutants
	step module-windowed tests/steps.sh module_windowed
	step module-keyed tests/steps.sh module_keyed
	step module-debug tests/steps.sh module_debug
	step poweroff tests/steps.sh poweroff_long
	step races tests/steps.sh races
	step machines tests/steps.sh machines
	step fence-vms tests/module/suites/fence-vms.sh
	step nginx tests/steps.sh nginx
	step demo tests/steps.sh demo 1
	step demo-vms tests/steps.sh demo 3
fi
for a in ${only[@]+"${only[@]}"}; do
	[[ " ${known[*]} " == *" $a "* ]] && continue
	echo "not ok - no step is called $a"
	failed=$((failed + 1))
done
printf '%s' "$failures"
printf 'took %s s; logs are in %s\n' $((SECONDS - t0)) "$out"
printf '%s passed, %s failed, %s skipped\n' $passed $failed $skipped
[ $failed = 0 ] && [ $passed -gt 0 ]
