#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# promtool.sh ARGS... - runs Debian's promtool. Debian 12 has it in the package prometheus, which is
# unpacked into the cache, because installing it would start a server.
set -eu
. "$(dirname "$0")/lib.sh"

download() { apt-get -qq -o APT::Sandbox::User=root download "$package" >&2 </dev/null; }

[ -x "$CACHE/promtool" ] || ! type -P promtool >/dev/null || exec promtool "$@"
[ -x "$CACHE/promtool" ] || (
	lab_lock promtool
	[ ! -x "$CACHE/promtool" ] || exit 0
	package=promtool
	[ "$(debian_suite)" != bookworm ] || package=prometheus
	dir=$(mktemp -d -p "$CACHE")
	trap 'rm -rf "$dir"' EXIT
	cd "$dir"
	download || { "$LAB/deps.sh" -u; download; } || die "cannot fetch the package $package"
	dpkg-deb -x ./*.deb .
	mv usr/bin/promtool "$CACHE/"
)
exec "$CACHE/promtool" "$@"
