#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# check.sh - runs the steps of a tier, one for each CPU at a time, and counts their results.
#
#   check.sh [--full | --long] [STEP...]      all steps of the tier, or the named ones
#
# A step is a function of steps.sh, and prints TAP into build/check/STEP.log. It also fails if it
# exits non-zero without a "not ok" line, reports no test, or does not report as many as its plan says.
#
# The full and the long tier record each step that passes. Until a file of the tree changes, a
# repeated call counts the recorded results, and runs only the other steps. Named steps always run.
# It also names the steps that failed in earlier calls, because a second try can hide a rare bug.
set -u
cd "$(dirname "$0")/.." || exit 2
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh

# STEP:TIER runs from that tier on; a bare STEP runs in all tiers.
# These run one after the other, and all later steps need them.
SETUP=(deps kernels programs)
# These run side by side. The slowest come first, so that the CPUs finish together.
PARALLEL=(targets:full cases-sim build cases-vm old-tests:full ports:full histories
	arm64:full s390x:long readme:full
	mutants:full tool-mutants:full lab:full logwrites:full poweroff:full etcd-nodes:full module-um
	drill cases-real style models:full upgrade fence unit count:full latency:full newest:full formats fuzz cliffs
	crowd:full preempt-rt:full kunit tools etcd harness scenarios module-net:full purity released network no-ipv6 alarms floors)
# These need the whole machine.
SERIAL=({build-across,deb,kunit-debug,memory,module-{mutants,windowed,keyed,debug},races}:long
	{fence-vms,nginx,bench-hosts,demo}:long)

TIER=quick only=() out=build/check lanes=$(nproc)
for word; do
	case $word in
	--full | --long) TIER=${word#--} ;;
	*)
		[[ " ${SETUP[*]} ${PARALLEL[*]%:*} ${SERIAL[*]%:*} " == *" $word "* ]] ||
			die "no step is called $word; the steps are: ${SETUP[*]} ${PARALLEL[*]%:*} ${SERIAL[*]%:*}"
		only+=("$word")
		;;
	esac
done
# Without the step programs, two steps could build the same file at once.
[ ${#only[@]} -lt 2 ] || only+=(programs)
# Replace the jobserver of `make check`.
MAKEFLAGS=-j$(nproc)
export TIER MAKEFLAGS HOSTFLAGS_EXTRA=-Werror LC_ALL=C PYTHONDONTWRITEBYTECODE=1
use_ccache
mkdir -p $out
passed=0 failed=0 skipped=0 failures='' left_to_full=() failed_before=()
declare -A pid=() began=()

# A hash of the names, modes and contents of all files, committed or not. Empty outside a git clone.
tree_id() {
	local files
	mapfile -d '' files < <(git ls-files -zco --exclude-standard 2>/dev/null | sort -z)
	[ ${#files[@]} = 0 ] || { stat -c '%a %n' "${files[@]}"; sha1sum "${files[@]}"; } 2>/dev/null | sha1sum | cut -c1-16
}
# The quick tier has no records, so .ci/run never reuses a result.
tree=''
[ "$TIER" = quick ] || tree=$(tree_id)
records=$out/passed/$tree/$TIER
if [ -n "$tree" ]; then
	mkdir -p "$records"
	find $out/passed -mindepth 1 -maxdepth 1 ! -name "$tree" -exec rm -r {} +
	mapfile -t failed_before < <(compgen -G "$records/*.failed")
fi

# wanted STEP[:TIER]
wanted() {
	[ ${#only[@]} = 0 ] || { [[ " ${only[*]} " == *" ${1%:*} "* ]]; return; }
	case $TIER:${1#*:} in
	quick:full) left_to_full+=("${1%:*}"); return 1 ;;
	quick:long | full:long) return 1 ;;
	esac
}

# Each step has its own process group, so that an interrupt can end its virtual machines, too.
start() {
	rm -f "$records/$1"
	set -m
	tests/steps.sh "${1//-/_}" >"$out/$1.log" 2>&1 </dev/null &
	set +m
	pid[$1]=$! began[$1]=$SECONDS
}
trap 'kill -- "${pid[@]/#/-}" 2>/dev/null; exit 130' INT TERM HUP

indent() { cut -c1-200 | sed 's/^/      /'; }

# count STEP PASSED FAILED SKIPPED TIME
count() {
	passed=$((passed + $2)) failed=$((failed + $3)) skipped=$((skipped + $4))
	printf '== %-12s %s passed, %s failed, %s skipped, %s\n' "$@"
}

# recorded STEP: counts the record of a step, if there is one to use.
recorded() {
	local p s seconds
	[[ ${#only[@]} = 0 && " ${SETUP[*]} " != *" $1 "* && -s $records/$1 ]] || return
	read -r p s seconds <"$records/$1"
	count "$1" "$p" 0 "$s" "$seconds s in an earlier call"
}

# report STEP STATUS
report() {
	local name=$1 log=$out/$1.log problem p f s seconds=$((SECONDS - began[$1]))
	if ! grep -aq '^not ok\b' "$log"; then
		problem=$(tap_problem "$2" "$(grep -ac '^ok\b' "$log")" "$(grep -axE '1\.\.[0-9]+' "$log" | xargs)")
		[ -z "$problem" ] || tap_fail "$name $problem" >>"$log"
	fi
	f=$(grep -ac '^not ok\b' "$log")
	s=$(grep -ac '^ok\b.*# *SKIP' "$log")
	p=$(($(grep -ac '^ok\b' "$log") - s))
	count "$name" "$p" "$f" "$s" "$seconds s"
	sed -nE 's/^ok\b.*# *SKIP *(\S+\.scn:[0-9]+: )?/skipped: /p' "$log" | sort | uniq -c | sed 's/^ *//' | indent
	if [ "$f" = 0 ]; then
		[ -z "$tree" ] || [ "$(tree_id)" != "$tree" ] || echo "$p $s $seconds" >"$records/$name"
		return
	fi
	[ -z "$tree" ] || cp "$log" "$records/$name.failed"
	failures+="$(sed -nE "/^not ok\b/s/^/$name: /p" "$log" | head -20)"$'\n'
	{
		echo "--- around the failures in $log:"
		grep -a -B 10 -A 40 '^not ok\b' "$log" | head -n 150
	} | indent
}

# wait_until_fewer N: until fewer than N steps run. Every 30 s, shows the last line of each.
next_progress=10
wait_until_fewer() {
	local name
	while [ ${#pid[@]} -ge "$1" ]; do
		sleep 0.2
		for name in "${!pid[@]}"; do
			if ! kill -0 "${pid[$name]}" 2>/dev/null; then
				wait "${pid[$name]}"
				report "$name" $?
				unset "pid[$name]"
			elif [ $SECONDS -ge $next_progress ]; then
				echo "... $name: $(tail -n 1 "$out/$name.log" | tr -d '\r' | cut -c1-110)" | indent
			fi
		done
		[ $SECONDS -lt $next_progress ] || next_progress=$((SECONDS + 30))
	done
}

# run_steps LANES STEP[:TIER]...
run_steps() {
	local step
	for step in "${@:2}"; do
		wanted "$step" && ! recorded "${step%:*}" || continue
		wait_until_fewer "$1"
		start "${step%:*}"
	done
	wait_until_fewer 1
}

for step in "${SETUP[@]}"; do [ $failed != 0 ] || run_steps 1 "$step"; done
if [ $failed = 0 ]; then
	run_steps "$lanes" "${PARALLEL[@]}"
	run_steps 1 "${SERIAL[@]}"
else
	echo "The setup failed, so no test has run."
fi
if [ ${#left_to_full[@]} != 0 ]; then
	echo "Skipped, and left to make check-full: ${left_to_full[*]}."
	echo "It also has all cases of the module, more kernels and seeds, and all released versions."
	skipped=$((skipped + ${#left_to_full[@]}))
fi
for log in "${failed_before[@]}"; do
	echo "$(basename "$log" .failed) failed in an earlier call on this tree: see $log"
done
printf '%s' "$failures"
printf 'took %s s; logs are in %s\n' $SECONDS "$out"
printf '%s passed, %s failed, %s skipped\n' $passed $failed $skipped
[ $failed = 0 ] && [ $passed -gt 0 ]
