# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# python.sh - runs the examples in Python inside the scripts of this folder, which record their
# effects. For the files in programs/.

# A weakened example in $TMP comes first.
set_up() {
	export LD_LIBRARY_PATH=$RAFT_TOOLS PYTHONPATH=$TMP:$TOP/tools/libraftko/python:$TOP/examples
	export PYTHONPYCACHEPREFIX=/run/pycache
}

# python_at I SCRIPT ARG...: the program may end only if it is killed, or if its node stops or fails.
python_at() {
	local rc=0
	ns "$1" /usr/bin/python3 "$TOUR/$2" "${@:3}" || rc=$?
	killed $rc || during power restore || { is_victim "$1" && during restart disk evicted; } ||
		complain "$2 $3 ended with $rc on node $1"
}

# The clients pause for long, to save CPU time. SIGWINCH ends a pause, so that each fault meets a
# command. Other processes ignore that signal.
fault_began() { signal WINCH 1 2 3; }
