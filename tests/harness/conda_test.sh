#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# conda_test.sh - conda.sh installs once, and a missing package counts as a skip. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab/{conda,lib}.sh tests/{tap.sh,tools/lib.sh,ports/run.sh}
stand_in tools/lab/deps.sh :
export RAFT_CACHE=$tmp/cache PATH=$tmp/tree/bin:$PATH
# shellcheck disable=SC2016
creates='until [ "$1" = -p ]; do shift; done; mkdir -p "$2"'

stand_in bin/micromamba "$creates"
accepts "conda.sh: prints a prefix" test -d "$(tools/lab/conda.sh tool=1 2>/dev/null)"
stand_in bin/micromamba "$creates; exit 1"
accepts "conda.sh: installs only once" tools/lab/conda.sh tool=1
for try in first second; do rejects "conda.sh: a $try failure" 'cannot install tool=2' tools/lab/conda.sh tool=2; done
accepts "ports: a missing package is no failure" "$tmp/tree/tests/ports/run.sh" gcc15 python39
# These patterns become test names. Without the brackets, they would be read as TAP skip directives.
says 'glibc 2.34 [#] SKIP .*cannot install'
says 'Python 3.9 [#] SKIP .*cannot install'
tap_done
