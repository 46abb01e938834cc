#!/bin/sh
# SPDX-License-Identifier: GPL-2.0
# version.sh - the version of this work tree, for tools, module and packages: that of the last
# tag (v0.2 is 0.2), and after it the commit's time, so that later ones sort later also where
# history is missing. The letters of a commit do not sort.
cd "$(dirname "$0")" || exit
tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*' 2>/dev/null)
version=${tag#v}
version=${version:-0.1}
changed=$(git status --porcelain --untracked-files=no 2>/dev/null)
if [ -n "$changed" ] || ! git describe --tags --exact-match --match "${tag:-none}" >/dev/null 2>&1; then
	version=$version$(TZ=UTC git log -1 --date=format-local:%Y%m%d.%H%M%S --format=+%cd.g%h 2>/dev/null)
fi
echo "$version${changed:+.changed}"
