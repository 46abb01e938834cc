// SPDX-License-Identifier: GPL-2.0
/*
 * other_name.c - keeps a copied or renamed configuration file from giving its node a second log.
 *
 * The log's default path comes from the file's name.  A node with two logs forgets the votes and
 * entries of one whenever it starts with the other.
 */
#include "group.h"

#include <glob.h>
#include <string.h>

/* Fail if the node of @conf has a log under another name, and @log is not that node's. */
int ctl_other_name_check(const struct raft_conf *conf, const char *log)
{
	struct raft_conf other = *conf;
	struct ctl_place place;
	char pattern[PATH_MAX];
	bool found = false;
	glob_t files;

	if (ctl_identity_at(log, conf->group_id, conf->node) ||
	    ctl_state_path("*", ".place", pattern) || glob(pattern, 0, NULL, &files))
		return CTL_OK;
	for (size_t i = 0; i < files.gl_pathc && !found; i++) {
		const char *file = strrchr(files.gl_pathv[i], '/') + 1;

		snprintf(other.name, sizeof(other.name), "%.*s",
			 (int)(strlen(file) - strlen(".place")), file);
		found = strcmp(other.name, conf->name) && ctl_place_read_own(&other, &place) &&
			!place.left && ctl_identity_at(place.log, conf->group_id, conf->node);
	}
	globfree(&files);
	if (!found)
		return CTL_OK;
	ctl_warn("%s: this node has run as %s, with %s, and must not get a second log.  Move %s away if it is a copy, or else give it its old name",
		 conf->name, other.name, place.log, conf->file);
	return CTL_FAILED;
}
