#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# promtool.sh ARGS... - runs promtool from Debian's prometheus package. The package is unpacked into
# the cache, because installing it would start a server.
set -eu
. "$(dirname "$0")/lib.sh"

download() { apt-get -qq -o APT::Sandbox::User=root download prometheus >&2 </dev/null; }

[ -x "$CACHE/promtool" ] || (
	lab_lock promtool
	[ ! -x "$CACHE/promtool" ] || exit 0
	dir=$(mktemp -d -p "$CACHE")
	trap 'rm -rf "$dir"' EXIT
	cd "$dir"
	download || { "$LAB/deps.sh" -u; download; } || die "cannot fetch the package prometheus"
	dpkg-deb -x ./*.deb .
	mv usr/bin/promtool "$CACHE/"
)
exec "$CACHE/promtool" "$@"
