/* SPDX-License-Identifier: GPL-2.0 */
/*
 * core_cases.h - cases for the pure core that run twice: in user space under
 * ASan and UBSan (tests/unit/core_test.c) and in the kernel, as the kernel's
 * compiler built it (kmod/tests/core_kunit.c).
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
	{ "config_is_checked", case_config_is_checked },
	{ "elects_and_commits_noop", case_elects_and_commits_noop },
	{ "pitfall03_vote_waits_for_disk", case_vote_waits_for_disk },
	{ "pitfall18_ack_waits_for_disk", case_ack_waits_for_disk },
	{ "pitfall17_persisted_aba", case_persisted_aba },
	{ "forwards_and_completes", case_forwards_and_completes },
	{ "pitfall60_forward_twice", case_forward_twice },
	{ "persisted_can_wait", case_persisted_can_wait },
	{ "acks_thinned", case_acks_thinned },
	{ "lazy_notice", case_lazy_notice },
	{ "forward_probe", case_forward_probe },
	{ "pitfall51_packing", case_packing },
	{ "refusals", case_refusals },
	{ "pitfall36_replayed_heartbeat", case_replayed_heartbeat },
	{ "pitfall11_late_short_append", case_late_short_append },
	{ "pitfall12_contradiction_is_refused", case_contradiction_is_refused },
	{ "pitfall09_commit_only_verified", case_commit_only_verified },
	{ "pitfall56_absurd_messages", case_absurd_messages },
	{ "pitfall56_last_term", case_last_term },
	{ "disk_failure", case_disk_failure },
	{ "window_is_bounded", case_window_is_bounded },
	{ "late_tick", case_late_tick },
	{ "late_report", case_late_report },
	{ "full_tells_shortest", case_full_tells_shortest },
	{ "full_peer_is_not_flooded", case_full_peer_is_not_flooded },
	{ "pitfall17_aba_of_the_same_term", case_aba_of_the_same_term },
	{ "demote_and_promote", case_demote_and_promote },
	{ "heartbeats_together", case_heartbeats_together },
	{ "join", case_join },
	{ "place_is_taken", case_place_is_taken },
	{ "given_up", case_given_up },
	{ "timeouts_are_told", case_timeouts_are_told },
	{ "pitfall26_joint_is_left", case_joint_is_left },
	{ "witness", case_witness },
	{ "pitfall22_change_is_rolled_back", case_change_is_rolled_back },
	{ "pitfall38_transfer", case_transfer },
	{ "pitfall42_readers_share_rounds", case_readers_share_rounds },
	{ "read_batches_are_paced", case_read_batches_are_paced },
	{ "read_reply_is_checked", case_read_reply_is_checked },
	{ "pitfall43_lease_ends", case_lease_ends },
	{ "short_sleep", case_short_sleep },
	{ "sent_before", case_sent_before },
	{ "idle_answers", case_idle_answers },
	{ "answers_after_sleep", case_answers_after_sleep },
	{ "pitfall42_read_at_rest", case_read_at_rest },
	{ "readers_spare_the_far", case_readers_spare_the_far },
	{ "answer_lost", case_answer_lost },
	{ "news_at_rest", case_news_at_rest },
	{ "quiet_for_another", case_quiet_for_another },
	{ "promise_not_corrected", case_promise_not_corrected },
	{ "promise_waits_for_disk", case_promise_waits_for_disk },
	{ "client_repeats", case_client_repeats },
	{ "configs_are_checked", case_configs_are_checked },
	{ "who_leaves_was_one", case_who_leaves_was_one },
	{ "blank_lost_nothing", case_blank_lost_nothing },
	{ "blank_has_room_again", case_blank_has_room_again },
	{ "log_base", case_log_base },
	{ "log_goes_round", case_log_goes_round },
	{ "log_all_dropped", case_log_all_dropped },
	{ "image_is_checked", case_image_is_checked },
	{ "boot_from_snapshot", case_boot_from_snapshot },
	{ "image_in_parts", case_image_in_parts },
	{ "replay_waits_for_disk", case_replay_waits_for_disk },
	{ "image_remembers", case_image_remembers },
	{ "taken_meanwhile", case_taken_meanwhile },
	{ "installed_at_leader", case_installed_at_leader },
	{ "bare_snapshot", case_bare_snapshot },
	{ "bare_before_witness", case_bare_before_witness },
	{ "pitfall49_parts_in_order", case_parts_in_order },
	{ "last_part_lost", case_last_part_lost },
	{ "parts_of_earlier_boot", case_parts_of_earlier_boot },
	{ "parts_in_flight", case_parts_in_flight },
	{ "log_evicted", case_log_evicted },
	{ "evict_in_parts", case_evict_in_parts },
	{ "evict_writes_hint", case_evict_writes_hint },
	{ "evict_and_snapshot", case_evict_and_snapshot },
	{ "evict_and_replay", case_evict_and_replay },
	{ "boot_passes", case_boot_passes },
	{ "too_many_terms", case_too_many_terms },
	{ "reads_back", case_reads_back },
	{ "pending_goes_round", case_pending_goes_round },
	{ "propose_without_memory", case_propose_without_memory },
	{ "send_without_memory", case_send_without_memory },
	{ "evict_without_memory", case_evict_without_memory },
	{ "extents_shared", case_extents_shared },
};

#endif /* _RAFT_CORE_CASES_H */
