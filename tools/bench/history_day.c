// SPDX-License-Identifier: GPL-2.0
/*
 * history_day.c - writes a day of raft-etcd's backups, one file a minute, for history.sh.
 *
 *	bench-history_day FOLDER PUTS_PER_SECOND
 *
 * The puts go to random keys, and the store is compacted as by default.
 */
#include <err.h>
#include <stdlib.h>

#include "../etcd/store/store.h"
#include "backup_folder.h"

#define KEYS		20000
#define VALUE_BYTES	200
#define MINUTE_MS	60000
#define KEPT_MINUTES	10
#define MIDNIGHT_MS	1799366400000
#define TERM		1

static struct backup_info info = { "demo", .group_id = 1, .history = 1, .term = TERM, .last = 1 };
static struct buffer file;

static void command_add(struct command c, int64_t ms)
{
	static struct buffer encoded;
	struct backup_command head;

	c.term = TERM;
	c.time = ms;
	c.date = MIDNIGHT_MS + ms;
	encoded.end = 0;
	command_encode(&encoded, &c, FORMAT_FIRST);
	head = (struct backup_command){
		htole64(++info.last), htole64(TERM), htole32(1), htole32(encoded.end) };
	buffer_add(&file, &head, backup_command_size(&info));
	buffer_add(&file, encoded.data, encoded.end);
	info.commands++;
	info.command_bytes += encoded.end;
}

static void puts_add(int minute, int count)
{
	static char value[VALUE_BYTES];
	char key[40];

	memset(value, 'v', sizeof(value));
	for (int64_t i = 0; i < count; i++) {
		struct put put = { .value = { value, sizeof(value) } };

		sprintf(key, "/app/%ld/key-%ld", random() % 100, random() % (KEYS / 100));
		put.key = bytes_of(key);
		command_add((struct command){ .op = &(struct op){ .put = &put } },
			    minute * MINUTE_MS + i * MINUTE_MS / count);
	}
}

static void file_write(const char *folder, int minute)
{
	static const char zeros[BACKUP_BLOCK];
	const struct backup_name name = { minute + 1, info.date_ms, !minute };
	char text[BACKUP_NAME_LEN], path[PATH_MAX];
	uint8_t hash[BACKUP_HASH];
	FILE *out;

	backup_header_encode(&info, (uint8_t *)file.data);
	buffer_add(&file, zeros, -file.end % BACKUP_BLOCK);
	crypto_hash_sha256(hash, (void *)file.data, file.end);
	buffer_add(&file, hash, sizeof(hash));
	snprintf(path, sizeof(path), "%s/%s", folder, backup_name_format(&name, text));
	out = fopen(path, "we");
	if (!out || !fwrite(file.data, file.end, 1, out) || fclose(out))
		err(1, "%s", path);
}

int main(int argc, char **argv)
{
	int count = argc == 3 ? 60 * atoi(argv[2]) : 0;

	if (count <= 0)
		errx(2, "usage: bench-history_day FOLDER PUTS_PER_SECOND");
	for (int minute = 0; minute < 24 * 60; minute++) {
		int64_t end = (minute + 1) * MINUTE_MS;
		struct compaction old = { (int64_t)(minute + 1 - KEPT_MINUTES) * count };

		info.follows_ms = info.date_ms;
		info.snapshot_index = minute ? info.last : 0;
		info.date_ms = MIDNIGHT_MS + end;
		info.commands = 0;
		info.command_bytes = 0;
		buffer_room(&file, BACKUP_BLOCK);
		file.end = BACKUP_BLOCK;
		if (!minute)
			command_add((struct command){ .member = &(struct member){ 1 } }, 0);
		puts_add(minute, count);
		if (old.revision > 0)
			command_add((struct command){ .compaction = &old }, end);
		file_write(argv[1], minute);
	}
	return 0;
}
