// SPDX-License-Identifier: GPL-2.0
/*
 * discard.c - lists the files of a node that is to be discarded, and recommends raftctl leave.
 *
 * The files are listed one by one. A pattern such as NAME.* would also match the saved service of
 * raftctl lead, raft-etcd's password, and the files of any group whose name begins with "NAME.".
 */
#include "group.h"

#include <dirent.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Set the node id, if @conf has none.  It stays 0 if no [Peer] is or was this machine. */
void ctl_discard_find_node(struct raft_conf *conf)
{
	unsigned int here = raft_conf_here(conf, 0);
	struct ctl_place place;

	if (!conf->node && ctl_place_read_own(conf, &place) &&
	    (!place.left || place.group_id == conf->group_id))
		conf->node = place.node;
	if (!conf->node && here < conf->n_peers)
		conf->node = conf->peers[here].id;
}

/* Load as much of @file as is valid, without a message. */
void ctl_discard_load(struct raft_conf *conf, const char *name, const char *file)
{
	FILE *quiet = fopen("/dev/null", "we");
	char *text;

	raft_conf_init(conf, name);
	raft_conf_load_as(conf, name, file, 0, &text, quiet ?: stderr);
	ctl_discard_find_node(conf);
	free(text);
	if (quiet)
		fclose(quiet);
}

static bool group_uses(const char *name, const char *path)
{
	char file[PATH_MAX], keys[PATH_MAX];
	struct node_storage storage;
	struct raft_conf conf;

	raft_conf_path(name, file, sizeof(file));
	ctl_discard_load(&conf, name, file);
	storage_find(&conf, &storage);
	for (size_t i = 0; i < ARRAY_SIZE(storage.path); i++)
		if (ctl_is_same_file(storage.path[i], path))
			return true;
	return *conf.keys && !raft_conf_keys(&conf, conf.node, keys, sizeof(keys)) &&
	       ctl_is_same_file(keys, path);
}

/* Is @path the key, the log or a snapshot of a configured group other than @name? */
bool ctl_discard_is_shared(const char *name, const char *path)
{
	struct dirent **list = NULL;
	int n = scandir(RAFT_CONF_DIR, &list, ctl_is_conf, alphasort);
	char other[RAFT_NAME_LEN];
	bool shared = false;

	for (int i = 0; i < n; i++) {
		raft_conf_name(list[i]->d_name, other);
		shared = shared || (strcmp(other, name) && group_uses(other, path));
		free(list[i]);
	}
	free(list);
	return shared;
}

/* Has this machine left the group @name, and started no node of that name since? */
bool ctl_has_left(const char *name)
{
	struct ctl_place place;
	struct raft_conf conf;

	raft_conf_init(&conf, name);
	return ctl_place_read_own(&conf, &place) && place.left;
}

static void file_print(const char *name, const char *path)
{
	struct stat st;

	if (!stat(path, &st) && S_ISREG(st.st_mode) && !ctl_discard_is_shared(name, path))
		fprintf(stderr, " %s", path);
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

	ctl_discard_load(&conf, name, file);
	if (storage_find(&conf, &storage))
		return;
	fflush(stdout);
	fprintf(stderr, "raftctl: %s: to discard this node, ", name);
	/* raftctl leave knows only the groups of /etc/raft. */
	if (ctl_is_same_file(dirname(strcpy(path, file)), RAFT_CONF_DIR))
		fprintf(stderr, "run raftctl leave --force %s%s, which moves",
			*name == '-' ? "-- " : "", name);
	else
		fputs(ctl_group_runs(name) ? "stop it, and move" : "move", stderr);
	fputs(" these files away:", stderr);
	for (size_t i = 0; i < ARRAY_SIZE(in_conf_dir); i++) {
		snprintf(path, sizeof(path), RAFT_CONF_DIR "/%s%s", name, in_conf_dir[i]);
		file_print(name, path);
	}
	for (size_t i = 0; i < ARRAY_SIZE(storage.path); i++)
		file_print(name, storage.path[i]);
	if (!ctl_state_path(name, ".place", path))
		file_print(name, path);
	if (!ctl_overrides_path(&conf, path))
		file_print(name, path);
	putc('\n', stderr);
	if (device_is_written(storage.path[0]))
		ctl_warn("%s: then erase its log: " DEVICE_ERASE, name, storage.path[0]);
}

/* Fail if a raftctl leave or recover was interrupted, and has not finished moving the files. */
int ctl_recovery_check(const char *name)
{
	char marker[PATH_MAX];

	snprintf(marker, sizeof(marker), RAFT_CONF_DIR "/%s.leaving", name);
	if (!access(marker, F_OK)) {
		ctl_warn("%s: this node has not finished leaving: repeat raftctl leave %s", name,
			 name);
		return CTL_FAILED;
	}
	snprintf(marker, sizeof(marker), RAFT_CONF_DIR "/%s.recovering", name);
	if (access(marker, F_OK))
		return CTL_OK;
	ctl_warn("%s: a recovery was interrupted: repeat raftctl recover %s --create, which returns to the old files if the old group is back.  If you do not need its data, discard the node",
		 name, name);
	ctl_discard_advise(name, marker);
	return CTL_FAILED;
}
