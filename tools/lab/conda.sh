#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# conda.sh PACKAGE... - installs packages of conda-forge into the cache, once, and prints the prefix.
# It is for programs that Debian lacks. A package may have a version, as in python=3.9.
# Exits with 4, which the tests count as a skip, if micromamba or a package is unavailable.
set -eu
. "$(dirname "$0")/lib.sh"

unavailable() { say "$*"; exit 4; }

[[ $# -gt 0 && " $*" != *" -"* ]] || die "usage: conda.sh PACKAGE[=VERSION]..."
name=${1//[^a-zA-Z0-9._-]/-}-$(cksum <<<"$*" | cut -d' ' -f1)
prefix=$CACHE/conda/$name

lab_lock "conda-$name"
# Packages embed their prefix, so it cannot be renamed into place. A marker shows completion.
if [ ! -e "$prefix/.complete" ]; then
	command -v micromamba >/dev/null || unavailable "micromamba is not installed; it is needed for $*"
	say "installing $*"
	rm -rf "$prefix"
	if ! log=$(micromamba create -q -y -r "$CACHE/conda/root" -p "$prefix" \
		--override-channels -c conda-forge "$@" 2>&1 </dev/null 9>&-); then
		rm -rf "$prefix"
		tail -n 10 <<<"$log" >&2
		unavailable "cannot install $* from conda-forge"
	fi
	touch "$prefix/.complete"
fi
echo "$prefix"
