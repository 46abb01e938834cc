# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034
# versions.sh - the names and commits of the releases. Source it.

# Newest first.
RELEASE_TABLE=(
	0.10          c954911e
	0.9           897be471
	0.8           cd614396
	0.7           c4686585
	0.6           0ab13b68
	0.5           98e9e5e0
	0.4           2b337fc3
	0.3           556d589b
	0.2           18b4598d
	0.1+20261230  6c57f27
	0.1+20261229  094d15e
	0.1+20261127  24b59c5
)

RELEASES=()
for ((release_row = 0; release_row < ${#RELEASE_TABLE[@]}; release_row += 2)); do
	RELEASES+=("${RELEASE_TABLE[release_row]}")
done

# commit_of RELEASE: prints the commit. A misspelt name ends the script, so that it cannot
# silently deselect a test.
commit_of() {
	[[ " ${RELEASE_TABLE[*]} " =~ " $1 "([0-9a-f]+)" " ]] ||
		{ echo "no release is called $1; these are: ${RELEASES[*]}" >&2; exit 2; }
	echo "${BASH_REMATCH[1]}"
}

# is_since FIRST RELEASE: succeeds if RELEASE is FIRST or a later one.
is_since() {
	commit_of "$1" >/dev/null
	commit_of "$2" >/dev/null
	[[ $1 == "$2" || " ${RELEASES[*]} " == *" $2 "?(*" ")"$1 "* ]]
}

# is_before FIRST RELEASE: succeeds if RELEASE is older than FIRST.
is_before() { ! is_since "$@"; }

has_version() {
	local commit
	commit=$(commit_of "$1") || exit
	git -C "${BASH_SOURCE[0]%/*}" cat-file -e "$commit^{commit}" 2>/dev/null
}

# tap_needs_version RELEASE: succeeds if the clone has it, and otherwise reports a skip.
tap_needs_version() {
	has_version "$1" || { tap_missing "$1" "that release: install git, and run git fetch --unshallow"; return 1; }
}
