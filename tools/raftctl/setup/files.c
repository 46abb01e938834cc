// SPDX-License-Identifier: GPL-2.0
/*
 * files.c - write the files of a new node in /etc/raft.
 */
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sodium.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_TEXT	sodium_base64_ENCODED_LEN(RAFT_KEY_BYTES, sodium_base64_VARIANT_ORIGINAL)

/* Report the positive errno @error, and return CTL_FAILED. */
int setup_error(const char *path, int error)
{
	ctl_warn("%s: %s%s", path, strerror(error),
		 error == EACCES && geteuid() ? ": run this command as root" : "");
	return CTL_FAILED;
}

/*
 * Lock /etc/raft until this process exits, so that concurrent commands such as create and join
 * cannot remove each other's files.
 */
int setup_lock(void)
{
	int ret = raft_logfile_dir_make(RAFT_CONF_DIR "/file");
	static int fd = -1;

	if (fd >= 0)
		return CTL_OK;
	if (ret)
		return setup_error(RAFT_CONF_DIR, -ret);
	if (access(RAFT_CONF_DIR, W_OK))
		return setup_error(RAFT_CONF_DIR, errno);
	fd = open(RAFT_CONF_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return setup_error(RAFT_CONF_DIR, errno);
	if (!flock(fd, LOCK_EX | LOCK_NB))
		return CTL_OK;
	ctl_warn("waiting for another raftctl create, join or restore on this machine");
	return flock(fd, LOCK_EX) ? setup_error(RAFT_CONF_DIR, errno) : CTL_OK;
}

/*
 * Lock the directory of @file until the process exits. If the directory is /etc/raft, this takes
 * the same lock as setup_lock().
 */
void setup_lock_directory(const char *file)
{
	char copy[PATH_MAX];
	int fd = open(dirname(strcpy(copy, file)), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || !flock(fd, LOCK_EX | LOCK_NB) || errno != EWOULDBLOCK)
		return;
	ctl_warn("waiting for another raftctl on this machine");
	flock(fd, LOCK_EX);
}

/* Block all signals, and return the mask to restore. */
sigset_t setup_signals_block(void)
{
	sigset_t all, before;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	return before;
}

/* Return the path of one of a group's files in /etc/raft. */
const char *setup_path(const char *name, const char *suffix, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s%s", RAFT_CONF_DIR, name, suffix);
	return path;
}

/* Create or replace a file, atomically and durably. */
int setup_file_write(const char *path, const char *text, mode_t mode)
{
	int err = replace_file(path, text, mode, 0);

	return err ? setup_error(path, -err) : CTL_OK;
}

/* Rename a file durably, but never over another file. */
int setup_move(const char *from, const char *to)
{
	struct stat st;
	int error = !lstat(to, &st) ? EEXIST :
		    rename(from, to) ? errno : -raft_logfile_dir_sync(to);

	if (error)
		ctl_warn("cannot rename %s to %s: %s", from, to, strerror(error));
	return error ? CTL_FAILED : CTL_OK;
}

int setup_keys_write(const char *path, const struct raft_keyring *ring)
{
	char text[RAFT_KEYS_MAX * KEY_TEXT + 1] = "", *end = text;
	uint32_t i;
	int code;

	for (i = 0; i < ring->n; i++) {
		if (ring->id[i])
			sodium_bin2base64(end, KEY_TEXT, ring->key[i].key, RAFT_KEY_BYTES,
					  sodium_base64_VARIANT_ORIGINAL);
		else
			raft_key_word(0, end);
		end = stpcpy(end + strlen(end), "\n");
	}
	code = setup_file_write(path, text, 0600);
	sodium_memzero(text, sizeof(text));
	return code;
}
