// SPDX-License-Identifier: GPL-2.0
/*
 * conf_change.c - changes one key of a configuration file, and keeps the rest as it was written.
 */
#include "disk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/*
 * Reload the file, and return it in @text with @key set to @value. The parser's warnings are
 * suppressed, because the caller's earlier load has already printed them.
 */
static int edit(const struct raft_conf *conf, uint32_t peer_id, const char *key, const char *value,
		char **text)
{
	const struct raft_conf_peer *peer = NULL;
	FILE *quiet = fopen("/dev/null", "we");
	struct raft_conf now;
	char *old, *new = NULL;
	int err;

	if (!quiet)
		return -errno;
	err = raft_conf_load_text(&now, conf->file, conf->node, &old, quiet);
	for (unsigned int i = 0; !err && i < now.n_peers; i++)
		if (now.peers[i].id == peer_id)
			peer = &now.peers[i];
	if (!err && peer_id && !peer)
		err = -EINVAL;
	if (!err) {
		new = raft_conf_edit(old, peer, key, value);
		if (!new || asprintf(text, "%s%s", now.bom, new) < 0) {
			*text = NULL;
			err = -ENOMEM;
		}
	}
	if (!err) {
		raft_conf_init(&now, conf->name);
		if (raft_conf_parse(&now, conf->file, new, strlen(new), conf->node, quiet))
			err = -EINVAL;
	}
	free(new);
	free(old);
	fclose(quiet);
	return err;
}

static int fail(const struct raft_conf *conf, const char *key, const char *value, int error)
{
	ctl_warn("%s: cannot set %s = %s: %s", conf->file, key, value,
		 error == -EINVAL ? "the file would not be valid" : strerror(-error));
	return CTL_FAILED;
}

int conf_change_begin(struct replacement *r, const struct raft_conf *conf, uint32_t peer,
		      const char *key, const char *value)
{
	char *text = NULL;
	int err;

	r->fd = -1;
	err = edit(conf, peer, key, value, &text);
	if (!err && text)
		err = replace_begin(r, conf->file, 0644, REPLACE_INHERIT) ?:
		      raft_pwrite(r->fd, 0, text, strlen(text));
	free(text);
	return err ? fail(conf, key, value, err) : CTL_OK;
}

int conf_change(const struct raft_conf *conf, uint32_t peer, const char *key, const char *value)
{
	struct replacement r;
	int code = conf_change_begin(&r, conf, peer, key, value);
	int err = code ? 0 : replace_commit(&r);

	replace_end(&r);
	return err ? fail(conf, key, value, err) : code;
}
