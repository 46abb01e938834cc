// SPDX-License-Identifier: GPL-2.0
/*
 * export.c - exports the functions of raft.ko that raft_kunit.ko tests.
 *
 * Only test builds link this file, so a production module exports nothing.
 */
#include <linux/export.h>

#include "lib/address.h"
#include "format/disk.h"
#include "transport/fragments.h"
#include "core/raft_core.h"
#include "format/snapshot_head.h"
#include "format/wire.h"
#include "group/evict.h"
#include "group/full.h"
#include "group/owner.h"
#include "group/raft_group.h"
#include "group/reports.h"
#include "lib/payload.h"
#include "net/internal.h"
#include "request/internal.h"
#include "lib/printk.h"
#include "lib/settings.h"
#include "lib/thread.h"
#include "group/snapshot.h"
#include "snapshot/internal.h"
#include "group/timer.h"
#include "group/update.h"
#include "wal/internal.h"

EXPORT_SYMBOL_GPL(raft_size);
EXPORT_SYMBOL_GPL(raft_extent_size);
EXPORT_SYMBOL_GPL(raft_config_check);
EXPORT_SYMBOL_GPL(raft_init);
EXPORT_SYMBOL_GPL(raft_log_begin);
EXPORT_SYMBOL_GPL(raft_log_load);
EXPORT_SYMBOL_GPL(raft_log_pass);
EXPORT_SYMBOL_GPL(raft_evict);
EXPORT_SYMBOL_GPL(raft_start);
EXPORT_SYMBOL_GPL(raft_destroy);
EXPORT_SYMBOL_GPL(raft_extent_needed);
EXPORT_SYMBOL_GPL(raft_extent_refill);
EXPORT_SYMBOL_GPL(raft_extent_reclaim);
EXPORT_SYMBOL_GPL(raft_extent_share);
EXPORT_SYMBOL_GPL(raft_extent_pool_take);
EXPORT_SYMBOL_GPL(raft_term_at);
EXPORT_SYMBOL_GPL(raft_highest_id);
EXPORT_SYMBOL_GPL(raft_snapshot_load);
EXPORT_SYMBOL_GPL(raft_snapshot_resume);
EXPORT_SYMBOL_GPL(raft_snapshot_encode);
EXPORT_SYMBOL_GPL(raft_snapshot_encode_bare);
EXPORT_SYMBOL_GPL(raft_snapshot_replayed);
EXPORT_SYMBOL_GPL(raft_replay_size);
EXPORT_SYMBOL_GPL(raft_replay_begin);
EXPORT_SYMBOL_GPL(raft_replay_entry);
EXPORT_SYMBOL_GPL(raft_replay_end);
EXPORT_SYMBOL_GPL(raft_snapshot_check);
EXPORT_SYMBOL_GPL(raft_config_payload_needed);
EXPORT_SYMBOL_GPL(raft_config_payload_refill);
EXPORT_SYMBOL_GPL(raft_step);
EXPORT_SYMBOL_GPL(raft_resume);
EXPORT_SYMBOL_GPL(raft_reconfigure);
EXPORT_SYMBOL_GPL(raft_entry_at);
EXPORT_SYMBOL_GPL(raft_entry_is_bare);
EXPORT_SYMBOL_GPL(raft_msg_entry);
EXPORT_SYMBOL_GPL(raft_entry_disk_bytes);
EXPORT_SYMBOL_GPL(raft_membership);
EXPORT_SYMBOL_GPL(raft_membership_encode);
EXPORT_SYMBOL_GPL(raft_membership_decode);
EXPORT_SYMBOL_GPL(raft_persisted_can_wait);
EXPORT_SYMBOL_GPL(raft_status);
EXPORT_SYMBOL_GPL(raft_applied_serial);
EXPORT_SYMBOL_GPL(raft_check);
EXPORT_SYMBOL_GPL(raft_role_name);
EXPORT_SYMBOL_GPL(raft_msg_name);
EXPORT_SYMBOL_GPL(raft_fail_name);

EXPORT_SYMBOL_GPL(raft_wire_begin);
EXPORT_SYMBOL_GPL(raft_wire_add);
EXPORT_SYMBOL_GPL(raft_wire_end);
EXPORT_SYMBOL_GPL(raft_wire_decode);
EXPORT_SYMBOL_GPL(raft_wire_header_bytes);
EXPORT_SYMBOL_GPL(raft_wire_entry_bytes);

EXPORT_SYMBOL_GPL(raft_frag_crc);
EXPORT_SYMBOL_GPL(raft_frag_count);
EXPORT_SYMBOL_GPL(raft_frag_cut);
EXPORT_SYMBOL_GPL(raft_frag_pack);
EXPORT_SYMBOL_GPL(raft_frag_parse);
EXPORT_SYMBOL_GPL(raft_frag_init);
EXPORT_SYMBOL_GPL(raft_frag_add);
EXPORT_SYMBOL_GPL(raft_frag_ask);
EXPORT_SYMBOL_GPL(raft_frag_lend);
EXPORT_SYMBOL_GPL(raft_frag_take);

EXPORT_SYMBOL_GPL(raft_key_id);
EXPORT_SYMBOL_GPL(raft_seal);
EXPORT_SYMBOL_GPL(raft_seal_key);
EXPORT_SYMBOL_GPL(raft_seal_open);
EXPORT_SYMBOL_GPL(raft_frag_keep);
EXPORT_SYMBOL_GPL(raft_frag_asked);
EXPORT_SYMBOL_GPL(raft_frag_push);
EXPORT_SYMBOL_GPL(raft_frag_next);
EXPORT_SYMBOL_GPL(raft_frag_pop);

EXPORT_SYMBOL_GPL(raft_inbox_init);
EXPORT_SYMBOL_GPL(raft_inbox_post);
EXPORT_SYMBOL_GPL(raft_inbox_take);
EXPORT_SYMBOL_GPL(raft_inbox_close);
EXPORT_SYMBOL_GPL(raft_reports_init);
EXPORT_SYMBOL_GPL(raft_reports_put);
EXPORT_SYMBOL_GPL(raft_reports_quiet);
EXPORT_SYMBOL_GPL(raft_reports_take);

EXPORT_SYMBOL_GPL(raft_batch_init);
EXPORT_SYMBOL_GPL(raft_batch_needs_wake);
EXPORT_SYMBOL_GPL(raft_batch_begin);
EXPORT_SYMBOL_GPL(raft_batch_add);
EXPORT_SYMBOL_GPL(raft_batch_end);
EXPORT_SYMBOL_GPL(raft_requests_init);
EXPORT_SYMBOL_GPL(raft_requests_answer);
EXPORT_SYMBOL_GPL(raft_requests_end);
EXPORT_SYMBOL_GPL(raft_read_index_taken);
EXPORT_SYMBOL_GPL(raft_propose_taken);

EXPORT_SYMBOL_GPL(raft_wakeup_init);

EXPORT_SYMBOL_GPL(raft_timer_init);
EXPORT_SYMBOL_GPL(raft_timer_arm);
EXPORT_SYMBOL_GPL(raft_timer_handled);
EXPORT_SYMBOL_GPL(raft_timer_stop);
EXPORT_SYMBOL_GPL(raft_salt);
EXPORT_SYMBOL_GPL(raft_keys_new);
EXPORT_SYMBOL_GPL(raft_keys_free);
EXPORT_SYMBOL_GPL(raft_keys_installed);
EXPORT_SYMBOL_GPL(raft_keys_seal);
EXPORT_SYMBOL_GPL(raft_keys_open);
EXPORT_SYMBOL_GPL(raft_gcm_free);
EXPORT_SYMBOL_GPL(raft_gcm_seal);

EXPORT_SYMBOL_GPL(raft_evict_init);
EXPORT_SYMBOL_GPL(raft_evict_free);
EXPORT_SYMBOL_GPL(raft_evict_note_duplicate);
EXPORT_SYMBOL_GPL(raft_evict_is_duplicate);
EXPORT_SYMBOL_GPL(raft_evict_forget);
EXPORT_SYMBOL_GPL(raft_evict_pass);
EXPORT_SYMBOL_GPL(raft_snapshot_check_sent);
EXPORT_SYMBOL_GPL(raft_self_check);
EXPORT_SYMBOL_GPL(raft_update_execute);
EXPORT_SYMBOL_GPL(raft_fence_init);
EXPORT_SYMBOL_GPL(raft_fence_arm);
EXPORT_SYMBOL_GPL(raft_fence_disarm);
EXPORT_SYMBOL_GPL(raft_group_entry);

EXPORT_SYMBOL_GPL(raft_full_refused);
EXPORT_SYMBOL_GPL(raft_full_turned);

EXPORT_SYMBOL_GPL(raft_snapshots_current);
EXPORT_SYMBOL_GPL(raft_snapshots_floor);
EXPORT_SYMBOL_GPL(raft_snapshots_progress);
EXPORT_SYMBOL_GPL(raft_snapshot_take);
EXPORT_SYMBOL_GPL(raft_snapshot_update);
EXPORT_SYMBOL_GPL(raft_snapshot_install);
EXPORT_SYMBOL_GPL(raft_snapshot_worker);
EXPORT_SYMBOL_GPL(raft_snapshot_store);

EXPORT_SYMBOL_GPL(raft_crc32c);
EXPORT_SYMBOL_GPL(raft_payload_alloc);
EXPORT_SYMBOL_GPL(raft_payload_carve);
EXPORT_SYMBOL_GPL(raft_payload_get);
EXPORT_SYMBOL_GPL(raft_payload_put);

EXPORT_SYMBOL_GPL(raft_address_check);
EXPORT_SYMBOL_GPL(raft_settings_name_ok);
EXPORT_SYMBOL_GPL(raft_settings_check_start);
EXPORT_SYMBOL_GPL(raft_settings_check_members);
EXPORT_SYMBOL_GPL(raft_settings_set);
EXPORT_SYMBOL_GPL(raft_settings_check_change);
EXPORT_SYMBOL_GPL(raft_address_encode);
EXPORT_SYMBOL_GPL(raft_address_decode);
EXPORT_SYMBOL_GPL(raft_address_sockaddr);
EXPORT_SYMBOL_GPL(raft_commit_notify_told);
EXPORT_SYMBOL_GPL(raft_encode);
EXPORT_SYMBOL_GPL(raft_encode_cached);
EXPORT_SYMBOL_GPL(raft_net_peer_find);
EXPORT_SYMBOL_GPL(raft_net_peer_add_nonmember);
EXPORT_SYMBOL_GPL(raft_net_peer_configure);
EXPORT_SYMBOL_GPL(raft_moved_heard);
EXPORT_SYMBOL_GPL(raft_printk);
EXPORT_SYMBOL_GPL(raft_printk_flush);
EXPORT_SYMBOL_GPL(raft_printk_init);
EXPORT_SYMBOL_GPL(raft_printk_ratelimited);
EXPORT_SYMBOL_GPL(raft_net_peer_get_frags);
EXPORT_SYMBOL_GPL(raft_net_peer_rest);
EXPORT_SYMBOL_GPL(raft_frag_pool_init);
EXPORT_SYMBOL_GPL(raft_frag_pool_exit);
EXPORT_SYMBOL_GPL(raft_frag_pool_get);
EXPORT_SYMBOL_GPL(raft_frag_pool_put);
EXPORT_SYMBOL_GPL(raft_net_peer_free);

EXPORT_SYMBOL_GPL(raft_result_init);
EXPORT_SYMBOL_GPL(raft_result_close);
EXPORT_SYMBOL_GPL(raft_result_free);
EXPORT_SYMBOL_GPL(raft_result_give);
EXPORT_SYMBOL_GPL(raft_result_prepare);
EXPORT_SYMBOL_GPL(raft_result_want);
EXPORT_SYMBOL_GPL(raft_result_wait);
EXPORT_SYMBOL_GPL(raft_result_leave);

EXPORT_SYMBOL_GPL(raft_disk_reason_name);
EXPORT_SYMBOL_GPL(raft_disk_super_init);
EXPORT_SYMBOL_GPL(raft_disk_super_encode);
EXPORT_SYMBOL_GPL(raft_disk_state_encode);
EXPORT_SYMBOL_GPL(raft_disk_record_encode);
EXPORT_SYMBOL_GPL(raft_disk_state_init);
EXPORT_SYMBOL_GPL(raft_disk_place);
EXPORT_SYMBOL_GPL(raft_disk_room);
EXPORT_SYMBOL_GPL(raft_disk_recover);
EXPORT_SYMBOL_GPL(raft_disk_boot);

EXPORT_SYMBOL_GPL(raft_wal_enlarge);
EXPORT_SYMBOL_GPL(raft_wal_shrink);
EXPORT_SYMBOL_GPL(raft_wal_open);
EXPORT_SYMBOL_GPL(raft_wal_submit);
EXPORT_SYMBOL_GPL(raft_wal_train_add);
EXPORT_SYMBOL_GPL(raft_wal_room);
EXPORT_SYMBOL_GPL(raft_wal_stat);
EXPORT_SYMBOL_GPL(raft_wal_close);
EXPORT_SYMBOL_GPL(raft_wal_reader_new);
EXPORT_SYMBOL_GPL(raft_wal_reader_free);
EXPORT_SYMBOL_GPL(raft_wal_hold);
EXPORT_SYMBOL_GPL(raft_wal_release);
EXPORT_SYMBOL_GPL(raft_wal_read);
EXPORT_SYMBOL_GPL(raft_wal_fault);
EXPORT_SYMBOL_GPL(raft_wal_crash);

EXPORT_SYMBOL_GPL(raft_snapshot_head_encode);
EXPORT_SYMBOL_GPL(raft_snapshot_head_decode);
EXPORT_SYMBOL_GPL(raft_snapshot_crc);
EXPORT_SYMBOL_GPL(raft_snapshot_id);
EXPORT_SYMBOL_GPL(raft_snapshot_sum_add);
