#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# paper.sh - each test of the core in paper.rst and pitfalls.rst passes, and fails with the mutant
# that removes its rule. For a safety property, that property's check must fail. TAP on stdout.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/tap.sh
. tests/tap.sh
make -s build/raft-sim-mutants build/unit-mutants/core_test

# The test, the mutant, and the property that it violates.
table=$(cat <<'END'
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

pitfall01-counted-old-entry-waits commit-old-term
pitfall02-noop-commits-old-entries no-noop
pitfall04-vote-survives-restart boot-forgets-vote
pitfall05-vote-kept-on-step-down forget-vote-on-stepdown
pitfall07-voter-counts-once vote-counts-twice
pitfall08-late-prevote-is-no-vote prevote-counts-as-vote
# The leader also caps a heartbeat's commit index at the match index. The mutant removes both caps.
pitfall09-commit-overtakes-append heartbeat-commit-unbounded
# Really committing beyond the log would crash the simulator, so this mutant stops the node there.
pitfall10-wiped-learner heartbeat-commit-beyond-log
# The check for divergence and the rule of pitfall 13 cover this rule. The mutant removes all three.
case_contradiction_is_refused committed-truncated
pitfall13-append-below-commit append-below-commit-rejected
pitfall14-acks-overtake match-not-monotonic
pitfall14-late-rejection stale-rejection-counts
pitfall15-rejections-replayed stale-rejection-counts
pitfall16-acks-of-an-earlier-term stale-resp-counts
pitfall17-aba-in-one-group ack-aba
pitfall17-own-disk-does-not-count-early self-ack-early
pitfall18-append-ack-waits-for-disk ack-before-durable
pitfall19-joint-commit-needs-both joint-new-majority-only
pitfall20-two-leaders-two-changes change-before-commit
pitfall21-other-node-asks-too two-changes
# For an inherited change, the rules of pitfalls 20 and 21 cover each other. Only the errors differ.
pitfall21-new-leader-inherits-change change-before-commit
pitfall22-rollback-at-truncation no-rollback
pitfall22-rollback-of-joint no-rollback
pitfall23-leader-removes-itself leader-counts-removed-self
pitfall24-promoted-node-that-does-not-know-votes learner-never-votes
# Stickiness is the only guard if the removed node's log is up to date, as it is here.
pitfall25-removed-node-without-prevote no-stickiness
pitfall26-new-leader-leaves-joint no-auto-leave
pitfall27-lost-log-no-vote-for-old-log new-log-votes
# Here the bootstrap poll covers the check of the request's incarnation, and the mutant removes both.
# In the next scenario, that check stands alone.
pitfall27-lost-log-late-vote-request new-log-grants-all
vote-request-before-wipe new-log-late-vote
pitfall27-vote-for-earlier-boot reply-to-earlier-boot
pitfall28-two-nodes-one-dead removal-needs-removed
pitfall29-catches-up-first promote-empty
pitfall30-prevote-low-term-is-answered old-prevote-ignored
pitfall31-term-against-log old-prevote-ignored
# Loyalty also ends with the vote lease, so without this rule a node only names the dead leader.
pitfall32-precandidate-forgets-leader precandidate-keeps-leader
pitfall33-stuck-candidate-freed old-leader-unanswered
pitfall34-check-quorum-steps-down sticky-forever
pitfall35-hopeless-prevotes refusal-resets-timer
pitfall35-granting-resets grant-keeps-timer
pitfall36-replayed-heartbeats no-timer-fresh
pitfall38-transfer-ends-after-timeout transfer-forever
pitfall39-timeout-now-lost timeout-now-once
elect-restart-all boot-withholds-long
pitfall41-read-before-noop read-before-noop
pitfall42-old-acks-confirm-nothing read-by-previous-heartbeat
pitfall43-lease-from-sending lease-from-receipt
pitfall44-not-before-it-is-applied read-not-applied
# A heartbeat's reply and the retransmission timer cover each other. The mutant removes both.
pitfall45-full-window-lost loss-never-probed
pitfall46-idle-follower-repaired loss-never-probed
pitfall47-snapshot-answers-lost snapshot-for-ever
pitfall47-success-by-append snapshot-for-ever
pitfall48-keeps-suffix snapshot-cuts-suffix
pitfall49-sessions-in-snapshot snapshot-without-sessions
pitfall50-two-snapshots snapshot-during-install
case_packing pack-any-size
pitfall52-bulk-does-not-delay-heartbeats flow-no-window
absurd-term any-term
pitfall60-pending-over-step-down step-down-drops-proposals

abort-joint-uncommitted abort-keeps-joint
abort-not-joint-committed abort-of-committed-joint
quiet-restart-speaks quiet-with-news
read-lease-at-follower lease-not-forwarded
snapshot-receiver-crashes snapshot-progress-kept
snapshot-superseded snapshot-restarts
END
)

scenario_breaks() {
	local file=(tests/scenarios/*/"$1".scn)
	build/raft-sim-mutants run "${file[0]}" >/dev/null &&
		build/raft-sim-mutants --mutant "$2" run "${file[0]}" 2>&1 | grep -q "expected .*, got $3"
}

case_breaks() {
	build/unit-mutants/core_test "${1#case_}" >/dev/null &&
		RAFT_MUTANT=$2 build/unit-mutants/core_test "${1#case_}" | grep -q '^not ok'
}

while read -r test mutant property; do
	if [[ $test == case_* ]]; then breaks=case_breaks; else breaks=scenario_breaks; fi
	tap_check "$test fails with $mutant" $breaks "$test" "$mutant" "$property"
done < <(grep '^[a-z]' <<<"$table")

# The cases t_* and the scripts test the kernel's side, not the core.
named=$(grep -oP '\(\)`` +``\K[\w-]+' Documentation/internals/paper.rst &&
	grep -oP '^\d+ .*``\K(?!t_)[\w-]+(?=``$)' Documentation/internals/pitfalls.rst)
for test in $named; do
	grep -q "^$test " <<<"$table" || tap_fail "$test has no mutant in the table"
done
tap_done
