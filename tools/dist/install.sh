#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# install.sh - the list of installed files, for both `make install` and `make uninstall`.
#
#   install.sh install|uninstall tools|etcd|module...
#
# The Makefile sets DESTDIR, PREFIX, SBINDIR, MANDIR, and B (the build folder).
set -eu
cd "$(dirname "$0")/../.."
action=$1 dist=tools/dist units=$PREFIX/lib/systemd/system

# remove FILE: unless a Debian package owns it.
remove() {
	local owner
	if owner=$(dpkg-query -S "$1" 2>/dev/null || dpkg-query -S "${1#/usr}" 2>/dev/null); then
		echo "kept '$1': it belongs to the package ${owner%%:*}"
	else
		rm -fv "$1"
	fi
}

# put MODE SOURCE TARGET: a TARGET that ends with a slash is a folder.
put() {
	local target=$DESTDIR$3
	[[ $target != */ ]] || target+=${2##*/}
	if [ "$action" = uninstall ]; then
		remove "$target"
		return
	fi
	install -Dv -m "$1" "$2" "$target"
	[[ $2 != "$dist"/* ]] || sed -i "s|@SBINDIR@|$SBINDIR|g" "$target"
}

tools() {
	local file wants=$DESTDIR$units/multi-user.target.wants
	for file in raftctl raftdump; do put 755 "$B/$file" "$SBINDIR/"; done
	put 644 uapi/linux/raft.h "$PREFIX/include/linux/"
	for file in tools/{raftctl,raftdump}/*.[458]; do put 644 "$file" "$MANDIR/man${file##*.}/"; done
	for file in raft@.service raft-wait-leader@.service raft-leader@.target raft.target \
		raft-metrics.service raft-metrics.timer; do
		put 644 $dist/systemd/$file "$units/"
	done
	put 644 $dist/systemd/raft.modules-load.conf "$PREFIX/lib/modules-load.d/raft.conf"
	put 644 $dist/udev/60-raft.rules "$PREFIX/lib/udev/rules.d/"
	for file in "$dist"/monitoring/*; do put 644 "$file" "$PREFIX/share/raft/"; done
	put 644 tools/raftctl/raftctl.bash-completion "$PREFIX/share/bash-completion/completions/raftctl"
	if [ "$action" = install ]; then
		mkdir -p "$wants"
		ln -sfn ../raft.target "$wants/raft.target"
		[ -d "$DESTDIR/etc/raft" ] || install -d -m 700 "$DESTDIR/etc/raft"
	else
		remove "$wants/raft.target"
		# rmdir refuses a folder that still holds the user's configuration or keys.
		rmdir "$DESTDIR$PREFIX/share/raft" "$DESTDIR/etc/raft" 2>/dev/null || :
	fi
}

etcd() {
	put 755 "$B/raft-etcd" "$SBINDIR/"
	put 644 tools/etcd/raft-etcd.8 "$MANDIR/man8/"
	put 644 $dist/systemd/raft-etcd@.service "$units/"
}

# Only for uninstalling: kbuild installs the module, and may compress it.
module() {
	local file kernel
	for file in "$DESTDIR"/lib/modules/*/updates/raft.ko{,.xz,.gz,.zst}; do
		[ -e "$file" ] || continue
		remove "$file"
		kernel=${file%/updates/*}
		[ -n "$DESTDIR" ] || depmod -a "${kernel##*/}"
	done
	for file in "$DESTDIR"/usr/src/raft-*/dkms.conf; do
		[ -e "$file" ] || continue
		file=${file%/*}
		echo "DKMS still has the module: dkms remove raft/${file##*/src/raft-} --all"
	done
}

for part in "${@:2}"; do "$part"; done
