#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# shell.sh - tests "make shell" by typing in its suggested commands, then the whole quick start. TAP
# on stdout.
# machine: um-sim -m 1024
set -eu
# shellcheck source=tools/lab/guest.sh
. "$(dirname "$0")/../../../tools/lab/guest.sh"
# shellcheck source=tests/tap.sh
. tests/tap.sh
guest=tools/lab/demo/shell-guest.sh page=Documentation/quick-start.rst

# After each line, print its exit status and pause as a person would.
checked() { awk '{ print; print "echo \"status $? on $HOSTNAME\"; sleep 1" }'; }

hints() { sed -n '/^cat <<.EOF/,/^EOF/s/^  //p' $guest | sed 's/--time 30s/--time 10s/; s/^wipe/wait; &/'; }

# Print the quick start's commands. A user would paste the join token, but the test uses a file.
quick_start() {
	sed -nE 's/^    (node[1-3]# )/\1/p' $page |
		sed 's|raftctl create.*|& >/run/token \&\& cat /run/token|; s|raftctl join.*|& </run/token|'
}

# The suggested commands switch nodes, so return to node 1, where the quick start begins.
{ hints; echo node 1; quick_start; } | checked >/run/typed
$guest </run/typed >/run/out 2>/run/err || :

printed() { tap_check "$1" grep -qE "$2" /run/out; }
tap_check "each line succeeds" test "$(grep -c '^status 0 ' /run/out)" = "$(grep -c '^echo "status' /run/typed)"
printed "node 2 moves the shell" '^status 0 on node2$'
printed "node 2 has the command of node 1" '^hello$'
printed "the kernel log names the next leader" 'demo: node [23] became the leader'
printed "tracefs is mounted" '^raft_state$'
tap_check "the recording shows that node 1 stops" grep -q '^[0-9.]* node 1 ends' /mnt/out/run.html

# Keep only the output that is the same in every run: the term, the timings and the leader can vary.
fixed() { grep -E '^(Created|Joined|    raftctl join|set x|  log  |  voters|[0-9]{2}$)' | grep -v 'node 3 (voter)' | sed 's/; .* free$//'; }
tap_check "the quick start prints what its page shows" diff <(sed -n 's/^    //p' $page | fixed) <(sed -n '/^Created/,$p' /run/out | fixed)
[ "$tap_failures" = 0 ] || sed 's/^/# /' /run/out /run/err
tap_done
