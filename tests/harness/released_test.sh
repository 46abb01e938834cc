#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# released_test.sh - checks how tests of released versions are selected. A clone that lacks those
# versions must skip their tests. Otherwise, a release's test may be left out only if a newer
# version has an identical test. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# shellcheck source=tests/released/select.sh
. tests/released/select.sh
accepts "a release is since itself" is_since 0.4 0.4
accepts "... and since its predecessor" is_since 0.3 0.4
accepts "... and since the oldest" is_since "${RELEASES[-1]}" 0.4
rejects "... but not since its successor" '' is_since 0.5 0.4
accepts "0.10 is since 0.9" is_since 0.9 0.10
rejects "... and 0.9 is not since 0.10" '' is_since 0.10 0.9
misspelt() { is_before 0.40 0.4 || :; }
rejects "a misspelt release ends the script" 'no release is called 0.40' misspelt

tests=("${UPGRADE_CASES[@]}" "${RELEASED_SCENARIOS[@]}")
in_tier() { local release; for release in "${RELEASES[@]}"; do selected "$1" "$release" "${@:2}"; done; }
accepts "the full tier runs each case and scenario with some release" \
	diff <(in_tier full "${tests[@]}" | sort -u) <(printf '%s\n' "${tests[@]}" | sort -u)
runs_with() { [ "$(in_tier "$2" "$3" | wc -l)" = "$1" ]; }
accepts "a mixed group runs with three releases in the full tier" runs_with 3 full t_rolling
accepts "... and with all in the long tier" runs_with ${#RELEASES[@]} long t_rolling
accepts "... or with one, if it applies to none of the three" runs_with 1 full t_etcd_old_jump
accepts "a stored file is opened for each release" runs_with ${#RELEASES[@]} full t_resize
listed() { sed -nE 's/^(0\.\S+) +([0-9a-f]{7,}) .*/\1 \2/p' Documentation/releases.rst | xargs; }
accepts "releases.rst names the same commits" test "$(listed)" = "${RELEASE_TABLE[*]}"

copy tests/tap.sh tests/released/{run.sh,select.sh,upgrade-guest.sh,versions.sh,distinct.py} tests/scenarios/released tools/lab/lib.sh
cd "$tmp/tree" || exit 2
accepts "a missing release is skipped" tests/released/run.sh sim quick
says '0.1.20261127 [#] SKIP missing .*unshallow'

cases=tests/module/cases/raftctl/some.sh
stand_in $cases 'SIZE=1
t_helped() { helper; }
t "one" t_helped
t_guided() { follow Documentation/why.rst; }
t "two" t_guided'
stand_in tests/module/shared.sh $'helper() { inner; }\ninner() { old; }'
for file in README.md Documentation/why.rst tests/tools/{lib,keys}.sh; do stand_in "$file" old; done
git init -q && git add . && git -c user.name=x -c user.email=x commit -qm x

# runs TESTS FILE EDIT [NEWER]: applies the sed script EDIT to FILE. distinct.py must then select
# exactly TESTS from the mock release, because they differ from the tests of all newer versions.
runs() { git checkout -q .; sed -i "$3" "$2"; tests/released/distinct.py HEAD "${@:4}" | xargs | diff - <(echo "$1"); }
accepts "distinct.py: a comment changes nothing" runs '' $cases '1a # new'
accepts "distinct.py: a changed case" runs t_helped $cases 's/helper/other/'
accepts "distinct.py: ... that a newer release still has" runs '' $cases 's/helper/other/' HEAD
accepts "distinct.py: a deleted case" runs t_helped $cases /t_helped/d
accepts "distinct.py: a changed helper of a helper" runs t_helped tests/module/shared.sh s/old/new/
accepts "distinct.py: a changed variable" runs 't_helped t_guided' $cases s/=1/=2/
accepts "distinct.py: a changed recipe" runs t_guided Documentation/why.rst s/old/new/
accepts "distinct.py: a changed host script" runs keys tests/tools/lib.sh s/old/new/
tap_done
