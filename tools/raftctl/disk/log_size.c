// SPDX-License-Identifier: GPL-2.0
/*
 * log_size.c - how large a new log must be.
 *
 * Above SnapshotAt, a node with a retention limit drops half of its entries, whatever the limit.
 * So each command that fills a new log with existing entries checks the size here.
 */
#include "disk.h"

#include <fcntl.h>
#include <unistd.h>

/* The headers and the reserve for no-ops, which the kernel counts as used. */
#define OVERHEAD_BYTES	(80u << 10)

int log_size_parse(const char *text, uint64_t *bytes)
{
	if (raft_size_parse(text, bytes) || *bytes < RAFT_LOG_MIN || *bytes > 1ull << 50 ||
	    *bytes % 4096) {
		ctl_warn("--log-size is \"%s\", expected a multiple of 4K from 1M up, such as 64M",
			 text);
		return CTL_USAGE;
	}
	return CTL_OK;
}

bool log_retains(const struct raft_ioc_start *settings)
{
	return settings->retain_entries || settings->retain_bytes;
}

static u32 snapshot_percent(const struct raft_ioc_start *settings)
{
	struct raft_conf conf = { .settings = *settings };

	raft_conf_defaults(&conf);
	return conf.settings.snapshot_at;
}

u64 log_size_needed(u64 entries, u64 bytes, const struct raft_ioc_start *settings)
{
	u32 percent = snapshot_percent(settings);

	if (!log_retains(settings))
		return log_writer_size(entries, bytes);
	return log_writer_size(entries * 100 / percent, (bytes + OVERHEAD_BYTES) * 100 / percent);
}

static bool is_lower(u64 limit, u64 other)
{
	return limit && (!other || limit < other);
}

/* A node with a lower limit than the leader's is meant to drop more. */
static bool retains_as_much(const struct raft_ioc_start *own, const struct leader_log *leader)
{
	return log_retains(own) && !is_lower(own->retain_entries, leader->retain_entries) &&
	       !is_lower(own->retain_bytes, leader->retain_bytes);
}

u64 log_size_to_join(const struct leader_log *leader, const struct raft_ioc_start *settings)
{
	u64 needed;

	if (leader->used == LEADER_LOG_UNKNOWN || !retains_as_much(settings, leader))
		return 0;
	needed = log_size_needed(0, leader->used, settings);
	/* The estimate has a margin, which a log as large as the leader's does not need. */
	if (leader->used <= leader->size / 100 * snapshot_percent(settings))
		return min(needed, leader->size);
	return needed;
}

/* LogSize does not apply to an existing file or a device. */
static u64 size_at(const char *log, u64 log_size)
{
	int fd = open(log, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	off_t size;

	if (fd < 0)
		return log_size;
	size = lseek(fd, 0, SEEK_END);
	close(fd);
	return size > 0 ? (u64)size : log_size;
}

int log_size_join_check(const struct leader_log *leader, const struct raft_conf *conf,
			const char *log)
{
	u64 needed = log_size_to_join(leader, &conf->settings), size = size_at(log, conf->log_size);

	if (leader->used == LEADER_LOG_UNKNOWN && size < leader->size &&
	    retains_as_much(&conf->settings, leader))
		ctl_warn("%s: warning: %s is smaller than the leader's log, so the node may drop retained entries",
			 conf->name, log);
	if (size >= needed)
		return CTL_OK;
	ctl_warn("%s: the leader's entries need a log of at least %juM, or the node would drop retained ones: give %s that size, with --log-size, LogSize or a larger device",
		 conf->name, (uintmax_t)raft_disk_round_up(needed, 1 << 20) >> 20, log);
	return CTL_FAILED;
}
