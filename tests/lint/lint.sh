# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# lint.sh - runs a checker only on the files that it has not accepted before. Needs tap.sh and $CACHE.
#
#   lint NAME VERSION COMMAND... <LIST
#
# COMMAND gets files of LIST as arguments, and accepts them if it succeeds and prints nothing. The
# cache has a stamp for each accepted file, keyed by path, contents, COMMAND and VERSION.

# lint_inputs FILE: FILE and the scripts that it sources, because `shellcheck -x` reads them too.
lint_inputs() {
	local sourced
	[[ -f $1 && " ${inputs[*]} " != *" $1 "* ]] || return 0
	inputs+=("$1")
	[[ $1 == *.sh ]] || return 0
	for sourced in $(sed -nE 's/^\s*# shellcheck .*source=(\S+).*/\1/p; s/^\s*\. ([a-z]\S+)$/\1/p' "$1"); do
		lint_inputs "$sourced"
	done
}

lint() {
	local name=$1 stamps file key inputs todo=() batch i report status=0
	local -A stamp=()
	stamps=$CACHE/lint/$({ echo "${@:2}"; declare -f "$3"; } | sha1sum | cut -c1-12)
	mkdir -p "$stamps"
	while read -r file; do
		inputs=()
		lint_inputs "$file"
		key=$(tail -v -n +1 "${inputs[@]}" </dev/null | sha1sum)
		stamp[$file]=$stamps/${key%% *}
		[ -e "${stamp[$file]}" ] || todo+=("$file")
	done
	[ ${#stamp[@]} != 0 ] || status=1
	# Check in batches, so that one bad file does not keep all others out of the cache.
	for ((i = 0; i < ${#todo[@]}; i += 10)); do
		batch=("${todo[@]:i:10}")
		if report=$("${@:3}" "${batch[@]}" 2>&1) && [ -z "$report" ]; then
			for file in "${batch[@]}"; do : >"${stamp[$file]}"; done
		else
			echo "$report"
			status=1
		fi
	done
	tap_result $status "$name: ${#stamp[@]} files, ${#todo[@]} checked in this run"
}
