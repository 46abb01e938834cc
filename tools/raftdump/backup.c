// SPDX-License-Identifier: GPL-2.0
/*
 * backup.c - verifies and prints a backup, with the reader that "raftctl restore" uses.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "backup_chain.h"
#include "raftdump.h"

/* A pipe is assumed to hold a backup, because logs and snapshots need a seekable file. */
bool is_backup(int fd)
{
	char magic[sizeof(BACKUP_MAGIC)];
	int err = raft_pread(fd, 0, magic, sizeof(magic));

	return err ? err == -ESPIPE : !memcmp(magic, BACKUP_MAGIC, sizeof(magic));
}

static int print_command(void *arg, const struct backup_command *c, const void *data)
{
	struct dump *d = arg;

	if (d->check || c->index < d->first || c->index > d->last)
		return 0;
	if (d->json) {
		raft_json_open(&d->j, NULL, '{');
		raft_json_u64(&d->j, "index", c->index);
		raft_json_u64(&d->j, "term", c->term);
		raft_json_u64(&d->j, "origin", c->origin);
		if (c->session) {
			raft_json_u64(&d->j, "client", c->session);
			raft_json_u64(&d->j, "client_serial", c->number);
		}
		raft_json_data(&d->j, data, c->len);
		raft_json_close(&d->j, '}');
	} else if (d->raw) {
		fwrite(data, 1, c->len, stdout);
		putchar('\n');
	} else {
		printf("%" PRIu64 " term %" PRIu64 " command from %u", c->index, c->term,
		       c->origin);
		if (c->session)
			printf(" session %" PRIu64 ".%" PRIu64, c->session, c->number);
		fputs(": ", stdout);
		raft_text_write(stdout, data, c->len);
		putchar('\n');
	}
	return ferror(stdout) ? -EIO : 0;
}

static void header_json(struct raft_json *j, const struct backup_info *info)
{
	raft_json_str(j, "name", info->name);
	id_json(j, "group_id", info->group_id);
	raft_json_u64(j, "history", info->history);
	raft_json_u64(j, "node_id", info->node_id);
	raft_json_u64(j, "date_ms", info->date_ms);
	raft_json_bool(j, "local", info->flags & BACKUP_LOCAL);
	raft_json_bool(j, "drifted", info->flags & BACKUP_DRIFTED);
	raft_json_u64(j, "last", info->last);
	raft_json_u64(j, "snapshot_index", info->snapshot_index);
	raft_json_u64(j, "snapshot_bytes", info->snapshot_bytes);
	raft_json_u64(j, "commands", info->commands);
}

static int dump_json(struct backup_chain *chain, const char *path, struct raft_json *j)
{
	const struct backup_reader *r = &chain->all;
	int err = backup_chain_read_header(chain, path);

	raft_json_init(j, stdout);
	raft_json_open(j, NULL, '{');
	if (!err) {
		header_json(j, &r->info);
		raft_json_open(j, "entries", '[');
		err = backup_chain_read_body(chain);
		raft_json_close(j, ']');
	}
	raft_json_str(j, "backup", !err ? "whole" : err == -EILSEQ ? "damaged" : "unreadable");
	if (err)
		raft_json_str(j, "reason", r->why);
	raft_json_close(j, '}');
	raft_json_end(j);
	return err;
}

static int dump_text(struct backup_chain *chain, const char *path, FILE *out)
{
	const struct backup_reader *r = &chain->all;
	int err = backup_chain_read_header(chain, path);
	char first[BACKUP_NAME_LEN];

	if (!err) {
		fputs("backup of ", out);
		backup_describe(out, &r->info);
		if (r->info.snapshot_index)
			fprintf(out, "\nsnapshot at index %" PRIu64, r->info.snapshot_index);
		else
			fputs("\nno snapshot", out);
		fprintf(out, ", %" PRIu64 " command%s\n", r->info.commands,
			r->info.commands == 1 ? "" : "s");
		if (chain->n_links)
			fprintf(out, "%zu files, from %s\n", chain->n_links,
				backup_name_format(&chain->links[chain->n_links - 1].name, first));
		err = backup_chain_read_body(chain);
	}
	fprintf(out, "%s\n", err ? r->why : "whole");
	return err;
}

int backup_dump(struct dump *d, const char *path)
{
	struct backup_chain chain = {
		.all = { .in = fdopen(d->fd, "r"), .command = print_command, .arg = d } };
	int err;

	if (!chain.all.in) {
		perror("raftdump");
		return EXIT_TROUBLE;
	}
	err = d->json ? dump_json(&chain, path, &d->j) :
			dump_text(&chain, path, d->raw ? stderr : stdout);
	backup_chain_free(&chain);
	if (fflush(stdout) || ferror(stdout)) {
		perror("raftdump: stdout");
		return EXIT_TROUBLE;
	}
	if (err == -EPROTO || err == -EMEDIUMTYPE)
		return EXIT_NOT_A_LOG;
	if (err)
		return err == -EILSEQ ? EXIT_DAMAGED : EXIT_TROUBLE;
	return EXIT_CLEAN;
}
