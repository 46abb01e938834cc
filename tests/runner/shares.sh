# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shares.sh - which parts of a step the full tier runs at this commit. Parts that largely repeat other
# parts take turns, and the long tier runs them all. Set TIER, and source this file after parts.sh.

# The turn advances with each commit to the product, which also ends all cached results. So a commit
# to a test or to the manual does not add parts to an interrupted run.
turn() { echo "${CHECK_TURN:-$(git rev-list --count HEAD -- kmod uapi tools examples 2>/dev/null || echo 0)}"; }

# one_in N <LINES: prints every Nth line. N successive turns print each line once.
one_in() { awk -v n="$1" -v turn="$(turn)" '(NR + turn) % n == 0'; }

# has_changed PATHSPEC...: succeeds if such a file differs from the release's, or if git cannot tell.
has_changed() { ! git diff --quiet "$(commit_of "${RELEASES[0]}")" -- "$@" 2>/dev/null; }

# The runbooks' second deployment, and the negative controls and refusals of runbooks and playbooks.
RUNBOOK_VARIANTS=('pair_.*' 'restore_without_units|playbook_(refusals|repeated|rotate_absent|rotate_stale)')
# The lab's self-test boots guests without raft.ko, so it depends only on these files.
LAB_FILES=(tools/lab/{kernels,'*-init',{selftest,lib,um,vm,vde,kernel,initrd,busybox,archive}.sh})
# The files that define the developers' targets.
BUILD_FILES=(Makefile Kbuild '*.mk' tests/tools/targets.sh)

# share_of STEP: prints those of STEP's parts that are due.
share_of() {
	local parts pattern
	parts=$(parts_of "$1" | xargs -rn 1) || return
	case $TIER:$1 in
	# Each file of cases runs on one of the two kernels.
	full:cases-sim) grep -vxFf <(share_of cases-newest) <<<"$parts" ;;
	full:cases-newest) one_in 2 <<<"$parts" ;;
	full:runbooks)
		grep -vxE -f <(printf '%s\n' "${RUNBOOK_VARIANTS[@]}") <<<"$parts"
		for pattern in "${RUNBOOK_VARIANTS[@]}"; do grep -xE "$pattern" <<<"$parts" | one_in 3; done
		;;
	full:lab) if has_changed "${LAB_FILES[@]}"; then echo "$parts"; else one_in 4 <<<"$parts"; fi ;;
	full:targets)
		grep -vx develop <<<"$parts"
		if has_changed "${BUILD_FILES[@]}"; then echo develop; else echo develop | one_in 4; fi
		;;
	*) echo "$parts" ;;
	esac
}

# due_mutants LIST: prints the names of the mutants in that list of parts.sh that are due. In the full
# tier, these are the new ones, those whose source file or test has changed, and a third of the rest.
due_mutants() {
	local name test files changed_cases list=tests/mutants/tools/$1.txt
	[ "$TIER" = full ] || { mutants_of "$1" | cut -d' ' -f1; return; }
	changed_cases=" $(tests/module/plan.py changed) "
	{
		mutants_of "$1" | cut -d' ' -f1 | one_in 3
		while read -r name test; do
			mapfile -t files < <(tests/mutants/mutants.py files "$name"; grep -oE '\btests/\S+' <<<"$test")
			if [[ $changed_cases == *" $test "* ]] || has_changed "${files[@]}" ||
				! git grep -qF "$name (tools $test)" "$(commit_of "${RELEASES[0]}")" -- "$list"; then
				echo "$name"
			fi
		done < <(mutants_of "$1")
	} | sort -u
}
