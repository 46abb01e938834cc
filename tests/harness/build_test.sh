#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# build_test.sh - module.sh --strict must report a warning on every rebuild, and must build the
# current sources. A small makefile mocks kbuild. Also checks that version strings sort in commit
# order. TAP on stdout.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tests/harness/lib.sh
. tests/harness/lib.sh

copy tools/lab/{module,lib,sparse}.sh tools/dist/{module,version}.sh .gitattributes
copy tools/libraftko/python/raftko/__init__.py
stand_in tools/lab/kernel.sh "echo KDIR=$tmp/kernel"
export RAFT_CACHE=$tmp/cache
mkdir -p "$tmp"/{kernel,tree/kmod,tree/uapi}
touch "$tmp"/tree/{Kbuild,uapi/x.h}
cat >"$tmp/kernel/Makefile" <<'END'
modules: $(M)/one.o $(M)/two.o
	$(if $(CHECK),$(CHECK) -Wno-decl $(M)/kmod/one.c)
	cat $^ >$(M)/raft.ko
$(M)/%.o: $(M)/kmod/%.c
	$(CC) -Wall -c -o $@ $<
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
	ascending 0.1+20261230.235959 "${versions[@]}"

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
