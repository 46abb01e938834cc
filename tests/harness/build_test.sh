#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# build_test.sh - module.sh --strict must report a warning on every rebuild, and must build the
# current sources. A small makefile mocks kbuild. Also checks which headers and which source of KUnit
# a build finds, and that version strings sort in commit order. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab/{module,lib,sparse}.sh tools/dist/{module,version}.sh .gitattributes
copy tools/libraftko/python/raftko/__init__.py
stand_in tools/lab/kernel.sh "echo KDIR=$tmp/kernel"
# An old comm of uutils fails on pipes.
stand_in bin/comm 'exit 1'
export RAFT_CACHE=$tmp/cache PATH=$tmp/tree/bin:$PATH
mkdir -p "$tmp"/{kernel,tree/kmod,tree/uapi}
touch "$tmp"/tree/{Kbuild,uapi/x.h}
cat >"$tmp/kernel/Makefile" <<'END'
modules: $(M)/one.o $(M)/two.o
	$(if $(CHECK),$(CHECK) -Wno-decl $(M)/kmod/one.c)
	cat $^ >$(M)/raft.ko
$(M)/%.o: $(M)/kmod/%.c
	$(CC) -Wall -g $(KCFLAGS) -c -o $@ $<
END
module() { "$tmp/tree/tools/lab/module.sh" 6.1 "$@"; }
source_of() { echo "$2" >"$tmp/tree/kmod/$1.c"; }

source_of one 'int one;'
source_of two 'int two;'
accepts "module.sh: no warning" module --strict
source_of one 'static int unused; int one;'
rejects "module.sh: a warning" 'unused' module --strict
rejects "module.sh: the same warning once more" 'unused' module --strict
accepts "module.sh: without --strict it may warn" module
rejects "module.sh: a warning that another build has shown" 'unused' module --strict
source_of one 'int one;'
accepts "module.sh: the warning is mended" module --strict
source_of one 'static int unused; int one;'
source_of two 'error'
rejects "module.sh: an error beside a warning" 'error' module
source_of two 'int two;'
rejects "module.sh: the warning when the error is mended" 'unused' module --strict

# Edit a source file, then restore it with its old mtime. The module must still be rebuilt.
source_of one 'int one;'
cp -p "$tmp/tree/kmod/one.c" "$tmp/before"
source_of one 'int mistake;'
accepts "module.sh: another source" module --strict
cp -p "$tmp/before" "$tmp/tree/kmod/one.c"
accepts "module.sh: the source of before" module --strict
accepts "module.sh: ... is what is built" sh -c "cd $tmp/tree/build/module-6.1 && grep -q two raft.ko && ! grep -q mistake raft.ko"

accepts "module.sh: sparse accepts a file" module --strict --sparse
source_of one 'int *one = 0;'
accepts "module.sh: the file changes, and is built without sparse" module --strict
rejects "module.sh: sparse still sees the change" 'plain integer as NULL' module --strict --sparse

mkdir "$tmp/my raft"
rejects "module.sh: a folder that kbuild cannot build in" 'blank or colon in its path: .*/my raft$' \
	"$tmp/tree/tools/dist/module.sh" "$tmp/tree" "$tmp/kernel" "$tmp/my raft"

mkdir -p "$tmp/kernel/include/config"
installed() { RAFT_KERNEL=$tmp "$tmp/tree/tools/lab/module.sh" stock; }
has_debug_info() { installed && grep -q debug_info "$tmp/tree/build/module-installed/raft.ko"; }
rejects "module.sh: no debug information for an installed kernel" 'raft\.ko$' has_debug_info
echo CONFIG_GENDWARFKSYMS=y >"$tmp/kernel/include/config/auto.conf"
source_of one 'int one;'
accepts "module.sh: ... unless its symbol versions need it" has_debug_info
source_of one 'int another;'
CC=gcc-99 rejects "module.sh: the kernel's compiler is missing" 'gcc-99' installed

# in_container FILES COMMAND...: runs COMMAND where /usr/src has just FILES, and /lib/modules nothing.
# shellcheck disable=SC2016
in_container() {
	unshare -rm sh -ec 'mount -t tmpfs none /usr/src; [ ! -d /lib/modules ] || mount -t tmpfs none /lib/modules
		for file in $0; do install -D /dev/null "/usr/src/$file"; done; exec "$@"' "$@"
}
# shellcheck disable=SC2016
kdir() { in_container "$1" env -u KDIR make -s --eval 'kdir: ; @echo $(KDIR)' kdir; }
kunit_source() { in_container "$(echo linux-source-6.{1,8.0,12,17.0}.tar.xz)" tools/lab/kunit-source.sh "$@"; }
if unshare -rm mount -t tmpfs none /usr/src 2>/dev/null; then
	accepts "make: Debian's headers in a container" kdir "$(echo linux-headers-6.{9,12}.1-cloud-arm64/Module.symvers) linux-headers-6.12.1-common/Makefile"
	says '^/usr/src/linux-headers-6.12.1-cloud-arm64$'
	accepts "make: Fedora's" kdir kernels/6.17.1-300.fc43.x86_64/Module.symvers
	says '^/usr/src/kernels/6.17.1-300.fc43.x86_64$'
	rejects "make: no headers" 'found no kernel headers' in_container '' env -u KDIR make -s module "B=$tmp/build"

	mkdir -p "$RAFT_CACHE"/kunit/linux-source-{6.1,6.8.0,6.12,6.17.0,7.3}
	for row in 'installed 6.14.0-1-generic 6.12' 'installed 6.8.0-59-generic 6.8.0' '6.1 6.1.0-9-amd64 6.1' 'newest 7.3.8+deb13-amd64 7.3'; do
		read -r name kver source <<<"$row"
		accepts "KUnit for $kver is from $source" test "$(kunit_source "$name" "$kver")" = "$RAFT_CACHE/kunit/linux-source-$source"
	done
else
	tap_missing "headers and KUnit in a container" "the privilege to mount in a user namespace"
fi

version() { "$tmp/tree/tools/dist/version.sh"; }
history() { git -C "$tmp/tree" -c user.name=x -c user.email=x "$@"; }
commit_at() { GIT_COMMITTER_DATE="$1" history commit -q --allow-empty -m x; }
# If this tree is itself an archive, git has already replaced the placeholder.
sed -i "s/^commit='[^']*'/commit='\$Format:%ct %H\$'/" "$tmp/tree/tools/dist/version.sh"
history init -q
history add Kbuild tools .gitattributes
commit_at 2026-01-09T10:00:00Z
versions=("$(version)")
commit_at 2026-01-10T09:00:00Z
versions+=("$(version)")
echo >>"$tmp/tree/Kbuild"
versions+=("$(version)")
history checkout -q Kbuild
commit_at 2026-01-10T09:00:01Z
versions+=("$(version)")
ascending() { while [ $# -gt 1 ]; do dpkg --compare-versions "$1" lt "$2"; shift; done; }
accepts "version.sh: later ones sort later, and above the released ones" \
	ascending 0.1+20261230.235959 0.9+20270104.235959 "${versions[@]}"

GIT_TEST_ASSUME_DIFFERENT_OWNER=1 accepts "version.sh: root in a user's clone" version
says "^${versions[0]%+*}\+20260110\.090001\.g"
GIT_DIR=$tmp/none accepts "version.sh: a clone that git cannot read" version
says 'the version lacks its commit'

# Put a git archive and a plain copy of the sources inside a repository that has a newer commit. In
# both, version.sh must ignore the enclosing repository.
mkdir "$tmp"/tree/{archive,copy}
history archive HEAD | tar -x -C "$tmp/tree/archive"
cp -r "$tmp/tree/tools" "$tmp/tree/copy"
commit_at 2026-01-11T09:00:00Z
accepts "version.sh: an archive has its commit's version" \
	test "$("$tmp/tree/archive/tools/dist/version.sh")" = "${versions[-1]}"
accepts "version.sh: a copy without git has the number" \
	test "$("$tmp/tree/copy/tools/dist/version.sh")" = "${versions[0]%+*}"
accepts "the README has the same number" grep -qF "Version ${versions[0]%+*}," README.md

tap_done
