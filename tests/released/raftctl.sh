#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# raftctl.sh VERSION TEST... - runs a released version's own tests of raftctl against
# today's raftctl and module. A TEST is a script of tests/tools, such as keys, or a module case, such
# as t_create. distinct.py lists them. TAP on stdout.
#
# corrected.sed updates the tests that expect a bug which has since been fixed.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
. tests/runner/needs.sh
. tests/released/versions.sh
version=${1:?usage: raftctl.sh VERSION TEST...}
shift
: "${1:?which tests? tests/released/distinct.py lists them}"
tree=$PWD/build/released/$version/tree

unpack() {
	local file
	rm -rf "$tree"
	mkdir -p "$tree"
	git archive "$(commit_of "$version")" | tar -x -C "$tree"
	ln -s "$PWD/build" "$tree/build"
	# These files come with raftctl, and the tests compare them with its help.
	for file in raftctl.8 raftctl.bash-completion; do
		find "$tree/tools" -name $file -exec cp tools/raftctl/$file {} \;
	done
	# The daemons agree on the newest format, for which these tests wait.
	find "$tree/tests/module" -name '*.sh' -exec sed -i 's/stores format 3/stores format 4/' {} +
	# The tests of later versions need no corrections.
	is_before 0.4 "$version" || return 0
	find "$tree/tests" -name '*.sh' -exec sed -i -E --file=tests/released/{reworded,corrected}.sed {} +
}

# Before 0.3, the scripts printed no plan. Each gets one when it reaches its last line, which exits.
with_plan() {
	local wrapper=()
	[[ $1 != */lead.sh ]] || wrapper=(tests/runner/private-cgroup.sh)
	sed -i '$i echo "# the end"' "$1"
	"${wrapper[@]}" "$1" | awk '/^(not )?ok / { n++ } /^# the end$/ { print "1.." n; next } !/^1\.\./'
}

on_host() {
	[ "$1" != lead ] || needs_cgroups lead || return 0
	# 0.1+20261229 skips its tests of the metrics unless promtool is in the PATH.
	[ "$1" != watch ] || ! have prometheus || tools/lab/promtool.sh --version >/dev/null 2>&1
	PATH=$PATH:$CACHE tap_include "$1" with_plan "$tree/tests/tools/$1.sh"
}

on_module() {
	TEST_FAULTS=1 tap_include '' tap_at_least $# tools/lab/boot.sh um-sim --faults -m 1024 -t 900 \
		-e "TOP=$tree" "$tree/tests/module/run.sh" "$@"
}

make -s guest-programs build/standin.so
unpack
cases=()
for name; do
	if [[ $name == t_* ]]; then cases+=("$name"); else on_host "$name"; fi
done
[ ${#cases[@]} = 0 ] || on_module "${cases[@]}"
tap_done
