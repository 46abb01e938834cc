// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * backup_chain.c - a reader for a chain of backups.
 *
 * A file's number and header give the name of its predecessor, so the reader never lists the
 * folder.  Several chains may thus share a folder and its numbers, as they do in the copy of a
 * folder that was lost and begun again.
 *
 * A restore needs the total size and all session ids before the first command.  So one pass reads
 * the headers backwards, and another reads the files forwards.
 */
#include "backup_chain.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Explain that the file @name has the @problem. */
static int blame(struct backup_chain *chain, int error, const struct backup_name *name,
		 const char *problem)
{
	char text[BACKUP_NAME_LEN];

	snprintf(chain->all.why, sizeof(chain->all.why), "%s: %.180s",
		 backup_name_format(name, text), problem);
	return error == -EMEDIUMTYPE ? -EILSEQ : error;
}

static int refuse(struct backup_chain *chain, int error, const char *why)
{
	snprintf(chain->all.why, sizeof(chain->all.why), "%s", why);
	return error;
}

/* Open the file @name, and read its header.  It must be of the chain's group, and end at @index. */
static int open_link(struct backup_chain *chain, const struct backup_name *name, uint64_t index,
		     struct backup_reader *r)
{
	const struct backup_info *all = &chain->all.info, *info = &r->info;
	char path[PATH_MAX + BACKUP_NAME_LEN], text[BACKUP_NAME_LEN];
	int err;

	snprintf(path, sizeof(path), "%s/%s", chain->folder, backup_name_format(name, text));
	r->in = fopen(path, "re");
	if (!r->in)
		return blame(chain, -errno, name, strerror(errno));
	err = backup_read_header(r);
	if (err)
		return blame(chain, err, name, r->why);
	if (info->group_id != all->group_id || info->history != all->history)
		return blame(chain, -EILSEQ, name, "it is a backup of another group");
	if (info->last != index || !backup_name_fits(name, info))
		return blame(chain, -EILSEQ, name, "it is not the backup that had this name");
	return 0;
}

/* Return @array with room for @more elements after its @n.  The room doubles, to save copies. */
static void *grow(void *array, size_t n, size_t more, size_t size)
{
	size_t room = 1;

	while (room < n + more)
		room *= 2;
	return reallocarray(array, room, size);
}

static int add_link(struct backup_chain *chain, const struct backup_name *name,
		    const struct backup_info *info)
{
	struct backup_link *links = grow(chain->links, chain->n_links, 1, sizeof(*links));

	if (!links)
		return refuse(chain, -ENOMEM, "out of memory");
	chain->links = links;
	links[chain->n_links++] = (struct backup_link){ *name, info->last, backup_size(info) };
	return 0;
}

/* Make the chain's header describe the file of @earlier too. */
static int add_earlier(struct backup_chain *chain, const struct backup_reader *earlier)
{
	struct backup_info *all = &chain->all.info;
	const struct backup_info *info = &earlier->info;
	uint64_t *ids = grow(chain->all.sessions, all->sessions, info->sessions, sizeof(*ids));

	if (!ids)
		return refuse(chain, -ENOMEM, "out of memory");
	chain->all.sessions = ids;
	for (uint64_t i = 0; i < info->sessions; i++)
		ids[all->sessions++] = earlier->sessions[i];
	all->term = MAX(all->term, info->term);
	all->follows_ms = info->follows_ms;
	all->snapshot_index = info->snapshot_index;
	all->snapshot_term = info->snapshot_term;
	all->snapshot_bytes = info->snapshot_bytes;
	all->commands += info->commands;
	all->command_bytes += info->command_bytes;
	if (all->command_bytes >= BACKUP_NUMBER_MAX)
		return refuse(chain, -EILSEQ, "the backup is damaged: it claims too much data");
	return 0;
}

static int report_missing(struct backup_chain *chain, const struct backup_name *name)
{
	char text[BACKUP_NAME_LEN];

	*strrchr(backup_name_format(name, text), '.') = '\0';
	snprintf(chain->all.why, sizeof(chain->all.why),
		 "%s.* is missing: put it into the same folder, or use a file from before it",
		 text);
	return -EILSEQ;
}

static int add_predecessor(struct backup_chain *chain)
{
	const struct backup_info *all = &chain->all.info;
	struct backup_name name = {
		chain->links[chain->n_links - 1].name.number - 1, all->follows_ms };
	struct backup_reader r = { };
	int err;

	if (!name.number)
		return refuse(chain, -EILSEQ, "the files were renumbered: restore their names");
	err = open_link(chain, &name, all->snapshot_index, &r);
	if (err == -ENOENT) {
		name.is_full = true;
		*chain->all.why = '\0';
		err = open_link(chain, &name, all->snapshot_index, &r);
	}
	if (err == -ENOENT)
		err = report_missing(chain, &name);
	err = err ?: add_link(chain, &name, &r.info) ?: add_earlier(chain, &r);
	backup_reader_close(&r);
	return err;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* A session may have commands in many files.  Sort the ids, and list each once. */
static void merge_sessions(struct backup_reader *all)
{
	uint64_t *ids = all->sessions, n = 0;

	qsort(ids, all->info.sessions, sizeof(*ids), compare_ids);
	for (uint64_t i = 0; i < all->info.sessions; i++)
		if (!n || ids[i] != ids[n - 1])
			ids[n++] = ids[i];
	all->info.sessions = n;
}

static int add_newest(struct backup_chain *chain, const char *path)
{
	struct backup_name name;

	chain->folder = strcmp(path, "-") ? realpath(path, NULL) : NULL;
	if (!chain->folder || !backup_name_parse(strrchr(chain->folder, '/') + 1, &name))
		return refuse(chain, -EINVAL,
			      "this file only continues others: give its path, with its original name, in the folder that has them");
	dirname(chain->folder);
	return add_link(chain, &name, &chain->all.info);
}

int backup_chain_read_header(struct backup_chain *chain, const char *path)
{
	int err = backup_read_header(&chain->all);

	if (err || !chain->all.info.follows_ms)
		return err;
	err = add_newest(chain, path);
	while (!err && chain->all.info.follows_ms)
		err = add_predecessor(chain);
	if (!err)
		merge_sessions(&chain->all);
	return err;
}

/* The callbacks for one file.  They update the position in the chain, for progress bars. */
struct link_reader {
	struct backup_reader file, *all;
	uint64_t start;
};

static int pass_command(void *arg, const struct backup_command *c, const void *data)
{
	struct link_reader *l = arg;

	l->all->pos = l->start + l->file.pos;
	return l->all->command ? l->all->command(l->all->arg, c, data) : 0;
}

static int pass_snapshot(void *arg, const void *data, size_t len)
{
	struct link_reader *l = arg;

	l->all->pos = l->start + l->file.pos;
	return l->all->snapshot ? l->all->snapshot(l->all->arg, data, len) : 0;
}

static int read_link(struct backup_chain *chain, const struct backup_link *link)
{
	struct backup_reader *all = &chain->all;
	struct link_reader l = {
		{ NULL, pass_command, pass_snapshot, &l, .term = all->term }, all, all->pos };
	int err = open_link(chain, &link->name, link->last, &l.file);

	if (!err && backup_size(&l.file.info) != link->size)
		err = blame(chain, -EILSEQ, &link->name, "it has changed meanwhile");
	if (!err) {
		err = backup_read_body(&l.file);
		if (*l.file.why)
			err = blame(chain, err, &link->name, l.file.why);
	}
	all->term = l.file.term;
	backup_reader_close(&l.file);
	return err;
}

int backup_chain_read_body(struct backup_chain *chain)
{
	int err = 0;

	if (!chain->n_links)
		return backup_read_body(&chain->all);
	for (size_t i = chain->n_links; !err && i > 0; i--)
		err = read_link(chain, &chain->links[i - 1]);
	return err;
}

void backup_chain_free(struct backup_chain *chain)
{
	backup_reader_close(&chain->all);
	free(chain->links);
	free(chain->folder);
}
