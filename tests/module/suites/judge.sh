#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# judge.sh HISTORY LEAST - checks a history with build/lincheck. At least LEAST reads and LEAST
# writes must have completed, because a history without results is trivially linearizable. Exits
# with lincheck's code, or with 4 if there are too few.
set -u
least=$2
for what in read 'write|append'; do
	n=$(grep -cE "^[0-9]+ [0-9]+ [0-9]+ ([0-9]+/)?($what) " "$1")
	if [ "$n" -lt "$least" ]; then
		echo "$1: only $n answers to ${what/|/ or }, at least $least are wanted"
		exit 4
	fi
done
exec "$(dirname "$0")/../../../build/lincheck" "$1"
