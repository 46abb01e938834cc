/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_cases.h - the list of test cases for kmod/core, the implementation of the Raft protocol.
 *
 * The cases run in user space under ASan and UBSan (tests/unit/core_test.c), and in the kernel
 * (core_kunit.c).  "Pitfall N" refers to Documentation/internals/pitfalls.rst, and "thesis" to
 * Ongaro's dissertation on Raft.
 */
#ifndef _RAFT_CORE_CASES_H
#define _RAFT_CORE_CASES_H

#include "core_cluster.h"
#include "core_basic_cases.h"
#include "core_commit_cases.h"
#include "core_member_cases.h"
#include "core_outsider_cases.h"
#include "core_vote_lease_cases.h"
#include "core_quiet_cases.h"
#include "core_snapshot_cases.h"
#include "core_window_cases.h"
#include "core_extent_cases.h"

struct raft_case {
	const char *name;
	void (*run)(struct raft_case_env *env);
};

static const struct raft_case raft_cases[] = {
	{ "invalid_settings_rejected", case_invalid_settings_rejected },
	{ "elects_and_commits_noop", case_elects_and_commits_noop },
	{ "pitfall03_vote_waits_for_disk", case_vote_waits_for_disk },
	{ "pitfall18_ack_waits_for_disk", case_ack_waits_for_disk },
	{ "pitfall17_persisted_with_wrong_term", case_persisted_with_wrong_term },
	{ "forwards_and_completes", case_forwards_and_completes },
	{ "pitfall60_forward_twice", case_forward_twice },
	{ "persisted_can_wait", case_persisted_can_wait },
	{ "ack_queue_overflow", case_ack_queue_overflow },
	{ "lazy_commit_notification", case_lazy_commit_notification },
	{ "forward_resends_one", case_forward_resends_one },
	{ "pitfall51_packing", case_packing },
	{ "proposal_limits", case_proposal_limits },
	{ "pitfall36_replayed_heartbeat", case_replayed_heartbeat },
	{ "pitfall11_late_short_append", case_late_short_append },
	{ "pitfall12_contradiction_is_refused", case_contradiction_is_refused },
	{ "pitfall09_commit_only_verified", case_commit_only_verified },
	{ "pitfall56_invalid_vote_requests", case_invalid_vote_requests },
	{ "pitfall56_forged_maximum_term", case_forged_maximum_term },
	{ "disk_failure", case_disk_failure },
	{ "inflight_is_bounded", case_inflight_is_bounded },
	{ "timeout_waits_for_unread_messages", case_timeout_waits_for_unread_messages },
	{ "timeout_waits_for_unread_completion", case_timeout_waits_for_unread_completion },
	{ "full_log_reports_shortest", case_full_log_reports_shortest },
	{ "full_peer_is_not_flooded", case_full_peer_is_not_flooded },
	{ "pitfall17_persisted_after_truncation", case_persisted_after_truncation },
	{ "demote_and_promote", case_demote_and_promote },
	{ "heartbeats_are_aligned", case_heartbeats_are_aligned },
	{ "join", case_join },
	{ "address_in_use", case_address_in_use },
	{ "catch_up_times_out", case_catch_up_times_out },
	{ "heartbeats_carry_timeouts", case_heartbeats_carry_timeouts },
	{ "pitfall26_joint_configuration", case_joint_configuration },
	{ "witness", case_witness },
	{ "pitfall22_change_is_rolled_back", case_change_is_rolled_back },
	{ "pitfall38_transfer", case_transfer },
	{ "pitfall42_readers_share_rounds", case_readers_share_rounds },
	{ "read_batches_are_paced", case_read_batches_are_paced },
	{ "read_reply_is_checked", case_read_reply_is_checked },
	{ "pitfall43_lease_ends", case_lease_ends },
	{ "suspend_and_leases", case_suspend_and_leases },
	{ "resend_only_while_leader", case_resend_only_while_leader },
	{ "idle_followers_skip_replies", case_idle_followers_skip_replies },
	{ "replies_after_suspend", case_replies_after_suspend },
	{ "pitfall42_read_while_idle", case_read_while_idle },
	{ "reads_skip_slow_nodes", case_reads_skip_slow_nodes },
	{ "lost_replies_end_quiet", case_lost_replies_end_quiet },
	{ "changed_follower_replies", case_changed_follower_replies },
	{ "stale_quiet_heartbeat", case_stale_quiet_heartbeat },
	{ "vote_lease_ignores_clock_adjustment", case_vote_lease_ignores_clock_adjustment },
	{ "vote_lease_waits_for_disk", case_vote_lease_waits_for_disk },
	{ "vote_lease_is_kept", case_vote_lease_is_kept },
	{ "turns_need_prevote_and_lease", case_turns_need_prevote_and_lease },
	{ "client_retry_applied_once", case_client_retry_applied_once },
	{ "membership_encoding", case_membership_encoding },
	{ "leaving_member_flags", case_leaving_member_flags },
	{ "blank_node_vote", case_blank_node_vote },
	{ "blank_node_wants_snapshot", case_blank_node_wants_snapshot },
	{ "compact_at_extent_boundaries", case_compact_at_extent_boundaries },
	{ "extent_table_wraps", case_extent_table_wraps },
	{ "compact_whole_log", case_compact_whole_log },
	{ "image_is_checked", case_image_is_checked },
	{ "boot_from_snapshot", case_boot_from_snapshot },
	{ "image_in_steps", case_image_in_steps },
	{ "replay_waits_for_disk", case_replay_waits_for_disk },
	{ "image_keeps_removed_members", case_image_keeps_removed_members },
	{ "image_keeps_highest_id", case_image_keeps_highest_id },
	{ "transfer_blocks_local_snapshot", case_transfer_blocks_local_snapshot },
	{ "installed_at_leader", case_installed_at_leader },
	{ "bare_snapshot", case_bare_snapshot },
	{ "bare_before_witness", case_bare_before_witness },
	{ "pitfall49_chunks_in_order", case_chunks_in_order },
	{ "last_chunk_lost", case_last_chunk_lost },
	{ "transfer_resumes_after_restart", case_transfer_resumes_after_restart },
	{ "chunks_in_flight", case_chunks_in_flight },
	{ "log_evicted", case_log_evicted },
	{ "evict_in_steps", case_evict_in_steps },
	{ "evict_stores_commit_index", case_evict_stores_commit_index },
	{ "evict_and_snapshot", case_evict_and_snapshot },
	{ "evict_and_replay", case_evict_and_replay },
	{ "apply_while_loading", case_apply_while_loading },
	{ "too_many_terms", case_too_many_terms },
	{ "fetch_for_lagging_follower", case_fetch_for_lagging_follower },
	{ "pending_ring_wraps", case_pending_ring_wraps },
	{ "propose_without_memory", case_propose_without_memory },
	{ "send_without_memory", case_send_without_memory },
	{ "evict_without_memory", case_evict_without_memory },
	{ "extents_shared", case_extents_shared },
};

#endif /* _RAFT_CORE_CASES_H */
