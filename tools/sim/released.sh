#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# released.sh - owns build/released: the core of the released version, next to today's.
#
#   released.sh has        does this clone have that version?
#   released.sh sources D  all of it, into the folder D
#   released.sh core       build/released/core.o, where raft_step() is released_step()
#   released.sh same       may released.c hand today's structures to it as they are?
#   released.sh wrap       options for the linker
set -eu -o pipefail
cd "$(dirname "$0")/../.."
commit=24b59c597f74b48829d47eb6a90ef794b5097353
tree=build/released/tree core=build/released/core
# These released.c copies field by field.
copied=' config hard_state persist update peer_status '

has() { git cat-file -e "$commit^{commit}" 2>/dev/null; }
sources() { mkdir -p "$1" && git archive $commit | tar -x -C "$1"; }

# What the shell gives, and what is no more than a name here, keeps its name.
core() {
	rm -rf $tree $core
	mkdir -p $core
	sources $tree
	cp $tree/kmod/core/*.[ch] $core
	sed -i -E 's/\braft_log_chunk\b/raft_extent/g; s/RAFT_CHUNK_ENTRIES/RAFT_EXTENT_ENTRIES/g' $core/*.[ch]
	mv $core/raft_core.h $core/released_core.h
	sed -i -E 's/\braft_/released_/g; s/\b(_?)RAFT_/\1RELEASED_/g
		s/\breleased_(env\.h|payload_|get_le|extent\b)/raft_\1/g' $core/*.[ch]
	constants >$core/released_constants.h
	for f in $core/*.c; do
		${CC:-gcc} -std=gnu11 -O2 -g -Itools/lib/env '-DRELEASED_MUTANT(name)=0' -c -o "${f%.c}.o" "$f"
	done
	ld -r -o $core.all.o $core/*.o
	objcopy -w --keep-global-symbol='released_*' $core.all.o $core.o
}

# All numbers that both versions must understand alike.
constants() {
	sed -nE 's/^(\t|#define )RELEASED_([A-Z0-9_]+)(,|[ \t]+[^ \t].*)$/\2/p' \
		$core/{released_core,config_code}.h |
		sed 's/.*/static_assert((u64)RAFT_& == (u64)RELEASED_&, "RAFT_& has another value than in the released version");/'
}

# definition NAME FILE...: of a structure, without comments. The released core does not read the
# last field of an event.
definition() {
	sed -n "s/raft_log_chunk/raft_extent/; s/raft_extent_pool/raft_chunks/
		/^struct raft_$1 {/,/^};/{/unread_since/d;p}" "${@:2}" |
		perl -0pe 's{/\*.*?\*/}{}gs; s/union \{\s*(u64 \w+;)(\s*u64 \w+;)*\s*\};/$1/g; s/\s*\n\s*/\n/g'
}

same() {
	local name bad=0 released=$tree/kmod/core
	for name in $(sed -nE 's/^struct raft_(\w+) \{/\1/p' $released/{raft_core,config_code}.h); do
		[[ $copied != *" $name "* ]] || continue
		diff <(definition "$name" $released/{raft_core,config_code}.h) \
			<(definition "$name" kmod/{core,format}/*.h) >&2 && continue
		echo "struct raft_$name is not that of the released version: let tools/sim/released.c copy it" >&2
		bad=1
	done
	return $bad
}

# Options for the linker: all calls that are about one core, and what memory it needs.
wrap() {
	sed -nE '/raft_replay_/d; s/^[a-z].*\b(raft_\w+)\((void\)|(const )?struct raft \*).*/-Wl,--wrap=\1/p' \
		kmod/core/raft_core.h
}

"$@"
