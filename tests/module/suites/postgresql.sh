#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# postgresql.sh - follows "PostgreSQL on a shared disk" of Documentation/use/failover-program.rst, with
# Debian's PostgreSQL and its default settings. TAP on stdout.
#
# The packages are only unpacked, because installing them would start a server on the host.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
# shellcheck source=tools/lab/archive.sh
. "$LAB/archive.sh"
cd "$LAB/../.."

packages=$CACHE/postgresql
if [ ! -d "$packages" ]; then
	version=$(apt-cache depends postgresql | grep -oP 'Depends: postgresql-\K\d+')
	rm -rf "$packages.part"
	unpack "$packages.part" postgresql{,-client}-{"$version",common} libpq5 libxslt1.1 libjson-perl
	mv "$packages.part" "$packages"
fi
tools/lab/boot.sh -e "PACKAGES=$packages" tests/module/suites/postgresql-guest.sh
