# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# records.sh - the inputs of a part. Its recorded result is valid while their hash stays the same.
# Source it after parts.sh.
#
# Every file of the tree is an input of every part, unless it is in one of these areas. An area
# counts only for the steps that name it in steps.txt. No area has a source file of the product.
declare -A AREAS=(
	[cases]='tests/module/cases/.*'
	[docs]='Documentation/.*\.(rst|svg|scn|json)|Documentation/ABI/.*|[A-Z]+\.md|.*/README|tools/.*\.[1-8]'
	[drill]='tests/drill/.*\.(py|sh)'
	[etcd]='tests/etcd/.*\.(py|sh|json)'
	[harness]='tests/harness/.*'
	[models]='tests/models/.*'
	[ports]='tests/ports/.*'
	[released]='tests/released/(?!versions\.sh|build\.mk).*'
	[scenarios]='tests/scenarios/.*\.(scn|txt)'
	[suites]='tests/module/suites/.*'
	[tools]='tests/tools/(?!lib\.sh).*\.(sh|py|js|yml)'
	[unit]='tests/unit/\w+_test\.c|tests/(fuzz|uapi)/(?!build\.mk).*'
)
# A file of cases has all other areas among its inputs if it has such text outside comments.
MENTIONS_AN_AREA='^\s*[^#\s].*(Documentation|README|\.rst\b|raft[\w.-]*\.[1-8]\b|tests/(?!module/)|suites/|\.py\b)'

# A line with the mode, and one with the hash, of each file. Nothing outside a git clone.
tree_listing() {
	local files
	mapfile -d '' files < <(git ls-files -zco --exclude-standard | sort -z)
	[ ${#files[@]} = 0 ] || { stat -c '%a  %n' "${files[@]}"; sha1sum "${files[@]}"; }
} 2>/dev/null

# The inputs outside the tree: the compiler, the lab's kernel, and variables that change a test.
surroundings() {
	${CC:-cc} --version
	dpkg-query -W linux-source-6.12
	env | grep -E '^(RAFT_|TEST_|STRESS_|\w*(SEEDS?|SECONDS)=|(C|CPP|LD)FLAGS=|(WORKLOAD|SETUP|FAVOUR|TROUBLES|PYTHON)=)' | sort
} 2>/dev/null

# inputs_of READS STEP [PART] <LISTING: the lines of that part's inputs.
inputs_of() {
	local reads=$1 area own unread=''
	[ "$reads" != all ] || { cat; return; }
	mapfile -t own < <(case_files_of "${@:2}")
	# The lists of old-tests depend on the text of today's cases, but it runs none of them.
	if [ "$2" != old-tests ] && grep -qsP "$MENTIONS_AN_AREA" "${own[@]}" </dev/null; then
		unread="|${AREAS[cases]}"
	else
		for area in "${!AREAS[@]}"; do [[ ,$reads, == *,$area,* ]] || unread+="|${AREAS[$area]}"; done
	fi
	local IFS='|'
	grep -vP "^\w+  (?!(${own[*]})$)($unread)$"
}
