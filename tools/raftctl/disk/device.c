// SPDX-License-Identifier: GPL-2.0
/*
 * device.c - a log on a block device, which can be neither created nor deleted.
 */
#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK		(256u << 10)

bool device_is_at(const char *path)
{
	struct stat st;

	return !stat(path, &st) && S_ISBLK(st.st_mode);
}

/* Is @path a readable device that holds anything but zeros? */
bool device_is_written(const char *path)
{
	int fd = device_is_at(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	bool blank, written;

	if (fd < 0)
		return false;
	written = !raft_logfile_is_blank(fd, UINT64_MAX, &blank) && !blank;
	close(fd);
	return written;
}

/*
 * If @log is a block device, the snapshots cannot be stored beside it. Give Snapshots a default
 * path then, unless it is set. Returns true if @conf was changed.
 */
bool device_snapshots_default(struct raft_conf *conf, const char *log)
{
	if (*conf->snapshots || !device_is_at(log))
		return false;
	strcpy(conf->snapshots, RAFT_CONF_LOG_DIR "/%g.snap");
	raft_logfile_dir_make(conf->snapshots);
	return true;
}

/*
 * Zero the new log of @group_id after a failure. The first block marks the log as unfinished and is
 * erased last, so an interrupted erasure can be repeated. Returns 0 or a negative errno.
 */
int log_erase(const struct raft_logfile *log, u64 group_id)
{
	static u8 zeros[CHUNK], buf[CHUNK];
	int err = log_writer_mark_unfinished(log->fd, group_id);
	u32 len;

	progress_start("erasing the new log", PROGRESS_BYTES);
	for (u64 end = log->size; !err && end; end -= len) {
		len = min_t(u64, end, CHUNK);
		progress_update(log->size - end, log->size);
		err = raft_pread(log->fd, end - len, buf, len);
		if (!err && end == len && fsync(log->fd))
			err = -errno;
		if (!err && memcmp(buf, zeros, len))
			err = writeback_pwrite(log->fd, end - len, zeros, len);
	}
	progress_finish();
	return err ?: fsync(log->fd) ? -errno : 0;
}

/* Erase the device at @path, but only if it has a log of this node, or an unfinished one. */
void device_discard(const char *path, u64 group_id, u32 node)
{
	struct raft_logfile log;
	int err;

	if (!device_is_at(path) ||
	    (!ctl_identity_at(path, group_id, node) && !ctl_identity_at(path, group_id, 0)))
		return;
	err = raft_logfile_open(&log, path, 0);
	if (!err) {
		err = log_erase(&log, group_id);
		close(log.fd);
	}
	if (err)
		ctl_warn("%s: cannot erase the new log: %s; use " DEVICE_ERASE, path,
			 strerror(-err), path);
}
