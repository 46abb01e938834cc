// SPDX-License-Identifier: GPL-2.0
/*
 * protect.c - recognizes files that the output of a command must not replace.
 *
 * Any other file may be replaced, because scripts reuse their output files.
 */
#include "disk.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup_format.h"
#include "text_file.h"

/*
 * These patterns recognize a file by its first line that is not a comment. So a file with a syntax
 * error further down is still protected.
 */
#define COMMENTS	"^(" RAFT_BOM ")?([[:space:]]|#[^\n]*\n)*"
#define CONFIGURATION	COMMENTS "\\[[[:blank:]]*(group|peer)[[:blank:]]*]"
#define KEY		COMMENTS "(none([[:space:]]|#[^\n]*\n)+)?[a-z0-9+/]{43}=([[:space:]#]|$)"
#define PLACE		"^/[^\n]*\ngroup 0x[0-9a-f]+ node "

static bool matches(const char *text, const char *pattern)
{
	regex_t regex;
	bool found;

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_ICASE | REG_NOSUB))
		return false;
	found = !regexec(&regex, text, 0, NULL, 0);
	regfree(&regex);
	return found;
}

static bool is_named(const char *path, const char *pattern)
{
	char full[PATH_MAX];

	return realpath(path, full) && !fnmatch(pattern, full, FNM_PATHNAME);
}

/*
 * Return what kind of protected file this is, or NULL. @start holds the file's first bytes. Each
 * magic number ends with a NUL, so strcmp() can match it.
 */
static const char *describe(int fd, const char *path, const char *start, bool for_backup)
{
	if (raft_logfile_is_slot(fd) || !strcmp(start, RAFT_DISK_MAGIC) ||
	    !strcmp(start, RAFT_SNAPSHOT_HEAD_MAGIC))
		return "a log or a file for snapshots";
	if (!strcmp(start, BACKUP_MAGIC))
		return for_backup ? NULL : "a backup";
	if (matches(start, CONFIGURATION) || is_named(path, RAFT_CONF_DIR "/*.conf"))
		return "a configuration";
	if (matches(start, KEY) || is_named(path, RAFT_CONF_DIR "/*.key"))
		return "a key file";
	if (!fnmatch("*.[0-9]*.overrides", path, 0))
		return "a node's address overrides";
	return matches(start, PLACE) ? "a node's record of its last start" : NULL;
}

int protect_check(const char *path, bool for_backup)
{
	const char *kind = NULL;
	char start[16384] = "";
	struct stat st;
	int fd;

	if (stat(path, &st) || (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)))
		return CTL_OK;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return CTL_OK;
	if (read(fd, start, sizeof(start) - 1) >= 0)
		kind = describe(fd, path, start, for_backup);
	close(fd);
	sodium_memzero(start, sizeof(start));
	if (kind)
		ctl_warn("%s: is %s; nothing was written to it", path, kind);
	return kind ? CTL_FAILED : CTL_OK;
}
