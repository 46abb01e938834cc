#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# version.sh [--number] - prints the version of tools, module and packages: NUMBER+DATE.TIME.gCOMMIT.
#
# The commit's time makes later builds sort later, even without the history. NUMBER is kept in the
# Python package, because pip may copy that folder alone.
cd "$(dirname "$0")/../.." || exit
number=$(sed -n 's/^__version__ = "\(.*\)"$/\1/p' tools/libraftko/python/raftko/__init__.py)
: "${number:?the Python package has no __version__}"

# Root may build in a user's clone. Whoever runs this script already trusts the tree, and without
# optional locks git leaves no file of root's in it.
own_git() { git -c "safe.directory=$(pwd -P)" --no-optional-locks "$@" 2>/dev/null; }

# git archive fills this in: see export-subst in .gitattributes.
commit='$Format:%ct %H$' changed=''
if [ "${1:-}" = --number ]; then
	commit=''
elif [ -e .git ]; then
	commit=$(own_git log -1 --no-show-signature --format='%ct %H') &&
		changed=$(own_git status --porcelain --untracked-files=no) ||
		echo "version.sh: git is missing or cannot read this clone, so the version lacks its commit" >&2
fi
case $commit in
[0-9]*)
	printf '%s+%s.g%.8s%s\n' "$number" "$(date -u -d "@${commit% *}" +%Y%m%d.%H%M%S)" \
		"${commit#* }" "${changed:+.changed}"
	;;
*) echo "$number" ;;
esac
