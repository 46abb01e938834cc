# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034
# versions.sh - the released versions, newest first. Source it.

RELEASED_VERSIONS=(c4686585 0ab13b68 98e9e5e0 2b337fc3 556d589b 18b4598d 6c57f27 094d15e 24b59c5)
NO_HISTORY="this clone's history does not reach back to that version"

has_version() { git -C "${BASH_SOURCE[0]%/*}" cat-file -e "$1^{commit}" 2>/dev/null; }

# tap_needs_version VERSION: succeeds if the clone has it, and otherwise reports a skip.
tap_needs_version() {
	has_version "$1" || { tap_missing "$1" "that release: install git, and run git fetch --unshallow"; return 1; }
}
