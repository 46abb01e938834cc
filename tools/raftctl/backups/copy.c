// SPDX-License-Identifier: GPL-2.0
/*
 * copy.c - copies a group's folder of backups with rsync, or with the operator's command.
 *
 * The copy never replaces a backup, and deletes a day only once it has expired.  So it outlives
 * damage to this machine's files, and their loss.
 *
 * The file .copied describes the last copy.  Usually only the newest backup differs, and then only
 * today's folder is sent.  Otherwise, and thus once a day, all days are.
 */
#include "schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "text_file.h"

#define KEY		"/root/.ssh/raft-backup"
#define ETCD_OPTIONS	"/etc/default/raft-etcd"
#define COPIED		".copied"
#define SSH		"ssh -i " KEY " -o BatchMode=yes -o ConnectTimeout=20 " \
			"-o StrictHostKeyChecking=accept-new"
#define RSYNC		"rsync", "-tp", "--chmod=D700,F600", "--fsync", "--timeout=60", "-e", SSH
#define NOTE_LEN	(3 * PATH_MAX)

/* Run a program.  Its stdin is @input, or else empty. */
static int run(const char *const args[], FILE *input)
{
	posix_spawn_file_actions_t actions;
	int status = -1, err;
	pid_t pid;

	fflush(stdout);
	posix_spawn_file_actions_init(&actions);
	if (input)
		posix_spawn_file_actions_adddup2(&actions, fileno(input), STDIN_FILENO);
	else
		posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	err = posix_spawnp(&pid, args[0], &actions, NULL, (char **)args, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (!err && waitpid(pid, &status, 0) > 0 && !status)
		return CTL_OK;
	ctl_warn("the copy has failed: %s: %s", args[0], err ? strerror(err) : "see its message");
	return CTL_FAILED;
}

static bool uses_ssh(const struct schedule *s)
{
	return *s->copy && *s->copy != '/';
}

/* The mount point of a missing share is an ordinary folder, and a copy there protects nothing. */
static int check_share(const struct schedule *s)
{
	struct stat share, own, root;

	if (*s->copy != '/')
		return CTL_OK;
	if (mounts_start(s->name, s->copy))
		return CTL_FAILED;
	if (!stat(s->copy, &share) && S_ISDIR(share.st_mode) && !stat(s->folder, &own) &&
	    !stat("/", &root) && share.st_dev != own.st_dev && share.st_dev != root.st_dev)
		return CTL_OK;
	ctl_warn("%s: is no folder on other storage than %s and /: is it mounted?", s->copy,
		 s->folder);
	return CTL_FAILED;
}

/* Find the faults that --enable can see before it saves anything. */
int copy_check(const struct schedule *s)
{
	if ((*s->copy && system("command -v rsync >/dev/null")) ||
	    (uses_ssh(s) && system("command -v ssh >/dev/null"))) {
		ctl_warn("--copy needs rsync%s: install %s", uses_ssh(s) ? " and ssh" : "",
			 uses_ssh(s) ? "both" : "it");
		return CTL_FAILED;
	}
	return check_share(s);
}

int copy_make_key(const struct schedule *s, bool *is_new)
{
	*is_new = uses_ssh(s) && access(KEY, F_OK);
	if (!*is_new)
		return CTL_OK;
	raft_logfile_dir_make(KEY);
	return run((const char *[]){ "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f",
				     KEY, NULL }, NULL);
}

void copy_invite(const struct schedule *s)
{
	struct raft_text_file file;
	char key[1024], type[64], text[sizeof(key)];

	if (!uses_ssh(s) || raft_text_read(KEY ".pub", key, sizeof(key), &file) < 0 ||
	    sscanf(key, "%63s %1023s", type, text) != 2)
		return;
	puts("No copy arrives until the other machine knows this one's key.  Run this there once:");
	printf("    /usr/share/raft/accept-backups %s %s\n", type, text);
}

/* Put the expired days "at risk" of rsync's deletion.  The copy may have more of them. */
static void risk_expired(FILE *rules, const struct expiry *expiry)
{
	int year, month, day;

	/* Without a sound day here, an older one in the copy may be the last. */
	if (!*expiry->sound || sscanf(expiry->oldest, "%d-%d-%d", &year, &month, &day) != 3)
		return;
	fprintf(rules, "protect /%s/***\n", expiry->sound);
	while (--day > 0)
		fprintf(rules, "risk /%04d-%02d-%02d/***\n", year, month, day);
	while (--month > 0)
		fprintf(rules, "risk /%04d-%02d-[0-3][0-9]/***\n", year, month);
	while (--year >= 1970)
		fprintf(rules, "risk /%04d-[01][0-9]-[0-3][0-9]/***\n", year);
}

/* Send the backups of the days that match @days.  With @expiry, also delete old ones there. */
static int send_days(const char *days, const struct expiry *expiry, const char *place)
{
	const char *args[16] = { RSYNC, "-r", "--ignore-existing", "--delete-after",
				 "--filter=merge -", "./", place, NULL };
	FILE *rules = fdopen(memfd_create("rules", MFD_CLOEXEC), "w+");
	int code;

	if (!rules) {
		ctl_warn("the copy has failed: %s", strerror(errno));
		return CTL_FAILED;
	}
	if (expiry)
		risk_expired(rules, expiry);
	fprintf(rules, "protect *\nshow /%s/\nshow /*/*Z.backup\nshow /*/*Z.commands\nhide *\n",
		days);
	rewind(rules);
	code = run(args, rules);
	fclose(rules);
	return code;
}

static int send_all(const struct expiry *expiry, const char *service, const char *place)
{
	const char *options[16] = { RSYNC, "-L", "--ignore-missing-args", service, ETCD_OPTIONS,
				    place, NULL };

	return send_days(BACKUP_DAY_PATTERN, expiry, place) ?: run(options, NULL);
}

static time_t changed_at(const char *path)
{
	struct stat st;

	return stat(path, &st) ? 0 : st.st_mtime;
}

/* Return the time of the last copy, or 0. */
time_t copy_time(const struct schedule *s)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" COPIED, s->folder);
	return changed_at(path);
}

/* Each history and node has its own folder, so that a new group never expires a lost one's days. */
static int find_place(const struct schedule *s, const struct backup_list *list, char *place)
{
	const char *slash = *s->copy && s->copy[strlen(s->copy) - 1] != ':' ? "/" : "";
	char history[BACKUP_HISTORY_LEN];
	struct backup_info info;

	for (size_t i = list->n_files; i--;)
		if (!backup_list_header(list, i, &info) &&
		    snprintf(place, PATH_MAX, "%s%s%s-node%ju/", s->copy, slash,
			     backup_history_format(&info, history),
			     (uintmax_t)info.node_id) < PATH_MAX)
			return CTL_OK;
	ctl_warn("%s: has no readable backup to copy", s->folder);
	return CTL_FAILED;
}

/* Bring the copy up to date.  With @everything, do not trust the description of the last copy. */
int copy_run(const struct schedule *s, const struct backup_list *list, const char *today,
	     const struct expiry *expiry, bool everything)
{
	char place[PATH_MAX], service[PATH_MAX], newest[PATH_MAX], note[NOTE_LEN], old[NOTE_LEN];
	struct raft_text_file file;
	int daily, code;

	if ((!*s->copy && !*s->command) || !list->n_files)
		return CTL_OK;
	if (find_place(s, list, place) || chdir(s->folder))
		return CTL_FAILED;
	snprintf(service, sizeof(service), CTL_SAVED_SERVICE, s->name);
	snprintf(note, sizeof(note), "%s %s %s %jd %jd\n%n%zu %s\n", place, expiry->oldest, today,
		 (intmax_t)changed_at(service), (intmax_t)changed_at(ETCD_OPTIONS), &daily,
		 list->n_files, backup_list_path(list, list->n_files - 1, newest));
	if (everything)
		unlink(COPIED);
	if (raft_text_read(COPIED, old, sizeof(old), &file) < 0)
		*old = '\0';
	if (!strcmp(old, note))
		return CTL_OK;
	code = check_share(s);
	if (!code && *s->copy)
		code = strncmp(old, note, daily) ? send_all(expiry, service, place) :
						   send_days(today, NULL, place);
	if (!code && *s->command)
		code = run((const char *[]){ "sh", "-c", s->command, NULL }, NULL);
	if (!code)
		replace_file(COPIED, note, 0600, REPLACE_NO_SYNC);
	return code;
}
