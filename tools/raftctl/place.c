// SPDX-License-Identifier: GPL-2.0
/*
 * place.c - where the log of a group of /etc/raft was when it was last started.
 *
 * For the start at boot: a log that was there and is not there now is most likely on a
 * file system that is not mounted yet.  A new one in its place would begin the group anew,
 * if it happens to a majority.  Kept in a small file, and never needed: without it a log is made.
 * There are two copies.  The one in /var/lib/raft may be lost together with the log, and /etc may
 * be read-only.
 */
#include "ctl.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../lib/conf.h"
#include "../lib/logfile.h"
#include "format/disk.h"

enum copy { IN_STATE, IN_CONF, COPIES };

/* The folders are as systemd.exec(5) has them, or the default ones. */
static int place_path(enum copy copy, const char *name, const char *end, char path[PATH_MAX])
{
	const char *dir = getenv(copy == IN_STATE ? "STATE_DIRECTORY" : "CONFIGURATION_DIRECTORY");
	int n;

	if (!dir || !*dir)
		dir = copy == IN_STATE ? RAFT_CONF_LOG_DIR : RAFT_CONF_DIR;
	n = snprintf(path, PATH_MAX, "%s/%s.place%s", dir, name, end);
	return n < 0 || n >= PATH_MAX ? -ENAMETOOLONG : 0;
}

static bool place_load(enum copy copy, const char *name, char log[PATH_MAX])
{
	char path[PATH_MAX];
	FILE *f = NULL;
	bool found;

	if (!place_path(copy, name, "", path))
		f = fopen(path, "re");
	if (!f)
		return false;
	found = fgets(log, PATH_MAX, f) && *log == '/';
	fclose(f);
	log[found ? strcspn(log, "\n") : 0] = '\0';
	return found;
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
	return place_load(IN_STATE, name, log) || place_load(IN_CONF, name, log);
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
	enum copy copy;
	int ret;

	if (!realpath(log, full))
		return;
	for (copy = IN_STATE; copy < COPIES; copy++) {
		if (place_path(copy, name, "", path) || place_path(copy, name, ".new", temp) ||
		    (place_load(copy, name, old) && !strcmp(old, full)))
			continue;
		ret = place_store(path, temp, full);
		if (ret && (copy == IN_STATE || ret != -EROFS))
			ctl_warn("%s: %s.  Without this file, a start at boot may make a new log if the old one is missing",
				 path, strerror(-ret));
	}
}

static bool is_log_of(int fd, uint64_t group, uint32_t node)
{
	struct raft_disk_super_le super;

	return pread(fd, &super, sizeof(super), 0) == sizeof(super) &&
	       le64_to_cpu(super.group_id) == group && le32_to_cpu(super.node_id) == node;
}

/**
 * ctl_place_has_other() - was this node last started with another log file, which still exists?
 * @conf: the group and the node
 * @log: path of the log that is meant now
 *
 * Return: true if so.
 */
bool ctl_place_has_other(const struct raft_conf *conf, const char *log)
{
	struct stat last, now;
	char path[PATH_MAX];
	bool found;
	int fd;

	if (!ctl_place_read(conf->name, path) || stat(log, &now) || stat(path, &last) ||
	    !S_ISREG(last.st_mode) || (last.st_dev == now.st_dev && last.st_ino == now.st_ino))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	found = is_log_of(fd, conf->group_id, conf->node);
	close(fd);
	return found;
}

/**
 * ctl_place_is() - is a file the log of a group that runs?
 * @st: status of the group
 * @log: path of the file
 *
 * Return: true if it is the log of this node, and in use.
 */
bool ctl_place_is(const struct raft_ioc_status *st, const char *log)
{
	int fd = open(log, O_RDONLY | O_CLOEXEC);
	bool found;

	if (fd < 0)
		return false;
	found = is_log_of(fd, st->group_id, st->node_id) &&
		flock(fd, LOCK_SH | LOCK_NB) && errno == EWOULDBLOCK;
	close(fd);
	return found;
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
	return ctl_place_read(st->name, log) && ctl_place_is(st, log);
}
