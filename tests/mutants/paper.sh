#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# paper.sh - each scenario in Documentation/internals/paper.rst passes, and fails with the mutant
# that removes its rule. For a safety property, that property's check must fail. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
make -s build/raft-sim-mutants

# The scenario, the mutant, and the property that it violates.
table=$(cat <<END
pitfall03-vote-waits-for-disk vote-before-durable
stale-append-to-follower append-of-old-term
fig7f append-any-prev-term
fig7c conflict-kept
pitfall11-delayed-short-append-uncommitted truncate-always
crash-before-replication commit-own-last
stale-candidate-is-refused vote-in-old-term
pitfall04-vote-survives-restart vote-twice
pitfall06-last-term-first vote-by-term-only
replicate-order never-applies
step-down-on-higher-term leader-ignores-term
elect-three vote-unanswered
elect-by-timeout follower-never-campaigns
elect-second-higher-term campaign-in-same-term
elect-four-is-three quorum-minus-one
pitfall37-candidate-falls-back candidate-ignores-append
prevote-off-isolated-node-raises-term candidate-never-retries
elect-stays-with-heartbeats no-heartbeats
replicate-one command-not-appended
elect-two-nodes entries-not-sent
fig6-logs ack-ignored
fig7a rejection-ignored
fig8-c-majority-is-not-commitment commit-old-term
elect-simultaneous-candidates quorum-minus-one election safety
stale-append-to-leader append-of-old-term leader append-only
fig8-d-overwritten append-any-prev-term log matching
leader-completeness vote-by-term-only leader completeness
partition-minority-leader commit-own-last state machine safety
END
)

breaks() {
	local file=(tests/scenarios/*/"$1".scn) mutant property
	read -r _ mutant property < <(grep "^$1 " <<<"$table") &&
		build/raft-sim-mutants run "${file[0]}" >/dev/null &&
		build/raft-sim-mutants --mutant "$mutant" run "${file[0]}" 2>&1 | grep -q "expected .*, got $property"
}

for scenario in $(grep -oP '\(\)`` +``\K[\w-]+' Documentation/internals/paper.rst); do
	tap_check "$scenario fails without its rule" breaks "$scenario"
done
tap_done
