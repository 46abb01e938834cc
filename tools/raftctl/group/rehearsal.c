// SPDX-License-Identifier: GPL-2.0
/*
 * rehearsal.c - recognizes a group that was restored beside its original.
 */
#include "group.h"

#include <dirent.h>
#include <stdlib.h>

#include "format/frag.h"

/*
 * Was @conf restored from another group that is still configured here?  A mere copy of the old
 * configuration file does not count, because no node has run under its name.
 */
bool ctl_is_rehearsal(const struct raft_conf *conf)
{
	struct dirent **list = NULL;
	int n = scandir(RAFT_CONF_DIR, &list, ctl_is_conf, alphasort);
	FILE *quiet = fopen("/dev/null", "we");
	struct ctl_place place;
	struct raft_conf other;
	char path[PATH_MAX];
	bool found = false;

	for (int i = 0; i < n; i++) {
		snprintf(path, sizeof(path), RAFT_CONF_DIR "/%s", list[i]->d_name);
		free(list[i]);
		if (!raft_conf_load(&other, path, 0, quiet ?: stderr) &&
		    ctl_lineage(conf->name, other.group_id) == (conf->group_id & RAFT_LINEAGE_MASK))
			found |= ctl_place_read_own(&other, &place);
	}
	free(list);
	if (quiet)
		fclose(quiet);
	return found;
}
