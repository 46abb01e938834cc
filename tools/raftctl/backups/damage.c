// SPDX-License-Identifier: GPL-2.0
/*
 * damage.c - verifies one file in a folder of backups, and sets a damaged one aside.
 */
#include "schedule.h"

#include <errno.h>
#include <string.h>

/*
 * Is the file @i of @list whole?  A damaged one is renamed, so that no chain builds on it, and no
 * copy takes it.  One that only cannot be read now keeps its name.
 */
bool damage_check(const struct backup_list *list, size_t i)
{
	char path[PATH_MAX], aside[PATH_MAX + 16];
	struct backup_reader r = { .in = fopen(backup_list_path(list, i, path), "re") };
	int err = r.in ? backup_read_header(&r) ?: backup_read_body(&r) : -errno;
	bool is_aside;

	backup_reader_close(&r);
	if (!err && backup_name_fits(&list->files[i].name, &r.info))
		return true;
	snprintf(aside, sizeof(aside), "%s.damaged", path);
	is_aside = (!err || err == -EILSEQ || err == -EMEDIUMTYPE) && !rename(path, aside);
	ctl_warn("warning: %s: %s%s", path,
		 !err ? "it is not the backup that had this name" : *r.why ? r.why : strerror(-err),
		 is_aside ? ", so its name now ends in .damaged" : "");
	return false;
}
