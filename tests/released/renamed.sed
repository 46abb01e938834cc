# SPDX-License-Identifier: GPL-2.0
# From the identifiers of released versions to today's, for their headers and symbols.
# A member needs a line only if shim.c or disk.c uses it, or if another member has taken its name.
s/\bRAFT_CHUNK_ENTRIES\b/RAFT_EXTENT_ENTRIES/g
s/\braft_chunks\b/raft_extent_pool/g
s/\braft_config_give\b/raft_config_payload_refill/g
s/\braft_config_want\b/raft_config_payload_needed/g
s/\braft_log_chunk\b/raft_extent/g
s/\braft_log_chunk_size\b/raft_extent_size/g
s/\braft_log_give\b/raft_extent_refill/g
s/\braft_log_take\b/raft_extent_reclaim/g
s/\braft_log_want\b/raft_extent_needed/g
