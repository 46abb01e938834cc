#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# packages.sh BUILD - the packages in BUILD/deb and BUILD/rpm have the same files, and their programs
# work. So does the Python package that pip installs from the last commit. TAP on stdout.
set -u -o pipefail
# shellcheck source=tests/tools/lib.sh
. "$(dirname "$0")/../tools/lib.sh"

# Reads lines of "MODE PATH", and hides the differences that the distributions' policies demand.
normalized() {
	sed -E '/^d/ { /etc\/raft/!d }; s, \./, /,; s,/$,,; s/\.gz$//
		/\/(lintian|licenses|\.build-id|__pycache__)\/|\/(copyright|changelog)$/d
		s,/usr/lib.*-packages/,PYTHONDIR/,; s,/usr/lib(64|/[^/]*-linux-gnu)/,LIBDIR/,
		/\.so\.0$/s/^-rwxr-xr-x/-rw-r--r--/' | sort
}

debs=("$1"/deb/*.deb) rpms=("$1"/rpm/*.rpm) pip=()
[[ -f ${debs[0]} && -f ${rpms[0]} ]] || { tap_fail "$1 has both kinds of packages"; tap_done; }
is ${#rpms[@]} ${#debs[@]} "as many RPM packages as Debian packages"
mkdir "$tmp"/{deb,rpm}
for deb in "${debs[@]}"; do
	name=$(dpkg-deb -f "$deb" Package | sed 's/0$//; s/-dev$/-devel/')
	rpm=$(echo "$1/rpm/$name-$(dpkg-deb -f "$deb" Version)"-*.rpm)
	dpkg-deb -x "$deb" "$tmp/deb"
	rpm2cpio "$rpm" | cpio --quiet -idD "$tmp/rpm"
	dpkg-deb -c "$deb" | awk '{ print $1, $6 }' | normalized >"$tmp/files"
	rpm --dbpath "$tmp/db" -qp --qf '[%{FILEMODES:perms} %{FILENAMES}\n]' "$rpm" | normalized | diff "$tmp/files" -
	tap_result $? "$name has the files and modes of its Debian package"
done
tap_check "DKMS gets the same sources from both" diff -r "$tmp"/{deb,rpm}/usr/src

if [ -e "$top/.git" ]; then
	pip=("$tmp/pip")
	run /usr/bin/python3 -m pip install --no-index --no-build-isolation --target "$tmp/pip" \
		"git+file://$top#subdirectory=tools/libraftko/python"
	has "installed raftko-$("$top/tools/dist/version.sh" --number)\$" "$tmp/out" "pip installs from a git URL"
else
	tap_skip "pip installs from a git URL" "this is no git clone"
fi
tap_include deb "$top/tests/ports/smoke.sh" "$tmp/deb" "$tmp"/deb/usr/lib/python3/*-packages "${pip[@]}"
tap_include rpm "$top/tests/ports/smoke.sh" "$tmp/rpm" "$tmp"/rpm/usr/lib/python3*/*-packages
tap_done
