// SPDX-License-Identifier: GPL-2.0
/*
 * place.c - where the log of a group of /etc/raft was when it was last started.
 *
 * For the start at boot: a log that was there and is not there now is most likely on a
 * file system that is not mounted yet.  A new one in its place would begin the group anew,
 * if it happens to a majority.  Kept in a small file, apart from logs elsewhere, and
 * never needed: without it a log is made.
 */
#include "ctl.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "../lib/conf.h"
#include "../lib/logfile.h"
#include "format/disk.h"

/* As systemd.exec(5) has it, or where logs are by default. */
static int place_path(const char *name, const char *end, char *path, size_t size)
{
	const char *dir = getenv("STATE_DIRECTORY");
	int n;

	n = snprintf(path, size, "%s/%s.place%s",
		     dir && *dir ? dir : RAFT_CONF_LOG_DIR, name, end);
	return n < 0 || (size_t)n >= size ? -ENAMETOOLONG : 0;
}

/**
 * ctl_place_read() - where was the log?
 * @name: of the group
 * @log: its path (out)
 *
 * Return: false if the group never ran here, as far as is known.
 */
bool ctl_place_read(const char *name, char log[PATH_MAX])
{
	char path[PATH_MAX];
	FILE *f = NULL;
	bool found;

	if (!place_path(name, "", path, sizeof(path)))
		f = fopen(path, "re");
	if (!f)
		return false;
	found = fgets(log, PATH_MAX, f) && *log == '/';
	fclose(f);
	log[found ? strcspn(log, "\n") : 0] = '\0';
	return found;
}

/* Returns 0 or a negative errno. */
static int place_store(const char *path, const char *temp, const char *log)
{
	int ret = raft_logfile_dir_make(path);
	FILE *f;

	if (ret)
		return ret;
	f = fopen(temp, "we");
	if (!f)
		return -errno;
	fprintf(f, "%s\n", log);
	if (fflush(f) || fsync(fileno(f)) || rename(temp, path)) {
		ret = -errno;
		unlink(temp);
	}
	fclose(f);
	return ret ? ret : raft_logfile_dir_sync(path);
}

/**
 * ctl_place_write() - the group runs with this log
 * @name: of the group
 * @log: path of the log
 *
 * A failure is only a warning, because the group runs.
 */
void ctl_place_write(const char *name, const char *log)
{
	char path[PATH_MAX], temp[PATH_MAX], full[PATH_MAX], old[PATH_MAX];
	int ret;

	if (!realpath(log, full) || place_path(name, "", path, sizeof(path)) ||
	    place_path(name, ".new", temp, sizeof(temp)) ||
	    (ctl_place_read(name, old) && !strcmp(old, full)))
		return;
	ret = place_store(path, temp, full);
	if (ret)
		ctl_warn("%s: %s.  Without this file, a start at boot makes a new log if the old one is missing",
			 path, strerror(-ret));
}

/* Is it the log of this node, and in use? */
static bool is_log_of(int fd, const struct raft_ioc_status *st)
{
	struct raft_disk_super_le super;

	return pread(fd, &super, sizeof(super), 0) == sizeof(super) &&
	       le64_to_cpu(super.group_id) == st->group_id &&
	       le32_to_cpu(super.node_id) == st->node_id &&
	       flock(fd, LOCK_SH | LOCK_NB) && errno == EWOULDBLOCK;
}

/**
 * ctl_place_now() - where is the log of a group that runs?
 * @st: status of the group
 * @log: its path (out)
 *
 * Return: false if that is not certain: it may have been started by other means than
 * its name, and then nothing was noted.
 */
bool ctl_place_now(const struct raft_ioc_status *st, char log[PATH_MAX])
{
	bool found;
	int fd;

	if (!ctl_place_read(st->name, log))
		return false;
	fd = open(log, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	found = is_log_of(fd, st);
	close(fd);
	return found;
}
