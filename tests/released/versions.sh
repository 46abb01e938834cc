# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034
# versions.sh - the released versions, newest first. Source it.

RELEASED_VERSIONS=(2b337fc3 556d589b 18b4598d 6c57f27 094d15e 24b59c5)
NO_HISTORY="this clone's history does not reach back to that version"

has_version() { git -C "${BASH_SOURCE[0]%/*}" cat-file -e "$1^{commit}" 2>/dev/null; }

# tap_needs_version VERSION: succeeds if the clone has it. Otherwise reports a skip or, under .ci/run,
# a failure: a shallow clone would leave the promises to released versions untested.
tap_needs_version() {
	has_version "$1" && return
	if [ -n "${RAFT_NEEDS_RELEASES:-}" ]; then
		tap_fail "$1: $NO_HISTORY; run git fetch --unshallow"
	else
		tap_skip "$1" "$NO_HISTORY"
	fi
	return 1
}
