#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# style.sh - static checks of the sources and documents. TAP on stdout.
#
# The slow checkers run only on files that they have not accepted before: tests/lint/lint.sh.
set -u
cd "$(dirname "$0")/../.." || exit 2
# shellcheck source=tools/lab/lib.sh
. tools/lab/lib.sh
# shellcheck source=tests/tap.sh
. tests/tap.sh
# shellcheck source=tests/lint/lint.sh
. tests/lint/lint.sh
. tests/runner/needs.sh
dir=build/style
mkdir -p $dir

# files PATTERN...: lists the matching files, including uncommitted ones.
files() { git ls-files -co --exclude-standard -- "$@" | grep -vxFf <(git ls-files -d); }

kernel_source=/usr/src/linux-source-6.12.tar.xz
scripts=$CACHE/checkers/$(stat -c %s-%Y $kernel_source 2>/dev/null)
unpack_checkers() {
	mkdir -p "$scripts.$$" &&
		tar -xf $kernel_source -C "$scripts.$$" --strip-components=2 \
			linux-source-6.12/scripts/{checkpatch.pl,spelling.txt,const_structs.checkpatch,kernel-doc} &&
		mv -T "$scripts.$$" "$scripts"
}

# Rules that do not fit code outside the kernel's tree: there is no MAINTAINERS to update, the UAPI
# header has two licences, and a word in a message may also be a function's name.
module_ignores=SPDX_LICENSE_TAG,FILE_PATH_CHANGES,EMBEDDED_FILENAME,CONST_STRUCT,EMBEDDED_FUNCTION_NAME
module_ignores+=,MACRO_ARG_UNUSED,MACRO_ARG_REUSE,MACRO_ARG_PRECEDENCE
# User space has none of the kernel's types and helpers.
tools_ignore=$module_ignores,PREFER_KERNEL_TYPES,STRCPY,STRNCPY,SSCANF_TO_KSTRTO,NEW_TYPEDEFS,ARRAY_SIZE
tools_ignore+=,PREFER_DEFINED_ATTRIBUTE_MACRO,VOLATILE,USE_FUNC,CAMELCASE,MISORDERED_TYPE,ENOSYS
tools_ignore+=,DEPRECATED_VARIABLE,MACRO_WITH_FLOW_CONTROL,SYMBOLIC_PERMS,COMPLEX_MACRO,AVOID_EXTERNS
tools_ignore+=,STRLCPY,BIT_MACRO,LINUX_VERSION_CODE,NAKED_SSCANF

checkpatch() { # checkpatch IGNORED FILE...
	perl "$scripts/checkpatch.pl" --no-tree --strict --terse --no-summary --color=never \
		--max-line-length=100 --ignore "$1" -f "${@:2}" 2>&1 |
		sed -E '\,^kmod/tests/export.c:.*EXPORT_SYMBOL,d; \,^kmod/.*\.h:.*should place the constant,d'
	# Status 1 only says that there were messages.
	[ "${PIPESTATUS[0]}" -le 1 ]
}

if needs "checkpatch and kernel-doc" linux-source-6.12; then
	[ -d "$scripts" ] || unpack_checkers
	lint "checkpatch --strict, module" "$scripts" checkpatch $module_ignores < <(files {kmod,uapi}'/*.[ch]')
	lint "checkpatch --strict, tools" "$scripts" checkpatch $tools_ignore < <(files {tools,tests,examples}'/*.[ch]')
	lint kernel-doc "$scripts" perl "$scripts/kernel-doc" -none -Wall < <(files {kmod,uapi}'/*.[ch]')
fi

# no_match GREP-ARGUMENT...: prints the lines that match. Fails if there are any, or if grep fails.
no_match() { grep -n "$@" </dev/null; [ $? = 1 ]; }

mapfile -t shell < <(files '*.sh')
mapfile -t shell_tests < <(files 'tests/*.sh')
tap_check "no fault hook in a production file" \
	no_match -r '^#.*RAFT_FAULTS' kmod --include='*.c' --exclude=fault.c --exclude-dir=tests
tap_check "names and types of the kernel are asked for, not its version" \
	no_match -rE 'LINUX_VERSION_CODE|KERNEL_VERSION' kmod --include='*.[ch]'
tap_check "only tests include KUnit's headers, some of which early 6.1 lacks" \
	no_match -r '<kunit/' kmod --exclude-dir=tests
tap_check "no byte swap that ignores the machine's byte order" \
	no_match -rE 'bswap|\bswab[0-9]' kmod tools --include='*.[ch]'
tap_check "no BUG()" no_match -rE '\bBUG(_ON)?\(' kmod --include='*.[ch]'
tap_check "nothing is left for later in the code" \
	no_match -rE '\b(TODO|FIXME|XXX|HACK)\b' kmod uapi tools --include='*.[ch]' --include='*.sh'
# Test files share one shell, so such a function would shadow the tool in later files.
tap_check "no function has the name of a tool" \
	no_match -E '^(awk|cat|cmp|cp|cut|dd|diff|find|grep|head|kill|mv|rm|sed|sleep|sort|stat|tail|tr|wc|xargs)\(\)' \
	"${shell[@]:?}"
# A substitution hides cmp's exit code, and cmp reports a shorter input only on stderr.
tap_check "no comparison in a command substitution" no_match -E '\$\([^()]*\bcmp .*\)' "${shell_tests[@]:?}"
unguarded='"\$\((?!output |errors |matching )'
tap_check "no check for empty output passes when its command fails: see output in tests/tap.sh" \
	no_match -P "\bis $unguarded(.*\)\" (\"\"|'') |.*\| (grep -c|wc ).*\)\" 0 )|! [^|]*\| grep.*\|\| fail" \
	"${shell_tests[@]:?}"
mapfile -t sources < <(files '*.[ch]' '*.sh')
output or_none grep -L SPDX-License-Identifier "${sources[@]:?}" >$dir/spdx
[ ! -s $dir/spdx ]
tap_result $? "every file says its licence" $dir/spdx

tap_check "tests/README has a line for each folder" \
	diff <(grep -oP '^  \K\w+(?=/)' tests/README | sort) <(files 'tests/*/*' | cut -d/ -f2 | sort -u)

# The targets in make help, and those in the manual's literal text and examples, but not in its links.
named_targets() {
	make -s help | grep -oP '(^make |also: |-install, )\K[a-z][\w.-]*|check-\w+' &&
		git grep -hoP '(``|`(?=[^`]*`(?!_))|^    |&& |^ *\S*[$#] )make \K[a-z][\w./-]*' '*README*' Documentation
}
tried_targets() {
	grep -hoP "(\bmakes|\binside make|\b(starts|calls) '.*?') \K[a-z][\w./-]*|for target in \K[^;]*" \
		tests/tools/targets.sh tests/ports/first-run.sh | tr ' ' '\n'
}
all_targets_tried() { named_targets >$dir/targets && no_match -vxFf <(tried_targets) $dir/targets; }
tap_check "a test runs each make target that the manual names" all_targets_tried
tap_check "the pictures match their sources" Documentation/pictures/draw.sh --check
tap_check "each runbook has a test" tests/runbooks/pages.py check Documentation tests/runbooks/{cases,release,program}.sh tests/module/suites/production-guest.sh
tap_include '' tap_at_least 11 tests/lint/documents.py
tap_include '' tests/lint/cited_pages.sh
tools/bench/count_report.py Documentation/performance/count.json --page Documentation/performance.rst >/dev/null &&
	tools/bench/latency_report.py Documentation/performance/{latency,count}.json \
		--pages Documentation/performance.rst README.md --plot Documentation/performance/latency.svg >/dev/null
tap_result $? "figures in the documents are those on record"

installed() { needs "$1" "$1"; }

installed shellcheck &&
	lint shellcheck "$(shellcheck --version)" shellcheck -x -S warning -f gcc < <(files '*.sh')

mapfile -t manuals < <(files '*.[3458]')
installed mandoc && tap_check "mandoc: ${#manuals[@]} manual pages" mandoc -Tlint -Wwarning "${manuals[@]}"

# The site is rebuilt only if a page or a man page has changed.
build_site() { rm -rf $dir/html && "$1" $dir/html; }
installed python3-sphinx && lint "make html has no warning or dead link" \
	"$(files Documentation 'tools/*.[1-8]' | xargs sha1sum | sha1sum)" build_site <<<Documentation/sphinx/build.py

new_python() { files '*.py' "$@" | grep -vxFf tests/lint/python-exempt.txt; }
mapfile -t python < <(new_python)
installed flake8 && tap_check "flake8: ${#python[@]} files" flake8 --max-line-length=100 "${python[@]}"
# Tests need no annotations. Errors inside an exempt file that a new one imports do not count.
mapfile -t python < <(new_python ':!tests')
installed mypy && tap_check "mypy --strict: ${#python[@]} files" \
	mypy --strict --follow-imports=silent --cache-dir "$CACHE/mypy" "${python[@]}"
tap_done
