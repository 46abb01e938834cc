/* SPDX-License-Identifier: GPL-2.0 */
/*
 * schedule.h - what the files of this folder share.
 *
 * Unless a comment says otherwise, a function that returns an int prints its errors, and returns an
 * exit code.
 */
#ifndef _RAFTCTL_SCHEDULE_H
#define _RAFTCTL_SCHEDULE_H

#include <time.h>

#include "../group/group.h"
#include "../log/log.h"
#include "backup_folder.h"
#include "backups.h"

#define SCHEDULE_FOLDERS	"/var/backups/raft"
#define SCHEDULE_FOLDER_LEN	(sizeof(SCHEDULE_FOLDERS) + RAFT_NAME_LEN + 1)
#define SCHEDULE_SAVED		RAFT_CONF_DIR "/%s.backups"
#define SCHEDULE_DAYS		8
#define HOUR_S			3600

/**
 * struct schedule - the options of raftctl backup --enable.  Each is 0 or NULL unless it is set
 * @name: the group
 * @folder: the path of the group's folder
 * @every: "minute", "hour" or "day"
 * @days: how many days to keep
 * @copy: the place of the copy, or "" for none
 * @command: the operator's command for the copy, or "" for none
 */
struct schedule {
	const char *name;
	char folder[SCHEDULE_FOLDER_LEN];
	const char *every;
	uint64_t days;
	const char *copy;
	const char *command;
};

/**
 * struct expiry - the days that a folder keeps
 * @oldest: earlier days have expired.  With "", none has
 * @sound: the last day with an unmarked backup, which never expires; or "" if there is none
 */
struct expiry {
	char oldest[BACKUP_DAY_LEN];
	char sound[BACKUP_DAY_LEN];
};

/* take.c */
int take_backup(struct backup_job *job, const char *group, const char *place);
void take_print_summary(FILE *out, const struct backup_info *info);

/* file.c */
int file_backup(struct backup_job *job, const char *group, const char *path);

/* append.c */
int append_backup(struct backup_job *job, const char *group, const char *folder);

/* damage.c */
bool damage_check(const struct backup_list *list, size_t i);

/* saved.c */
int saved_set(struct schedule *s, const char *option, const char *value);
unsigned int saved_interval_s(const struct schedule *s);
int saved_load(struct schedule *s, bool is_required);
int saved_store(const struct schedule *s);

/* folder.c */
int folder_lock(const char *name);
int folder_prepare(const struct schedule *s);
int folder_list(const struct schedule *s, struct backup_list *list);
int folder_list_day(const struct schedule *s, struct backup_list *list, const char *day);

/* histories.c */
int histories_separate(const struct schedule *s, struct backup_list *list, struct backup_job *job);

/* expire.c */
const char *expire_oldest_day(const struct backup_list *list, uint64_t days, const char *today);
int expire_days(const struct schedule *s, struct backup_list *list, const char *today,
		struct expiry *expiry);

/* copy.c */
int copy_check(const struct schedule *s);
int copy_make_key(const struct schedule *s, bool *is_new);
void copy_invite(const struct schedule *s);
time_t copy_time(const struct schedule *s);
int copy_run(const struct schedule *s, const struct backup_list *list, const char *today,
	     const struct expiry *expiry, bool everything);

/* report.c */
void report_write(const struct schedule *s, const struct backup_list *list, const char *failed);
time_t report_time(const char *name);
void report_stamp(const struct schedule *s, const struct backup_list *list);
void report_retire(const char *name);

/* run.c */
#define RUN_FIRST	0x1	/* take a backup even if none is due, and copy all days */
#define RUN_NO_COPY	0x2
int run_schedule(const struct schedule *s, unsigned int flags);
int run_saved(struct schedule *s);

/* enable.c */
int enable_schedule(struct schedule *s);
int disable_schedule(const char *name);

#endif /* _RAFTCTL_SCHEDULE_H */
