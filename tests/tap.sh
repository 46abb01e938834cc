# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# tap.sh - the TAP output of all shell tests. Source it, and end the script with tap_done.
#
#   tap_pass NAME
#   tap_fail NAME [FILE...]             the end of each FILE follows as diagnostics
#   tap_skip NAME REASON
#   tap_result STATUS NAME [FILE...]    passes if STATUS is 0
#   tap_check NAME COMMAND...           passes if COMMAND succeeds; set -e is off inside it
#   tap_include PREFIX COMMAND...       relays the TAP of COMMAND, with PREFIX before each name
#   tap_done                            prints the plan, and exits, with status 1 if a test failed
#
# All but tap_done return 0, so a script with set -e goes on after a failure.

tap_count=0 tap_failures=0

tap_pass() { echo "ok - $1"; tap_count=$((tap_count + 1)); }
tap_skip() { tap_pass "$1 # SKIP $2"; }

tap_fail() {
	echo "not ok - $1"
	[ $# = 1 ] || tail -q -n 80 "${@:2}" | sed 's/^/# /' || :
	tap_count=$((tap_count + 1)) tap_failures=$((tap_failures + 1))
}

tap_result() { if [ "$1" = 0 ]; then tap_pass "$2"; else tap_fail "${@:2}"; fi; }
tap_check() { if "${@:2}"; then tap_pass "$1"; else tap_fail "$1"; fi; }

# A command that crashes, or that reports no test, fails although it printed no "not ok".
tap_include() {
	local line status status_file first=$tap_count before=$tap_failures
	# The exit status goes through a file: in bash 5.2, wait can return -1 for a process substitution.
	status_file=$(mktemp)
	# shellcheck disable=SC2064 # Expanded early, because set -e drops local variables before the trap runs.
	while IFS= read -r line || [ -n "$line" ]; do
		if [[ $line =~ ^(not )?ok(\ [0-9]+)?(\ -)?\ (.*) ]]; then
			tap_result ${#BASH_REMATCH[1]} "${1:+$1: }${BASH_REMATCH[4]}"
		elif [[ ! $line =~ ^1\.\.[0-9]+$ ]]; then
			printf '%s\n' "$line"
		fi
	done < <(trap "echo \$? >${status_file@Q}" EXIT; ("${@:2}"))
	status=$(<"$status_file")
	rm -f "$status_file"
	[ $tap_failures = "$before" ] || return 0
	if [ "$status" != 0 ]; then
		tap_fail "${1:-$2} exited with $status"
	elif [ $tap_count = "$first" ]; then
		tap_fail "${1:-$2} reported no test"
	fi
}

# A script that only hands over to another one leaves the plan to it.
tap_done() {
	[ $tap_count = 0 ] || echo "1..$tap_count"
	exit $((tap_failures > 0))
}
