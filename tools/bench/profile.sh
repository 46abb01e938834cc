#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# profile.sh - `make profile`: where does the processor time go? perf samples the machine of
# `make bench` under each load, with the logs in memory.
#
#   OUT=build/profile   profile.rst; Documentation/performance to record
#   WITHOUT=sse4.2,pclmulqdq   features that the emulated processor lacks
#
# Needs root (packages are installed, none of them a kernel).
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
top=$(cd "$LAB/../.." && pwd)
cd "$top"

OUT=${OUT:-build/profile}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tools/lab/deps.sh build vm bench
make -s tools
ko=$(tools/lab/module.sh stock | tail -n 1)
tools/lab/vm.sh -smp 2 -m 4096 --without "${WITHOUT:-sse4.2,pclmulqdq}" -o "$work" \
	-e "RAFT_TOOLS=$top/build" -e "RAFT_KO=$ko" tools/bench/profile_guest.sh
mkdir -p "$OUT"
tools/bench/profile_report.py "$work" >"$work/profile.rst"
tee "$OUT/profile.rst" <"$work/profile.rst"
