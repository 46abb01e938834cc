# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# tap.sh - the TAP output of all shell tests. Source it, and end the script with tap_done.
#
#   tap_pass NAME
#   tap_fail NAME [FILE...]             the end of each FILE follows as diagnostics
#   tap_skip NAME REASON
#   tap_missing NAME THING              a skip because this machine lacks THING; .ci/run forbids it
#   tap_result STATUS NAME [FILE...]    passes if STATUS is 0
#   tap_check NAME COMMAND...           passes if COMMAND succeeds; set -e is off inside it
#   tap_include PREFIX COMMAND...       relays the TAP of COMMAND, with PREFIX before each name
#   tap_at_least N COMMAND...           adds a plan to the TAP of an old program that prints none
#   tap_done                            prints the plan, and exits, with status 1 if a test failed
#
# All but the last two return 0, so a script with set -e goes on after a failure.

tap_count=0 tap_failures=0 TAP_MISSING='# SKIP missing '

tap_pass() { echo "ok - $1"; tap_count=$((tap_count + 1)); }
tap_skip() { tap_pass "$1 # SKIP $2"; }
tap_missing() { tap_pass "$1 $TAP_MISSING$2"; }

tap_fail() {
	echo "not ok - $1"
	[ $# = 1 ] || tail -q -n 80 "${@:2}" | sed 's/^/# /' || :
	tap_count=$((tap_count + 1)) tap_failures=$((tap_failures + 1))
}

tap_result() { if [ "$1" = 0 ]; then tap_pass "$2"; else tap_fail "${@:2}"; fi; }
tap_check() { if "${@:2}"; then tap_pass "$1"; else tap_fail "$1"; fi; }

# tap_problem STATUS TESTS PLAN: prints why a program has failed although it printed no "not ok".
tap_problem() {
	if [ "$1" != 0 ]; then
		echo "exited with $1"
	elif [ "$2" = 0 ]; then
		echo "reported no test"
	elif [ -z "$3" ]; then
		echo "printed no plan, so it may have ended early"
	elif [ "$3" != "1..$2" ]; then
		echo "reported $2 tests, but its plan is $3"
	fi
}

tap_include() {
	local line problem plan='' status_file first=$tap_count before=$tap_failures
	# The exit status goes through a file: in bash 5.2, wait can return -1 for a process substitution.
	status_file=$(mktemp)
	# shellcheck disable=SC2064 # Expanded early, because set -e drops local variables before the trap runs.
	while IFS= read -r line || [ -n "$line" ]; do
		if [[ $line =~ ^(not )?ok(\ [0-9]+)?(\ -)?\ (.*) ]]; then
			tap_result ${#BASH_REMATCH[1]} "${1:+$1: }${BASH_REMATCH[4]}"
		elif [[ $line =~ ^1\.\.[0-9]+$ ]]; then
			plan+=${plan:+ }$line
		else
			printf '%s\n' "$line"
		fi
	done < <(trap "echo \$? >${status_file@Q}" EXIT; ("${@:2}"))
	problem=$(tap_problem "$(<"$status_file")" $((tap_count - first)) "$plan")
	rm -f "$status_file"
	[[ $tap_failures != "$before" || -z $problem ]] || tap_fail "${1:-$2} $problem"
}

tap_at_least() {
	"${@:2}" | awk -v least="$1" '!/^1\.\./ { print; fflush() } /^(not )?ok / { n++ }
		END { print "1.." (n > least ? n : least) }'
	return "${PIPESTATUS[0]}"
}

# A script that only hands over to another one leaves the plan to it.
tap_done() {
	[ $tap_count = 0 ] || echo "1..$tap_count"
	exit $((tap_failures > 0))
}

# --- For checks that expect no output ---------------------------------------
#
# A command substitution hides the exit status, so a command that fails would pass such a check.
# These functions turn the failure into output.
#
#   is "$(output find "$dir" -type f)" "" "files that are left"
#   is "$(matching WARNING raftctl status)" "" "the warnings"

# output COMMAND...: runs COMMAND. If it fails, even inside a pipeline, also prints that.
output() { (set -o pipefail; "$@") || echo "$* exited with $?"; }

# errors COMMAND...: like output, but prints COMMAND's stderr instead of its stdout.
errors() { output only_stderr "$@"; }
only_stderr() { { "$@" >/dev/null; } 2>&1; }

# matching REGEX COMMAND...: like output, but prints only those lines of COMMAND that match.
matching() { output filtered "$@"; }
filtered() { "${@:2}" | or_none grep -aE -- "$1"; }

# or_none COMMAND...: runs grep or pgrep, for which finding nothing is no failure.
or_none() { "$@" || [ $? = 1 ]; }
