#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [PART...] - measures which lines of the module the tests run, in build/coverage.
#
# A PART is simulator, unit, kunit, scenarios (on the module), fence, no-ipv6, or a file of cases
# such as cluster/basics. The default is all of them. A part that has passed is repeated only if the
# module or its own tests change.
set -eu -o pipefail
shopt -s nullglob
cd "$(dirname "$0")/../.."
out=$PWD/build/coverage

all_parts() {
	local machine
	echo simulator unit kunit scenarios fence no-ipv6
	for machine in sim real vm; do tests/module/plan.py files $machine; done | sort -u
}

tests_of() {
	case $1 in
	simulator) echo tools/sim tests/scenarios ;;
	unit) echo tests/unit kmod/tests ;;
	kunit) echo kmod/tests ;;
	scenarios) echo tools/lab/run tests/scenarios ;;
	fence | no-ipv6) echo tests/module/suites/"$1"*.sh ;;
	*) echo "tests/module/cases/$1.sh" ;;
	esac
}

checksum() { find "$@" -type f -exec sha1sum {} + | sort | sha1sum; }

simulator() {
	local window
	make -s build/raft-sim-coverage
	for window in '' 0 3; do
		tests/scenarios/list.sh | xargs build/raft-sim-coverage run ${window:+--window $window}
	done
	build/raft-sim-coverage run tests/scenarios/network/*.scn
	TIER=ci tests/steps.sh random_runs build/raft-sim-coverage
}

unit() {
	local program
	make -s unit-coverage
	for program in build/unit-coverage/*; do "$program"; done
}

# on_host DIR COMMAND...: leaves the counters of COMMAND in DIR/host.info.
on_host() {
	mkdir -p build/obj/coverage
	lcov -q --zerocounters -d build/obj/coverage
	"${@:2}"
	lcov -q --capture -d build/obj/coverage/kmod -b . -o "$1/host.info"
}

# in_guest DIR COMMAND...: leaves the counters of COMMAND in DIR, in a folder for each unload.
in_guest() {
	local file
	RAFT_COVERAGE=$1 RAFT_KO=$out/module/raft.ko RAFT_TOOLS=$PWD/build "${@:2}"
	for file in "$1"/*.gcda; do
		[ -d "${file%-*}" ] || mkdir "${file%-*}"
		mv "$file" "${file%-*}/${file##*-}"
	done
	compgen -G "$1/*/main.gcda" >/dev/null || { echo "the module has saved no counters"; return 1; }
}

# measure PART DIR
measure() {
	case $1 in
	simulator | unit) on_host "$2" "$1" ;;
	kunit) in_guest "$2" tests/kunit.sh ;;
	scenarios) in_guest "$2" tests/steps.sh module_um '*/fig*' '*/pitfall[01]*' ;;
	fence | no-ipv6) in_guest "$2" "tests/module/suites/$1.sh" ;;
	*) TEST_FAULTS=1 in_guest "$2" tests/module/host.sh um "$1" ;;
	esac
}

tools/lab/deps.sh build um cases coverage
echo "building the programs, and the module with counters"
make -s guest-programs
tests/coverage/module.sh "$out/module"
sources=$(checksum Kbuild kmod uapi tests/coverage/{dump.h,module.sh} ! -path 'kmod/tests/*')
failed=0 passed=()
parts=${*:-$(all_parts)}
for part in $parts; do
	dir=$out/parts/${part/\//.} start=$SECONDS
	# shellcheck disable=SC2046
	inputs="$sources $(checksum $(tests_of "$part"))"
	if ! grep -qsxF "$inputs" "$dir/passed"; then
		rm -rf "$dir"
		mkdir -p "$dir"
		# A condition around the subshell would disable its set -e.
		set +e
		(set -e; measure "$part" "$dir"; echo "$inputs" >"$dir/passed") >"$dir/log" 2>&1
		set -e
		echo "== $part, $((SECONDS - start)) s"
	fi
	if [ -e "$dir/passed" ]; then passed+=("$dir"); else
		echo "$part failed, and is not counted: see $dir/log" >&2
		failed=1
	fi
done
tests/coverage/report.sh "${passed[@]}"
exit $failed
