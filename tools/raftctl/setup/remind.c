// SPDX-License-Identifier: GPL-2.0
/*
 * remind.c - after raftctl leave, tells what a new node lacks of the old node's settings and units.
 *
 * The settings are never applied: they may name a failed disk or belong to an unrelated group, and
 * scripts append them to the new file, where a second line for a setting is an error.
 */
#include "setup.h"

#include <glob.h>
#include <string.h>
#include <unistd.h>

/* Retention comes from the backup, the leader or --retain, and an old limit could drop commands. */
#define RETENTION	(RAFT_SET_RETAIN_ENTRIES | RAFT_SET_RETAIN_BYTES)

/* Name the old Log and Snapshots, if the new node's files are elsewhere.  Returns true if so. */
static bool paths_remind(const struct raft_conf *conf, const struct raft_conf *old)
{
	static const char * const keys[] = { "Log", "Snapshots" };
	const char * const values[2] = { old->log, old->snapshots };
	struct node_storage files, old_files;
	bool named = false;

	if (storage_find(conf, &files) || storage_find(old, &old_files))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		if (!*values[i] || !strcmp(files.path[i], old_files.path[i]))
			continue;
		ctl_warn("%s: %s = %s was not taken over.  Do not copy that line: the node now uses %s",
			 conf->name, keys[i], values[i], files.path[i]);
		named = true;
	}
	return named;
}

/* Print what @conf lacks of the old configuration @file.  Returns false if it lacks nothing. */
static bool file_remind(const struct raft_conf *conf, const char *file)
{
	struct raft_conf old;
	uint32_t lacking;
	bool moved;

	ctl_discard_load(&old, conf->name, file);
	raft_conf_defaults(&old);
	moved = paths_remind(conf, &old);
	lacking = raft_conf_differ(&old, conf) & old.set & ~conf->set & ~RETENTION;
	if (!lacking)
		return moved;
	ctl_warn("%s: to keep these settings of %s, add them to %s once all machines have joined, and run raftctl sync %s",
		 conf->name, file, conf->file, conf->name);
	raft_conf_write(stderr, &old, lacking);
	return true;
}

static void settings_remind(const char *name)
{
	char path[PATH_MAX], pattern[PATH_MAX];
	struct raft_conf conf;
	glob_t left = { };

	/* raftctl join FILE may use a configuration outside /etc/raft. */
	if (access(setup_path(name, ".conf", path), R_OK))
		return;
	ctl_discard_load(&conf, name, path);
	raft_conf_defaults(&conf);
	snprintf(pattern, sizeof(pattern), RAFT_CONF_DIR "/%s.left-*/%s.conf", name, name);
	glob(pattern, 0, NULL, &left);
	/* Search from the newest file back, because after a repeated restore it has no settings. */
	for (size_t i = left.gl_pathc; i > 0; i--)
		if (file_remind(&conf, left.gl_pathv[i - 1]))
			break;
	globfree(&left);
}

/* Has raftctl leave ever disabled the instance of this @template for the group @name? */
static bool was_disabled(const char *name, const char *template)
{
	char pattern[PATH_MAX];
	glob_t found;
	bool was;

	snprintf(pattern, sizeof(pattern), RAFT_CONF_DIR "/%s.left-*/.%s@*.disabled", name,
		 template);
	was = !glob(pattern, GLOB_NOSORT, NULL, &found);
	globfree(&found);
	return was;
}

/* Enabling the units unasked could start a service on data that nobody has checked. */
static void units_remind(const char *name)
{
	static const struct { const char *template, *suffix; } units[] = {
		{ "raft-lead", "" }, { "raft-etcd", "" }, { "raft-backup", ".timer" },
	};
	char list[ARRAY_SIZE(units) * NAME_MAX], *end = list;

	for (size_t i = 0; i < ARRAY_SIZE(units); i++)
		if (was_disabled(name, units[i].template))
			end += sprintf(end, "%s%s@%s%s", end > list ? ", " : "", units[i].template,
				       name, units[i].suffix);
	if (end > list)
		ctl_warn("%s: the units that raftctl leave disabled stay disabled.  Run systemctl enable --now for those that you use: %s",
			 name, list);
}

void setup_left_remind(const char *name)
{
	fflush(stdout);
	settings_remind(name);
	units_remind(name);
}
