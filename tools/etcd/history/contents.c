// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * contents.c - reading the snapshot and the commands of one backup into a store.
 *
 * The checksum ends the file, and the snapshot follows the commands.  So a first pass verifies the
 * file, and notes where its parts are.  They are then read again, one at a time.
 */
#include <errno.h>

#include "history.h"
#include "stored.h"

#define FOREIGN		"it is not a backup of raft-etcd"

static int entry_note(void *contents, const struct backup_command *command, const void *data)
{
	struct contents *c = contents;
	const struct entry e = {
		command->index, command->term, c->reader.pos - command->len,
		command->origin, command->len
	};

	(void)data;
	buffer_add(&c->entries, &e, sizeof(e));
	c->n_entries++;
	return 0;
}

static int snapshot_note(void *contents, const void *data, size_t len)
{
	struct contents *c = contents;

	(void)data;
	c->snapshot_at = c->snapshot_at ?: c->reader.pos - len;
	return 0;
}

/* Verifies the file @in, which @c then owns.  Call contents_close() after an error, too. */
const char *contents_open(struct contents *c, FILE *in)
{
	*c = (struct contents){
		.reader = { .in = in, .command = entry_note, .snapshot = snapshot_note, .arg = c }
	};
	if (!in)
		return strerror(errno);
	if (backup_read_header(&c->reader) || backup_read_body(&c->reader))
		return c->reader.why;
	return NULL;
}

void contents_close(struct contents *c)
{
	backup_reader_close(&c->reader);
	buffer_free(&c->entries);
	buffer_free(&c->bytes);
}

static const char *part_read(struct contents *c, uint64_t offset, size_t len, struct bytes *data)
{
	char *to = buffer_room(&c->bytes, len);
	FILE *in = c->reader.in;

	*data = (struct bytes){ to, len };
	if (fseeko(in, offset, SEEK_SET))
		return "it cannot be read twice: name a file, and not a pipe";
	if (fread(to, 1, len, in) < len)
		return ferror(in) ? strerror(errno) : "it has changed meanwhile";
	return NULL;
}

/* Sets @data to the bytes of @e, which last until the next call for @c. */
const char *contents_read(struct contents *c, const struct entry *e, struct bytes *data)
{
	return part_read(c, e->offset, e->len, data);
}

static const char *snapshot_load(struct store *s, struct bytes snapshot)
{
	FILE *in = fmemopen((void *)snapshot.data, snapshot.len, "r");
	const char *why;
	int error;

	if (!in)
		return strerror(errno);
	error = rko_header_skip(in, STORE_NAME);
	why = error == -EPROTO ? too_old.text : error ? FOREIGN : store_load(s, in);
	fclose(in);
	return why;
}

/* Replaces @s with the snapshot of the full backup @c, or with an empty store if it has none. */
const char *contents_load(struct contents *c, struct store *s)
{
	const struct backup_info *info = &c->reader.info;
	struct bytes snapshot;
	const char *why;

	store_free(s);
	store_init(s);
	if (!info->snapshot_index)
		return NULL;
	if (!info->snapshot_bytes)
		return FOREIGN;
	why = part_read(c, c->snapshot_at, info->snapshot_bytes, &snapshot) ?:
	      snapshot_load(s, snapshot);
	buffer_free(&c->bytes);
	return why;
}

/* Takes the next command of a packed entry from @rest. */
static struct bytes packed_take(const char **rest)
{
	struct bytes command = { *rest + RKO_PACK_PREFIX, rko_pack_len(*rest) };

	*rest = command.data + command.len;
	return command;
}

static const char *entry_apply(const struct entry *e, struct bytes data, struct store *s,
			       applied_fn applied, void *arg)
{
	int packed = rko_pack_count(data.data, data.len);
	struct record record = { e->index, e->term, data, packed };
	const char *rest = data.data + (packed ? RKO_PACK_HEADER : 0);
	struct outcome o = { .failure = packed < 0 ? &too_old : NULL };

	for (int i = 0; i < (packed ?: 1) && o.failure != &too_old; i++) {
		struct arena memory = {};

		if (packed)
			record.data = packed_take(&rest);
		store_apply(s, &record, &memory, &o);
		applied(arg, e, &o);
		store_sweep(s, SIZE_MAX);
		arena_free(&memory);
	}
	return o.failure == &too_old ? too_old.text : NULL;
}

/* Applies the commands of @c to @s, and calls @applied after each. */
const char *contents_apply(struct contents *c, struct store *s, applied_fn applied, void *arg)
{
	const char *why = NULL;
	struct bytes data;

	for (size_t i = 0; i < c->n_entries && !why; i++)
		why = contents_read(c, contents_entry(c, i), &data) ?:
		      entry_apply(contents_entry(c, i), data, s, applied, arg);
	return why;
}
