# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# shellcheck disable=SC2034
# versions.sh - the released versions, newest first. Source it.

RELEASED_VERSIONS=(094d15e 24b59c5)
NO_HISTORY="this clone's history does not reach back to that version"

has_version() { git -C "${BASH_SOURCE[0]%/*}" cat-file -e "$1^{commit}" 2>/dev/null; }
