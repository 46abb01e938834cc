#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# rpm.sh VERSION - builds RPM packages of this work tree into build/rpm, for make rpm.
set -eu -o pipefail
die() { echo "rpm.sh: $*" >&2; exit 1; }
version=${1:?which version} out=build/rpm options=()
cd "$(dirname "$0")/../.."
command -v rpmbuild >/dev/null || die "rpmbuild is missing: install rpm-build, or rpm on Debian"
# rpm does not know what dpkg has installed.
[ ! -e /etc/debian_version ] || options=(--nodeps)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf $out
mkdir -p $out "$work/SOURCES"
tar -czf "$work/SOURCES/raft-$version.tar.gz" --exclude=./{build,.git} --transform "s,^\.,raft-$version,S" .
MAKEFLAGS='' rpmbuild -bb "${options[@]}" -D "_topdir $work" -D "raft_version $version" rpm/raft.spec \
	>$out/build.log 2>&1 || {
	tail -n 30 $out/build.log >&2
	die "the packages were not built, see $out/build.log"
}
mv "$work"/RPMS/*/*.rpm $out
ls $out/*.rpm
