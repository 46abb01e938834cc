/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_choice.h - chooses the backup to restore from a folder, by a time or an index.
 */
#ifndef _RAFT_BACKUP_CHOICE_H
#define _RAFT_BACKUP_CHOICE_H

#include "backup_folder.h"

#define BACKUP_TIME_EXPECTED \
	"a time with its zone, such as '2027-01-08 14:02 UTC' or '2027-01-08 15:02 +01:00'"

/* The first index or moment to leave out.  At most one is set. */
struct backup_until {
	uint64_t index;
	uint64_t date_ms;
};

bool backup_time_parse(const char *text, uint64_t *date_ms);

/* Prints one line for the user. */
typedef void (*backup_say_fn)(const char *format, ...) __attribute__((format(printf, 1, 2)));

/*
 * Set @path to the file that @given stands for: itself, or the fitting backup if it is a folder.
 * @say gets that choice, and each reason to doubt it.  Returns false after explaining a failure.
 */
bool backup_choose(const char *given, struct backup_until until, backup_say_fn say,
		   char path[PATH_MAX]);

#endif /* _RAFT_BACKUP_CHOICE_H */
