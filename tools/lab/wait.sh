# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0
# wait.sh - waits for a condition, with a timeout. Source it.

RAFT_PATIENCE=${RAFT_PATIENCE:-120}		# timeout of each wait, in seconds

# Nobody writes to this pipe, so a read with a timeout sleeps without starting a process.
exec {RAFT_SILENT_PIPE}<> <(:)

# until_true CMD...: retry CMD until it succeeds, for at most RAFT_PATIENCE seconds.
until_true() {
	local end=$((SECONDS + RAFT_PATIENCE))
	until "$@"; do
		[ $SECONDS -lt $end ] || { echo "timed out after $RAFT_PATIENCE s, waiting for: $*" >&2; return 1; }
		read -r -t 0.1 -u "$RAFT_SILENT_PIPE" _ || :
	done
}
