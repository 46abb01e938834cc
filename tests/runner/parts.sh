# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# parts.sh - divides the long steps into parts, so that an interruption loses little and each CPU
# has work. Below the long tier, a part should take under ten minutes. Source it, with TIER set.

# shellcheck source=tests/released/versions.sh
. tests/released/versions.sh

# The cases that the step sanitizers runs: those that stop, unload or kill at the same time.
SANITIZED_CASES=(t_stress t_netns_gone t_rmmod_load t_down_wakes t_sigkill t_failover t_snap_take t_device_race)

# by_tier QUICK FULL [LONG]: the value for this tier.
by_tier() { case $TIER in quick) echo "$1" ;; full) echo "$2" ;; long) echo "${3-$2}" ;; esac; }

# parts_of STEP: the argument of each call of the step's function. Nothing, if it is called once.
parts_of() {
	case $TIER:$1 in
	*:tools) echo library commands raftctl keys watch lead documents install licences resize ;;
	*:etcd) echo api servers import random "$(by_tier '' '' scale)" ;;
	*:released) by_tier "${RELEASED_VERSIONS[0]}" "${RELEASED_VERSIONS[*]}" ;;
	*:upgrade) by_tier "${RELEASED_VERSIONS[0]} ${RELEASED_VERSIONS[-1]}" "${RELEASED_VERSIONS[*]}" ;;
	*:old-tests) echo "${RELEASED_VERSIONS[*]}" ;;
	*:build) by_tier '6.1 separate' '6.1 separate 6.12 newest oldest' ;;
	*:drill) by_tier '1-2 3-4' '1-8 9-16 17-24 25-32' 1-200 ;;
	*:mutants) echo simulator unit paper ;;
	*:tool-mutants) find tests/mutants/tools -name '*.txt' -printf '%P\n' | sed 's/\.txt$//' | sort ;;
	*:targets) echo install packages develop ;;
	*:ports) echo gcc15 clang musl python39 ;;
	*:etcd-nodes) echo kubernetes nodes_admin nodes_import size patroni llhttp ;;
	*:lab) echo um vm vde 6.12 "$(by_tier '' '' debug)" ;;
	quick:cases-sim) tests/module/plan.py files quick sim | cut -d/ -f1 | uniq ;;
	quick:*) ;;
	*:cases-*) tests/module/plan.py files "$TIER" "${1#cases-}" ;;
	full:histories) echo log address ;;
	esac
}

# mutants_of LIST: the name and the test of each mutant in that list of tests/mutants/tools.
mutants_of() { sed -nE 's/^(\S+) \(tools ([^)]+)\).*/\1 \2/p' "tests/mutants/tools/$1.txt"; }

# Reads names of cases, and prints their files.
files_of_cases() { grep -lwF -f /dev/stdin tests/module/cases/*/*.sh; }

# case_files_of STEP [PART]: the files of tests/module/cases that it runs or compares.
case_files_of() {
	case $1 in
	cases-*) echo "tests/module/cases/$2.sh" ;;
	old-tests) printf '%s\n' tests/module/cases/*/*.sh ;;
	sanitizers) printf '%s\n' "${SANITIZED_CASES[@]}" | files_of_cases ;;
	tool-mutants) mutants_of "$2" | grep -owE 't_\w+' | files_of_cases ;;
	esac
}
