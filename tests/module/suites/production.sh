#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# production.sh - follows Documentation/operate/checklist.rst as printed, on four Debian systems
# with systemd, as containers in one User-mode Linux guest. It then loses the three nodes, and follows
# Documentation/runbooks/all-new.rst. TAP on stdout.
# build/production/transcript then has each command with its output.
set -eu
# shellcheck source=tools/lab/lib.sh
. "$(dirname "$0")/../../../tools/lab/lib.sh"
cd "$LAB/../.."

# A small server, with the libraries that raft.ko's packages depend on. Installing ca-certificates
# in the guest would take minutes.
installed=systemd-sysv,dbus,udev,openssh-server,iproute2,procps,kmod,libsodium23,libnghttp2-14,libhttp-parser2.9,python3,ca-certificates
# The page installs these itself. The guest has no network, so they are in a local repository.
offered='nftables rsync prometheus prometheus-alertmanager prometheus-node-exporter nginx curl etcd-client'

system=$CACHE/production-$(cksum <<<"$installed $offered" | cut -d' ' -f1)
if [ ! -d "$system" ]; then
	tools/lab/deps.sh roots
	say "making a system of Debian 12"
	rm -rf "$system.part"
	# shellcheck disable=SC2016 # mmdebstrap sets $1
	unshare -m mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io --include=$installed \
		--customize-hook='mkdir -p "$1/srv/debs/partial"' \
		--customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qqd -o Dir::Cache::Archives="$1/srv/debs" install '"$offered" \
		--customize-hook='cd "$1/srv/debs" && dpkg-scanpackages . >Packages' \
		bookworm "$system.part" >&2
	rm -f "$system.part"/etc/apt/sources.list.d/*
	echo 'deb [trusted=yes] file:/srv/debs ./' >"$system.part/etc/apt/sources.list"
	chroot "$system.part" apt-get -qq update
	mv "$system.part" "$system"
fi

# These packages have the files of "make deb", which would take minutes, without its manual and scripts.
debs=$(mktemp -d)
trap 'rm -rf "$debs"' EXIT
make -s guest-programs library
for package in raft-tools:tools raft-etcd:etcd libraftko0:library python3-raftko:python_package; do
	name=${package%:*} root=$debs/root
	DESTDIR=$root PREFIX=/usr SBINDIR=/usr/sbin MANDIR=/usr/share/man LIBDIR=/usr/lib B=build \
		PYTHONDIR=/usr/lib/python3/dist-packages tools/dist/install.sh install "${package#*:}" >/dev/null
	printf '%s\n' "Package: $name" 'Version: 1' 'Architecture: all' 'Maintainer: nobody <nobody@localhost>' 'Description: test' |
		install -D -m 644 /dev/stdin "$root/DEBIAN/control"
	dpkg-deb -Znone -b "$root" "$debs/${name}_1_all.deb" >/dev/null
	rm -r "$root"
done
tools/lab/boot.sh -o build/production -e "SYSTEM=$system" -e "DEBS=$debs" tests/module/suites/production-guest.sh
