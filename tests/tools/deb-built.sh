#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# deb-built.sh - prints a folder with the packages of make deb. The tests that need them share one
# build, which is repeated only if the work tree has changed.
set -eu -o pipefail
cd "$(dirname "$0")/../.."
. tools/lab/lib.sh
key=$({ tools/dist/version.sh; git diff --binary HEAD; git ls-files -zo --exclude-standard | xargs -0r sha1sum; } | sha1sum)
out=$PWD/build/deb-built/${key:0:12}

lab_lock deb-built
if [ ! -d "$out" ]; then
	use_ccache
	make -s deb >&2
	rm -rf "${out%/*}"
	mkdir -p "$out.part"
	cp build/deb/*.deb "$out.part"
	mv "$out.part" "$out"
fi
echo "$out"
