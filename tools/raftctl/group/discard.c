// SPDX-License-Identifier: GPL-2.0
/*
 * discard.c - names the files that the operator must move away to discard a node.
 *
 * A pattern such as NAME.* would also take the saved service, raft-etcd's password, and the files
 * of a group whose name begins with NAME and a dot.
 */
#include "group.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static void file_print(const char *path)
{
	struct stat st;

	if (!stat(path, &st) && S_ISREG(st.st_mode))
		fprintf(stderr, " %s", path);
}

static void named_print(const char *folder, const char *name, const char *suffix)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s%s", folder, name, suffix);
	file_print(path);
}

/* A file that cannot be read leaves the default paths in @conf. */
static void conf_load(struct raft_conf *conf, const char *name, const char *file)
{
	FILE *quiet = fopen("/dev/null", "we");
	struct ctl_place place;
	char *text;

	if (raft_conf_load_as(conf, name, file, 0, &text, quiet ?: stderr))
		raft_conf_init(conf, name);
	if (!conf->node && ctl_place_read_own(conf, &place))
		conf->node = place.node;
	raft_conf_node(conf, quiet ?: stderr);
	free(text);
	if (quiet)
		fclose(quiet);
}

/* Tell how to discard the node of group @name that the configuration @file describes. */
void ctl_discard_advise(const char *name, const char *file)
{
	static const char *const in_conf_dir[] = {
		".conf", ".creating", ".recovering", ".key", ".place",
	};
	struct node_storage storage;
	struct raft_conf conf;
	char path[PATH_MAX];

	conf_load(&conf, name, file);
	if (storage_find(&conf, &storage))
		return;
	fflush(stdout);
	fprintf(stderr, "raftctl: %s: to discard this node, %smove these files away:", name,
		ctl_group_runs(name) ? "stop it, and " : "");
	for (size_t i = 0; i < ARRAY_SIZE(in_conf_dir); i++)
		named_print(RAFT_CONF_DIR, name, in_conf_dir[i]);
	for (size_t i = 0; i < ARRAY_SIZE(storage.path); i++)
		file_print(storage.path[i]);
	if (!ctl_state_path(name, ".place", path))
		file_print(path);
	if (!ctl_overrides_path(&conf, path))
		file_print(path);
	putc('\n', stderr);
	if (device_is_written(storage.path[0]))
		ctl_warn("%s: then erase its log: " DEVICE_ERASE, name, storage.path[0]);
}

/* Fail if an interrupted recovery has moved the node's files, and may have to put them back. */
int ctl_recovery_check(const char *name)
{
	char marker[PATH_MAX];

	snprintf(marker, sizeof(marker), RAFT_CONF_DIR "/%s.recovering", name);
	if (access(marker, F_OK))
		return CTL_OK;
	ctl_warn("%s: a recovery was interrupted: repeat raftctl recover %s --create, which returns to the old files if the old group is back.  If you do not need its data, discard the node",
		 name, name);
	ctl_discard_advise(name, marker);
	return CTL_FAILED;
}
