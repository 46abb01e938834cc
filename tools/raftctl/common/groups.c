// SPDX-License-Identifier: GPL-2.0
/*
 * groups.c - lists the running groups, and explains why a group is not running.
 */
#include "common.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "container.h"

#define SYSFS_DIR	"/sys/class/raft"
#define SYSFS_SUBDIR	"class/raft"
#define DEVICE_STOPPED	"the device's group is stopped: see raftctl status on the host"
#define CANCEL_ADVICE	"it will run, unless you cancel the start with systemctl stop raft@%s"

static int visible(const struct dirent *d)
{
	return raft_name_valid(d->d_name);
}

/* Ask the kernel for the name of the only running group.  Returns 0 on success. */
static int only_group(char name[RAFT_NAME_LEN])
{
	struct raft_ioc_status st;
	int fd, ret;

	fd = raft_ioc_open(O_RDONLY);
	if (fd < 0)
		return fd;
	ret = raft_ioc_attach(fd, NULL);
	if (!ret)
		ret = raft_ioc_status(fd, &st, NULL);
	close(fd);
	if (!ret)
		memcpy(name, st.name, RAFT_NAME_LEN);
	return ret;
}

/**
 * ctl_group_runs() - does a group run in this network namespace?
 * @group: the name, which need not be valid; sysfs may list stopped groups or another namespace's
 *
 * Return: true if the group is running.
 */
bool ctl_group_runs(const char *group)
{
	int fd, ret;

	if (!raft_name_valid(group))
		return false;
	fd = raft_ioc_open_for(group, O_RDONLY);
	if (fd < 0)
		return false;
	ret = raft_ioc_attach(fd, group);
	close(fd);
	return !ret;
}

/*
 * Create a detached sysfs mount for this network namespace. /sys shows the groups of the namespace
 * that mounted it, even after nsenter(1).  This needs root; other users fall back to /sys.
 */
static int sysfs_mount(void)
{
	int fs, mnt = -1;

	fs = syscall(SYS_fsopen, "sysfs", FSOPEN_CLOEXEC);
	if (fs < 0)
		return -1;
	if (!syscall(SYS_fsconfig, fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0))
		mnt = syscall(SYS_fsmount, fs, FSMOUNT_CLOEXEC, 0);
	close(fs);
	return mnt;
}

static int groups_scan(struct dirent ***list)
{
	int mnt, n = -1;
	char path[64];

	mnt = sysfs_mount();
	if (mnt >= 0) {
		snprintf(path, sizeof(path), "/proc/self/fd/%d/" SYSFS_SUBDIR, mnt);
		n = scandir(path, list, visible, alphasort);
		close(mnt);
	}
	return n < 0 ? scandir(SYSFS_DIR, list, visible, alphasort) : n;
}

/**
 * ctl_each_group() - call a function for each group in this network namespace
 * @fn: the callback; returns an exit code
 * @arg: passed to @fn
 *
 * If there are several groups, their names come from sysfs.  Groups that belong to another
 * namespace, or that stop during the scan, are skipped.
 *
 * Return: CTL_OK, or the last nonzero exit code of @fn.  If the groups cannot be listed, an exit
 * code after printing an error.
 */
int ctl_each_group(int (*fn)(const char *group, void *arg), void *arg)
{
	char only[RAFT_NAME_LEN];
	int ret = only_group(only);

	if (!ret)
		return fn(only, arg);
	if (ret != -ENODEV)
		return ctl_fail(RAFT_OP_OPEN, ret, NULL, NULL);
	return ctl_each_sysfs_group(fn, arg);
}

/*
 * Like ctl_each_group(), but always take the names from sysfs, even if only one group runs.  This
 * avoids attaching to a group without naming it.
 */
int ctl_each_sysfs_group(int (*fn)(const char *group, void *arg), void *arg)
{
	struct dirent **list;
	int n = groups_scan(&list), i, ret, code = CTL_OK;

	if (n < 0) {
		ctl_warn("%s: %s", SYSFS_DIR, strerror(errno));
		return CTL_FAILED;
	}
	for (i = 0; i < n; i++) {
		ret = ctl_group_runs(list[i]->d_name) ?
		      fn(list[i]->d_name, arg) : CTL_OK;
		if (ret)
			code = ret;
		free(list[i]);
	}
	free(list);
	return code;
}

/* Return how many groups run here, or -1 if that is unknown.  @out, if given, gets their names. */
static int running_list(FILE *out)
{
	struct dirent **list;
	int i, n = groups_scan(&list), running = 0;

	if (n < 0)
		return -1;
	for (i = 0; i < n; i++) {
		if (ctl_group_runs(list[i]->d_name)) {
			if (out)
				fprintf(out, "%s%s", running ? ", " : ": ", list[i]->d_name);
			running++;
		}
		free(list[i]);
	}
	free(list);
	return running;
}

/*
 * A scandir(3) filter for the configuration files in RAFT_CONF_DIR.  It matches nothing in a
 * container that has only a per-group device.  Such a container cannot see the host's other groups,
 * and would wrongly report them as stopped.
 */
int ctl_is_conf(const struct dirent *d)
{
	size_t len = strlen(d->d_name);
	char name[RAFT_NAME_LEN];

	return len > 5 && !strcmp(d->d_name + len - 5, ".conf") &&
	       !raft_conf_name(d->d_name, name) && !raft_ioc_is_confined(NULL);
}

static bool has_address_here(const char *path)
{
	FILE *quiet = fopen("/dev/null", "we");
	struct raft_ioc_member own = { };
	struct raft_conf conf;
	bool loaded = quiet && !raft_conf_load(&conf, path, 0, quiet);

	if (quiet)
		fclose(quiet);
	if (!loaded)
		return false;
	if (conf.listen_line)
		return !raft_addr_resolve(&conf.listen, &own) && raft_addr_is_local(&own);
	return raft_conf_here(&conf, 0) < conf.n_peers;
}

/* Is @group configured on this machine, and certainly not running? */
static bool is_stopped(const char *group)
{
	char path[PATH_MAX];
	int fd, ret;

	if (raft_conf_path(group, path, sizeof(path)))
		return false;
	fd = open(path, O_PATH | O_CLOEXEC);
	if (fd < 0)
		return false;
	close(fd);
	/*
	 * A container may see the configuration file of a group that runs in the host's network
	 * namespace.  Do not report that group as stopped.
	 */
	if (rko_network_is_private() && !has_address_here(path))
		return false;
	fd = raft_ioc_open(O_RDONLY);
	if (fd < 0)
		return !rko_module_is_loaded();
	ret = raft_ioc_attach(fd, group);
	close(fd);
	return ret == -ENODEV;
}

/* Does @group run on this machine, or is it configured here? */
bool ctl_group_is_here(const char *group)
{
	return raft_name_valid(group) && (ctl_group_runs(group) || is_stopped(group));
}

/*
 * Return the command to suggest for starting @group.  Prefer the systemd unit, which refuses to
 * start if the log is missing, whereas raftctl up would create a new log.
 */
static const char *start_command(const char *group)
{
	if (ctl_unit_is_enabled(group))
		return "systemctl restart raft@";
	return *group == '-' ? "raftctl up -- " : "raftctl up ";
}

/* Call @tell for @group, or for every group if NULL, if it is configured but does not run. */
static bool each_stopped(const char *group, void (*tell)(const char *name))
{
	char name[RAFT_NAME_LEN];
	struct dirent **list;
	int i, n = scandir(RAFT_CONF_DIR, &list, ctl_is_conf, alphasort);
	bool found = false;

	if (n < 0)
		return false;
	for (i = 0; i < n; i++) {
		raft_conf_name(list[i]->d_name, name);
		free(list[i]);
		if ((group && strcmp(group, name)) || !is_stopped(name))
			continue;
		tell(name);
		found = true;
	}
	free(list);
	return found;
}

static void start_advise(const char *name)
{
	if (ctl_unit_is_starting(name, CTL_ADVICE_S))
		ctl_warn("%s is starting: see systemctl status raft@%s", name, name);
	else
		ctl_warn("%s is stopped: start it with %s%s", name, start_command(name), name);
}

/*
 * If @group is configured but does not run, say that it is starting, or how to start it.  If @group
 * is NULL, do so for every such group.  Returns true if anything was printed.
 */
bool ctl_stopped_tell(const char *group)
{
	return each_stopped(group, start_advise);
}

static void cancel_advise(const char *name)
{
	if (ctl_unit_is_starting(name, CTL_ADVICE_S))
		ctl_warn("%s is starting: " CANCEL_ADVICE, name, name);
}

/* For raftctl down --all: name the groups that it has missed, because they are still starting. */
void ctl_not_stopped_tell(void)
{
	each_stopped(NULL, cancel_advise);
}

/* Print advice when no group runs.  A private network namespace suggests a container. */
static void none_advise(bool advise_create)
{
	if (ctl_stopped_tell(NULL))
		return;
	if (rko_network_is_private())
		ctl_warn(RKO_NETWORK_HINT);
	if (advise_create)
		ctl_warn("make a group with raftctl create NAME, or join one with raftctl join NAME HOST");
}

/* Scripts compare the whole output, so only a terminal gets the advice to create a group. */
void ctl_no_groups_print(void)
{
	puts("no groups here");
	if (raft_ioc_is_confined(NULL))
		ctl_warn(DEVICE_STOPPED);
	else
		none_advise(isatty(STDERR_FILENO));
}

static void confined_explain(void)
{
	char name[RAFT_NAME_LEN];

	if (only_group(name))
		ctl_warn("no such group here; " DEVICE_STOPPED);
	else
		ctl_warn("no such group here: this " RAFT_DEVICE " serves only the group %s", name);
}

static void not_running_explain(enum raft_ioc_op op, const char *group)
{
	bool is_starting = ctl_unit_is_starting(group, CTL_ADVICE_S);

	if (is_starting && op == RAFT_OP_STOP)
		ctl_warn("%s is starting, so no such group runs here yet: " CANCEL_ADVICE, group,
			 group);
	else if (is_starting)
		ctl_warn("%s is starting, so no such group runs here yet: see systemctl status raft@%s",
			 group, group);
	else if (op == RAFT_OP_STOP)
		ctl_warn("%s is stopped already, so no such group runs here", group);
	else
		ctl_warn("%s is stopped, so no such group runs here: start it with %s%s", group,
			 start_command(group), group);
}

/* Explain ENODEV from @op.  @group is NULL if the user named none. */
void ctl_no_group_explain(enum raft_ioc_op op, const char *group)
{
	int running;

	/* Scripts look for the words "no such group". */
	if (raft_ioc_is_confined(group)) {
		confined_explain();
		return;
	}
	if (group && is_stopped(group)) {
		not_running_explain(op, group);
		return;
	}
	fputs("raftctl: ", stderr);
	raft_ioc_explain(stderr, op, -ENODEV, group, NULL);
	running = running_list(group ? NULL : stderr);
	fputs(group || running ? "\n" : ": none does\n", stderr);
	if (!running)
		none_advise(!group);
	else if (running > 1 && !group)
		ctl_warn("choose a group with -g NAME");
	else if (running == 1 && !group)
		ctl_warn("that group was restored beside its original, so it must be named: -g NAME");
}
