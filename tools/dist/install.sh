#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# install.sh - the list of installed files, for both `make install` and `make uninstall`.
#
#   install.sh install|uninstall tools|library|library_dev|python_package|etcd|module...
#
# The Makefile sets DESTDIR, PREFIX, SBINDIR, MANDIR, LIBDIR, PYTHONDIR, MODULEDIR, VERSION, and
# B (the build folder).
set -eu
cd "$(dirname "$0")/../.."
action=$1 dist=tools/dist units=$PREFIX/lib/systemd/system

# remove FILE: delete FILE, unless a Debian package owns it.
remove() {
	local owner
	[[ -e $1 || -L $1 ]] || return 0
	if owner=$(dpkg-query -S "$1" 2>/dev/null || dpkg-query -S "${1#/usr}" 2>/dev/null); then
		echo "kept '$1': it belongs to the package ${owner%%:*}"
	else
		rm -fv "$1"
	fi
}

# put MODE SOURCE TARGET: install or uninstall a file. A TARGET with a trailing slash is a folder.
put() {
	local target=$DESTDIR$3
	[[ $target != */ ]] || target+=${2##*/}
	if [ "$action" = uninstall ]; then
		remove "$target"
		return
	fi
	install -Dv -m "$1" "$2" "$target"
	[[ $2 != "$dist"/* ]] || sed -i "s|@SBINDIR@|$SBINDIR|g; s|@PREFIX@|$PREFIX|g" "$target"
}

tools() {
	local file wants=$DESTDIR$units/multi-user.target.wants
	for file in raftctl raftdump; do put 755 "$B/$file" "$SBINDIR/"; done
	put 644 uapi/linux/raft.h "$PREFIX/include/linux/"
	for file in tools/{raftctl,raftdump}/*.[458]; do put 644 "$file" "$MANDIR/man${file##*.}/"; done
	for file in raft@.service raft-lead@.service raft-wait-leader@.service raft-leader@.target raft.target \
		raft-metrics.service raft-metrics.timer raft-backup@.service raft-backup@.timer raft-firewall.service; do
		put 644 $dist/systemd/$file "$units/"
	done
	put 755 $dist/accept-backups.sh "$PREFIX/share/raft/accept-backups"
	put 644 $dist/systemd/raft.modules-load.conf "$PREFIX/lib/modules-load.d/raft.conf"
	put 644 $dist/dracut/raft.conf "$PREFIX/lib/dracut/dracut.conf.d/"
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

library() {
	put 644 "$B/libraftko.so.0" "$LIBDIR/"
	[ -n "$DESTDIR" ] || [ "$EUID" != 0 ] || /sbin/ldconfig
}

# manual PACKAGE EXAMPLE...: install or uninstall the state machine guide and the examples.
manual() {
	local file mode pages=(use/{state-machine,recipes}.rst reference/after-restore.rst operate/limitations.rst)
	for file in "${pages[@]}"; do put 644 "Documentation/$file" "$PREFIX/share/doc/$1/"; done
	if [ "$action" = install ]; then
		# The pages share one folder here, so their links to each other need no path.
		for file in "${pages[@]}"; do sed -i "s|<\.\./$file|<${file#*/}|g" "$DESTDIR$PREFIX/share/doc/$1"/*.rst; done
	fi
	for file in examples/README "${@:2}"; do
		if [ "$(head -c 2 "$file")" = '#!' ]; then mode=755; else mode=644; fi
		put $mode "$file" "$PREFIX/share/doc/$1/examples/"
	done
	[ "$action" = install ] || rmdir "$DESTDIR$PREFIX/share/doc/$1"{/examples,} 2>/dev/null || :
}

library_dev() {
	put 644 "$B/libraftko.a" "$LIBDIR/"
	put 644 tools/libraftko/raftko.h "$PREFIX/include/"
	put 644 tools/libraftko/raftko.3 "$MANDIR/man3/"
	put 644 tools/libraftko/raftko.pc "$LIBDIR/pkgconfig/"
	manual libraftko-dev examples/*.c
	if [ "$action" = install ]; then
		sed -i "s|@PREFIX@|$PREFIX|; s|@LIBDIR@|$LIBDIR|; s|@VERSION@|$VERSION|" "$DESTDIR$LIBDIR/pkgconfig/raftko.pc"
		ln -sf libraftko.so.0 "$DESTDIR$LIBDIR/libraftko.so"
	else
		remove "$DESTDIR$LIBDIR/libraftko.so"
	fi
}

python_dir() {
	PATH=/usr/bin:$PATH python3 -c 'import site; print(*site.getsitepackages(), sep="\n")' 2>/dev/null |
		grep -m 1 "^$PREFIX/lib/" || echo "$PREFIX/lib/python3/dist-packages"
}

python_package() {
	local file target=${PYTHONDIR:-$(python_dir)}/raftko
	for file in tools/libraftko/python/raftko/{*.py,py.typed}; do put 644 "$file" "$target/"; done
	# libraftko-dev owns raftko.3, and may be absent. "man 3 raftko" finds this name too.
	put 644 tools/libraftko/raftko.3 "$MANDIR/man3/raftko.3python"
	manual python3-raftko examples/*.py
	[ "$action" = uninstall ] || return 0
	# Python would import an empty folder as a package.
	rm -rf "$DESTDIR$target/__pycache__"
	rmdir "$DESTDIR$target" 2>/dev/null || :
}

etcd() {
	put 755 "$B/raft-etcd" "$SBINDIR/"
	put 644 tools/etcd/raft-etcd.8 "$MANDIR/man8/"
	put 644 $dist/systemd/raft-etcd@.service "$units/"
}

# dkms_versions: print the versions whose sources DKMS has and uses, the newest last.
dkms_versions() {
	local dir
	for dir in "$DESTDIR"/usr/src/raft-*; do
		[[ ! -e $dir/dkms.conf || ! -d $DESTDIR/var/lib/dkms/raft/${dir##*/raft-} ]] || echo "${dir##*/raft-}"
	done | sort -V
}

# way_back KERNEL: say how the kernel gets a module again. DKMS does not install its own over that of
# make install, but lists it as installed all the same, so dkms autoinstall would do nothing.
way_back() {
	local version command="make modules_install KDIR=$MODULEDIR/$1/build"
	version=$(dkms_versions | tail -n 1)
	[ -z "$version" ] || command="dkms install --force raft/$version -k $1"
	echo "Linux $1 has no raft.ko now, so no group can start after a reboot. To get it back: $command"
}

# Only for uninstalling: module-install.sh installs the module. Older versions may have compressed it.
module() {
	local file kernel version
	for file in "$DESTDIR$MODULEDIR"/*/updates/raft.ko{,.xz,.gz,.zst}; do
		[ -e "$file" ] || continue
		remove "$file"
		kernel=${file%/updates/*}
		[ -n "$DESTDIR" ] || depmod -a "${kernel##*/}"
		[ -n "$(find "$kernel/" -name 'raft.ko*')" ] || way_back "${kernel##*/}"
	done
	for version in $(dkms_versions); do
		echo "DKMS still has the module's sources. To remove it from DKMS too: dkms remove raft/$version --all"
	done
}

for part in "${@:2}"; do "$part"; done
