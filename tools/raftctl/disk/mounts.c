// SPDX-License-Identifier: GPL-2.0
/*
 * mounts.c - keeps new files out of a mount point whose file system is not mounted.
 *
 * The group's systemd unit would mount the file system later, and so hide the files. raftctl does
 * not mount it either: the operator may be repairing the disk, and another group may be using files
 * in the directory underneath.  Only the storage for backups is mounted on demand.
 */
#include "disk.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct mount_unit {
	const char *id;
	const char *where;
	const char *file;
	const char *load_state;
	const char *active_state;
};

/* Ask systemd for the mount units of all folders above @path. */
static char *mounts_show(const char *path, char text[CTL_SYSTEMCTL_TEXT])
{
	const char *args[CTL_SYSTEMCTL_ARGS] = {
		"show", "--property=Id,Where,FragmentPath,LoadState,ActiveState",
	};
	char copy[PATH_MAX], real[PATH_MAX], *folder = dirname(strcpy(copy, path));
	int n = 2;

	if (realpath(folder, real))
		folder = real;
	for (; *folder == '/' && folder[1] && n < CTL_SYSTEMCTL_ARGS - 1; folder = dirname(folder))
		args[n++] = strdup(folder);
	ctl_systemctl_output(args, text);
	while (n > 2)
		free((char *)args[--n]);
	return text;
}

/* Parse the properties of one unit, which end with an empty line. */
static struct mount_unit mount_parse(char **rest)
{
	struct mount_unit m = { "", "", "", "", "" };
	char *key, *value;

	while ((value = strsep(rest, "\n")) && strchr(value, '=')) {
		key = strsep(&value, "=");
		if (!strcmp(key, "Id"))
			m.id = value;
		else if (!strcmp(key, "Where"))
			m.where = value;
		else if (!strcmp(key, "FragmentPath"))
			m.file = value;
		else if (!strcmp(key, "LoadState"))
			m.load_state = value;
		else if (!strcmp(key, "ActiveState"))
			m.active_state = value;
	}
	return m;
}

/*
 * Should this file system be mounted, but is not? Ignore manual mounts, which have no unit file,
 * and masked units, which are not loaded.
 */
static bool mount_is_missing(const struct mount_unit *m)
{
	return *m->file && !strcmp(m->load_state, "loaded") && strcmp(m->active_state, "active") &&
	       strcmp(m->active_state, "reloading");
}

static bool unit_mounts(const char *name, const struct mount_unit *m)
{
	char text[CTL_SYSTEMCTL_TEXT], *rest = ctl_unit_dependencies(name, text);

	while (rest)
		if (!strcmp(strsep(&rest, " "), m->id))
			return true;
	return false;
}

static int path_check(const char *name, const char *path)
{
	/* Access the path before asking systemd, because the access triggers any automount. */
	bool is_new = access(path, F_OK);
	char text[CTL_SYSTEMCTL_TEXT], *rest;
	struct mount_unit m;

	if (raft_logfile_names_device(path))
		return CTL_OK;
	for (rest = mounts_show(path, text); rest;) {
		m = mount_parse(&rest);
		if (!mount_is_missing(&m))
			continue;
		if (is_new && unit_mounts(name, &m)) {
			ctl_warn("%s: %s is not mounted, and raft@%s would mount it over %s.  Run systemctl start '%s', and repeat the command",
				 name, m.where, name, path, m.id);
			return CTL_FAILED;
		}
		ctl_warn("%s: warning: %s is not mounted, and %s would hide %s", name, m.where,
			 m.id, path);
	}
	return CTL_OK;
}

int mounts_check(const struct raft_conf *conf, const char *log)
{
	char snapshot[PATH_MAX];

	if (!ctl_systemd_runs())
		return CTL_OK;
	if (path_check(conf->name, log))
		return CTL_FAILED;
	if (!*conf->snapshots || raft_conf_snapshots(conf, conf->node, log, 0, snapshot, PATH_MAX))
		return CTL_OK;
	return path_check(conf->name, snapshot);
}

int mounts_start(const char *name, const char *folder)
{
	char text[CTL_SYSTEMCTL_TEXT], path[PATH_MAX], *rest;
	struct mount_unit m;

	if (!ctl_systemd_runs())
		return CTL_OK;
	snprintf(path, sizeof(path), "%s/file", folder);
	for (rest = mounts_show(path, text); rest;) {
		m = mount_parse(&rest);
		if (mount_is_missing(&m) && !ctl_systemctl_unit(name, "start", m.id, NULL))
			return CTL_FAILED;
	}
	return CTL_OK;
}
