#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# upgrade.sh [FUNC...] - a group of nodes of the released version and of today's, in one
# machine of User-mode Linux; upgrade-guest.sh tells what happens to them. TAP on stdout.
#
#   [SEED=N] upgrade.sh [FUNC...]
#
# The histories are in build/upgrade afterwards.
set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
cd "$top"
export SEED=${SEED:-$((RANDOM % 32768))}
echo "# SEED=$SEED"
make -s tools build/history released-tools
released=$(tests/released/module.sh um raft_released)
ko=$(tools/lab/module.sh um --faults)
out=build/upgrade
rm -rf "$out"
mkdir -p "$out"
tools/lab/um.sh -m 768 -t 1500 -o "$out" \
	-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" \
	-e "RELEASED_TOOLS=$top/build/released/tree/build" -e "RELEASED_KO=$released" \
	-e RAFT_MUTANT -e SEED -e TEST_LIMIT tests/released/upgrade-guest.sh "$@"
