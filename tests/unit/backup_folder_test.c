// SPDX-License-Identifier: GPL-2.0
/*
 * backup_folder_test.c - a folder's names and listing, and chains that no group would write.
 */
#include <endian.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../tools/lib/backup_chain.h"
#include "tap.h"

#define FILES	3
#define DATE_MS	1799416860000ULL	/* 2027-01-08 14:01:00 UTC */

static char folder[40] = "/tmp/backup_folder_test.XXXXXX", paths[FILES][PATH_MAX];
static struct backup_info headers[FILES];
static uint64_t terms[FILES];
static char why[BACKUP_WHY_LEN];

static void test_names(void)
{
	static const char *const others[] = {
		"", ".new", "0842", "842_2027-01-08_14-01-00Z.commands",
		"0000_2027-01-08_14-01-00Z.commands", "+842_2027-01-08_14-01-00Z.commands",
		"4294968138_2027-01-08_14-01-00Z.commands", "0842_2027-02-30_14-01-00Z.commands",
		"0842_2027-01-08_14-01-00Z.backup.kept-1", "0842_2027-01-08_14-01-00Z",
		"00842_2027-01-08_14-01-00Z.backup", "0842-2027-01-08_14-01-00Z.backup",
		"0842_2027-13-08_14-01-00Z.backup", "0842_2027-01-08_24-01-00Z.backup",
		"0842_2027-01-08_14-60-00Z.backup", "0842_2027-01-08_14-01-60Z.backup",
		"0842_2027-01- 8_14-01-00Z.backup", "0842_1969-12-31_23-59-59Z.backup", "0842_2027",
	};
	struct backup_name name;
	int accepted = 0;

	ok(backup_name_parse("0842_2027-01-08_14-01-00Z.commands", &name) && name.number == 842 &&
	   name.date_ms == DATE_MS && !name.is_full, "the name of a file of commands");
	ok(backup_name_parse("10000_2027-01-08_14-01-00Z.backup", &name) &&
	   name.number == 10000 && name.is_full, "a full backup with a long number");
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		accepted += backup_name_parse(others[i], &name);
	ok(!accepted, "other names are not those of backups");
}

/* File @i ends at index 10 * (i + 1), and has one command there, in session 5, 3 or 5. */
static void plan_chain(void)
{
	for (int i = 0; i < FILES; i++) {
		headers[i] = (struct backup_info){
			.name = "demo", .group_id = 1, .history = 1, .date_ms = DATE_MS + 60000 * i,
			.term = 7, .last = 10 * (i + 1), .snapshot_index = 10 * i, .commands = 1,
			.command_bytes = 1, .sessions = 1,
			.follows_ms = i ? headers[i - 1].date_ms : 0,
		};
		terms[i] = 4;
	}
}

static void write_file(int i, unsigned int number)
{
	const struct backup_name name = { number, DATE_MS + 60000 * i, !i };
	uint8_t bytes[2 * BACKUP_BLOCK + BACKUP_HASH] = { };
	const struct backup_command c = {
		htole64(headers[i].last), htole64(terms[i]), htole32(1), htole32(1),
		htole64(i % 2 ? 3 : 5), htole64(i + 1) };
	char text[BACKUP_NAME_LEN];
	FILE *out;

	backup_header_encode(&headers[i], bytes);
	memcpy(bytes + BACKUP_BLOCK, &c.session, sizeof(c.session));
	memcpy(bytes + BACKUP_BLOCK + sizeof(c.session), &c, sizeof(c));
	crypto_hash_sha256(bytes + 2 * BACKUP_BLOCK, bytes, 2 * BACKUP_BLOCK);
	snprintf(paths[i], PATH_MAX, "%s/%s", folder, backup_name_format(&name, text));
	out = fopen(paths[i], "w");
	if (!out || fwrite(bytes, sizeof(bytes), 1, out) != 1 || fclose(out))
		abort();
}

/* Write the planned files from number @first on, and read the last.  Then plan a sound chain. */
static int read_chain(unsigned int first, void (*between)(const struct backup_reader *all))
{
	struct backup_chain chain = { };
	int err;

	for (int i = 0; i < FILES; i++)
		write_file(i, first + i);
	chain.all.in = fopen(paths[FILES - 1], "r");
	err = backup_chain_read_header(&chain, paths[FILES - 1]);
	if (!err && between)
		between(&chain.all);
	err = err ?: backup_chain_read_body(&chain);
	snprintf(why, sizeof(why), "%s", chain.all.why);
	backup_chain_free(&chain);
	for (int i = 0; i < FILES; i++)
		unlink(paths[i]);
	plan_chain();
	return err;
}

static bool is_blamed(const char *number)
{
	return read_chain(1, NULL) == -EILSEQ && !strncmp(why, number, strlen(number));
}

static void check_total(const struct backup_reader *all)
{
	const struct backup_info *info = &all->info;

	ok(!info->follows_ms && !info->snapshot_index && info->last == 30 && info->commands == 3 &&
	   info->command_bytes == 3 && info->date_ms == DATE_MS + 120000,
	   "a chain looks like one full backup of its last moment");
	ok(info->term == 9, "its term is the highest of all files");
	ok(info->sessions == 2 && all->sessions[0] == 3 && all->sessions[1] == 5,
	   "it has each session once, in order");
}

static void exchange_second(const struct backup_reader *all)
{
	(void)all;
	headers[1].command_bytes = 1000;
	write_file(1, 2);
}

static void test_chains(void)
{
	plan_chain();
	headers[1].term = 9;
	ok(!read_chain(9999, check_total), "a sound chain is whole");
	headers[1].last--;
	ok(is_blamed("0002_"), "a gap of one entry is refused");
	headers[1].last++;
	ok(is_blamed("0002_"), "so is an overlap");
	headers[0].group_id++;
	ok(is_blamed("0001_"), "a file of another group");
	headers[0].history++;
	ok(is_blamed("0001_"), "a file of another history");
	headers[1].date_ms += 1000;
	ok(is_blamed("0002_"), "a file of another date");
	terms[2]--;
	ok(is_blamed("0003_"), "a term that decreases between two files");
	headers[0].command_bytes = BACKUP_NUMBER_MAX - 1;
	ok(read_chain(1, NULL) == -EILSEQ && strstr(why, "too much"), "a sum that is out of range");
	ok(read_chain(0, NULL) == -EILSEQ && strstr(why, "renumbered"), "no file has number 0");
	ok(read_chain(1, exchange_second) == -EILSEQ && strstr(why, "has changed"),
	   "a file that is exchanged between the two passes");
}

static bool is_listed(const struct backup_list *list, size_t i, const char *end)
{
	char path[PATH_MAX];

	return i < list->n_files && !strcmp(backup_list_path(list, i, path) + strlen(folder), end);
}

static void test_listing(void)
{
	static const char *const names[] = {
		"2027-01-08/", "2027-01-08/10000_2027-01-08_00-00-00Z.commands",
		"2027-01-08/9999_2027-01-08_00-00-00Z.backup", "2027-01-08/.new",
		"2027-01-07/", "2027-01-07/0002_2027-01-07_09-00-00Z.commands",
		"2027-01-07/0001_2027-01-07_10-00-00Z.backup", "2027-01-06", "notes/",
		"notes/0001_2027-01-05_00-00-00Z.backup", "demo-0x00000000000000ab-7/",
		"demo-0x00000000000000ab-7/0001_2027-01-05_00-00-00Z.backup",
	};
	const struct backup_info old = { .name = "demo", .group_id = 0xab, .history = 7 };
	char path[PATH_MAX], history[BACKUP_HISTORY_LEN];
	size_t n = sizeof(names) / sizeof(*names);
	struct backup_list list;

	for (size_t i = 0; i < n; i++) {
		snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
		if (path[strlen(path) - 1] == '/' ? mkdir(path, 0700) : mknod(path, 0600, 0))
			abort();
	}
	ok(!backup_list_read(&list, folder) && list.n_files == 4 &&
	   is_listed(&list, 0, "/2027-01-07/0002_2027-01-07_09-00-00Z.commands") &&
	   is_listed(&list, 2, "/2027-01-08/9999_2027-01-08_00-00-00Z.backup"),
	   "a group's folder lists its days' backups by date, and then by number");
	ok(list.n_histories == 1 && !strcmp(*list.histories, backup_history_format(&old, history)),
	   "and names the subfolder of another history");
	remove(backup_list_path(&list, 0, path));
	remove(backup_list_path(&list, 3, path));
	ok(!backup_list_reread(&list, "2027-01-07") && list.n_files == 3 &&
	   is_listed(&list, 0, "/2027-01-07/0001_2027-01-07_10-00-00Z.backup") &&
	   !mknod(path, 0600, 0), "one day is read again, and keeps its place");
	backup_list_free(&list);
	snprintf(path, sizeof(path), "%s/2027-01-08/", folder);
	ok(!backup_list_read(&list, path) && list.n_files == 2 &&
	   is_listed(&list, 1, "/2027-01-08/10000_2027-01-08_00-00-00Z.commands"), "one day");
	backup_list_free(&list);
	snprintf(path, sizeof(path), "%s/2027-01-06", folder);
	ok(backup_list_read(&list, path) == -ENOTDIR, "a file is no folder");
	backup_list_free(&list);
	while (n--) {
		snprintf(path, sizeof(path), "%s/%s", folder, names[n]);
		remove(path);
	}
}

int main(void)
{
	if (!mkdtemp(folder))
		abort();
	test_names();
	test_chains();
	test_listing();
	rmdir(folder);
	return tap_done();
}
