#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# released_test.sh - checks how the tests of the supported releases are selected. A clone that lacks
# those releases must skip them. Otherwise, a test may be left out only if the work tree has an
# identical one. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh
listed() { sed -nE 's/^(0\.\S+) +([0-9a-f]{7,}) .*/\1 \2/p' Documentation/releases.rst | head -n ${#RELEASES[@]} | xargs; }
accepts "releases.rst names the same commits" test "$(listed)" = "${RELEASE_TABLE[*]}"

copy tests/tap.sh tests/released/{run.sh,upgrade-guest.sh,versions.sh,distinct.py} tests/scenarios/released tools/lab/lib.sh
cd "$tmp/tree" || exit 2
accepts "a missing release is skipped" tests/released/run.sh sim quick
says "${RELEASES[0]} [#] SKIP missing .*unshallow"

cases=tests/module/cases/raftctl/some.sh
stand_in $cases 'SIZE=1
t_helped() { helper; }
t "one" t_helped
t_guided() { follow Documentation/why.rst; }
t "two" t_guided'
stand_in tests/module/shared.sh $'helper() { inner; }\ninner() { old; }'
for file in README.md Documentation/why.rst tests/tools/{lib,keys}.sh; do stand_in "$file" old; done
git init -q && git add . && git -c user.name=x -c user.email=x commit -qm x

# runs TESTS FILE EDIT: applies the sed script EDIT to FILE. distinct.py must then select
# exactly TESTS from the mock release, because they differ from the tests of the work tree.
runs() { git checkout -q .; sed -i "$3" "$2"; tests/released/distinct.py HEAD | xargs | diff - <(echo "$1"); }
accepts "distinct.py: a comment changes nothing" runs '' $cases '1a # new'
accepts "distinct.py: a changed case" runs t_helped $cases 's/helper/other/'
accepts "distinct.py: a deleted case" runs t_helped $cases /t_helped/d
accepts "distinct.py: a changed helper of a helper" runs t_helped tests/module/shared.sh s/old/new/
accepts "distinct.py: a changed variable" runs 't_helped t_guided' $cases s/=1/=2/
accepts "distinct.py: a changed recipe" runs t_guided Documentation/why.rst s/old/new/
accepts "distinct.py: a changed host script" runs keys tests/tools/lib.sh s/old/new/
tap_done
