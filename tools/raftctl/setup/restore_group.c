// SPDX-License-Identifier: GPL-2.0
/*
 * restore_group.c - creates the files of a new group from old data, and then the group.
 */
#include "restore.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CLOCK_SKEW_S	60

static int explain(const struct restore_source *source, const struct create_files *files,
		   const char *path, int error)
{
	char log[32], snapshot[32];

	if (source->why && *source->why) {
		ctl_warn("%s: %s; nothing was restored", source->name, source->why);
		return CTL_FAILED;
	}
	ctl_warn("%s: %s; nothing was restored", path,
		 error == -EILSEQ ? "the disk did not keep the data" :
		 error == -EEXIST ? "it exists already: move it away" : strerror(-error));
	raft_size_format(files->conf->log_size, log, sizeof(log));
	raft_size_format(source->info.snapshot_bytes, snapshot, sizeof(snapshot));
	if (error == -ENOSPC || error == -EDQUOT)
		ctl_warn("the log needs %s or more (see --log-size), and the snapshot %s", log,
			 snapshot);
	return CTL_FAILED;
}

static u64 entries_of(const struct backup_info *info)
{
	return info->last - info->snapshot_index + !!info->sessions * LOG_CLOSING_ENTRIES;
}

u64 restore_size_needed(const struct restore_source *source)
{
	return log_size_needed(entries_of(&source->info), source->info.command_bytes,
			       &source->settings);
}

static bool is_too_small(const struct restore_source *source, const char *log, u64 size)
{
	if (size >= restore_size_needed(source))
		return false;
	ctl_warn("%s is too small for %s%s, expected at least %juM", log,
		 log_retains(&source->settings) ? "the retained entries of " : "", source->name,
		 (uintmax_t)restore_size_needed(source) >> 20);
	return true;
}

/* The new term derives from the clock.  A slow clock can repeat the terms of an earlier restore. */
bool restore_is_from_future(const struct restore_source *source)
{
	return source->info.date_ms / 1000 > (u64)time(NULL) + CLOCK_SKEW_S;
}

/* Fill the open @log, and create the snapshot.  A failure leaves both as they were. */
int restore_files(struct restore_source *source, const struct create_files *files,
		  const struct raft_logfile *log)
{
	const char *path = files->snapshot[0];
	struct log_writer writer;
	int snapshot = -1, err = 0;

	if (!log->blank) {
		ctl_warn("%s: holds something already; nothing was written to it", files->log);
		return CTL_FAILED;
	}
	/*
	 * With retention, check the log size in advance. Without it, copying the entries simply
	 * fails if they do not fit.
	 */
	if (log_retains(&source->settings) && is_too_small(source, files->log, log->size))
		err = -ECANCELED;
	if (restore_is_from_future(source))
		ctl_warn("warning: %s is newer than this machine's clock, so fencing tokens and revisions may repeat",
			 source->name);
	if (!err && source->info.snapshot_index) {
		snapshot = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		err = snapshot < 0 ? -errno : raft_logfile_dir_sync(path);
	}
	if (!err) {
		path = files->log;
		err = log_writer_begin(&writer, log, files->conf->group_id, &files->self) ?:
		      restore_log(source, &writer, snapshot);
		log_writer_free(&writer);
	}
	if (snapshot >= 0)
		close(snapshot);
	if (!err)
		return CTL_OK;
	if (snapshot >= 0)
		unlink(files->snapshot[0]);
	if (log->made)
		unlink(files->log);
	else
		log_erase(log, files->conf->group_id);
	return err == -ECANCELED ? CTL_FAILED : explain(source, files, path, err);
}

static int fill_storage(const struct create_files *files, void *source)
{
	struct raft_logfile log;
	int code, err = raft_logfile_open(&log, files->log, files->conf->log_size);

	if (err)
		return explain(source, files, files->log, err);
	code = restore_files(source, files, &log);
	close(log.fd);
	return code;
}

/* Like create_group(), with the data of @source. */
int restore_group(struct restore_source *source, struct create_options opt)
{
	const struct backup_info *info = &source->info;
	/*
	 * Allow twice the space. Joining nodes inherit this log size, and need more padding because
	 * they write the same entries in smaller batches.
	 */
	u64 ample = log_writer_size(2 * entries_of(info), 2 * info->command_bytes);
	char origin[80];

	if (opt.log_size && is_too_small(source, "--log-size", opt.log_size))
		return CTL_USAGE;
	ample = max(ample, restore_size_needed(source));
	if (!opt.log_size)
		opt.log_size = max(ample, raft_disk_round_up(info->log_size, RAFT_DISK_SLOT));
	snprintf(origin, sizeof(origin), "%s of group 0x%016jx up to index %ju", source->kind,
		 (uintmax_t)info->group_id, (uintmax_t)info->last);
	opt.source = origin;
	opt.lineage = ctl_lineage(opt.name, info->group_id);
	opt.fill = fill_storage;
	opt.arg = source;
	return create_group(&opt);
}
