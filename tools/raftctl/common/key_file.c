// SPDX-License-Identifier: GPL-2.0
/*
 * key_file.c - parses a group's key file, in which each line is a base64 key or "none".
 *
 * Any error rejects the whole file. Messages give the line number but never quote the line, which
 * may be a slightly mistyped key. The read buffer is wiped afterwards.
 */
#include "common.h"

#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "text_file.h"

#define FILE_BYTES_MAX	16384
#define EXPECTED	"expected 32 bytes in base64, as raftctl genkey prints them, or none"

struct reader {
	struct raft_keyring *ring;
	const char *file;
	FILE *err;
	unsigned int line;
	unsigned int errors;
	unsigned int lines[RAFT_KEYS_MAX];	/* line number of each key */
};

__attribute__((format(printf, 2, 3)))
static void complain(struct reader *r, const char *fmt, ...)
{
	va_list ap;

	r->errors++;
	fprintf(r->err, "%s:%u: ", r->file, r->line);
	va_start(ap, fmt);
	vfprintf(r->err, fmt, ap);
	va_end(ap);
	putc('\n', r->err);
}

static const char *key_read(struct raft_ioc_key *key, uint32_t *id, const char *text, size_t len)
{
	size_t bytes = 0;

	if (len == 4 && !strncasecmp(text, "none", len)) {
		key->flags = RAFT_KEY_NONE;
		*id = 0;
		return NULL;
	}
	if (memmem(text, len, "\xc2\xa0", 2))
		return "a no-break space, as copied from a web page: delete it";
	if (*text == '"' || *text == '\'')
		return "a key in quotes: delete them";
	if (sodium_base642bin(key->key, sizeof(key->key), text, len, NULL, &bytes, NULL,
			      sodium_base64_VARIANT_ORIGINAL) || bytes != sizeof(key->key))
		return "neither a key nor none, " EXPECTED;
	*id = raft_key_id(key->key);
	if (!*id || sodium_is_zero(key->key, sizeof(key->key)))
		return "a key that is not secret, expected one of raftctl genkey";
	return NULL;
}

static void word_parse(struct reader *r, const char *text, size_t len)
{
	struct raft_keyring *ring = r->ring;
	struct raft_ioc_key key = { };
	const char *wrong;
	uint32_t id = 0, i;

	wrong = key_read(&key, &id, text, len);
	for (i = 0; !wrong && i < ring->n && ring->id[i] != id; i++)
		;
	if (wrong) {
		complain(r, "%s", wrong);
	} else if (i < ring->n) {
		complain(r, "%s again, expected it once: it is in line %u",
			 id ? "this key" : "none", r->lines[i]);
	} else if (ring->n == RAFT_KEYS_MAX) {
		complain(r, "one key too many, expected at most %u", RAFT_KEYS_MAX);
	} else {
		r->lines[ring->n] = r->line;
		ring->id[ring->n] = id;
		ring->key[ring->n++] = key;
	}
	sodium_memzero(&key, sizeof(key));
}

/* Ignore comments and surrounding white space, including the CR of Windows line endings. */
static void line_parse(struct reader *r, const char *text, size_t len)
{
	const char *comment = memchr(text, '#', len);

	if (comment)
		len = comment - text;
	for (; len && isspace((unsigned char)*text); len--)
		text++;
	while (len && isspace((unsigned char)text[len - 1]))
		len--;
	if (len)
		word_parse(r, text, len);
}

/**
 * raft_keyring_parse() - parse a key file from memory
 * @ring: the keys (out); the caller must wipe them
 * @file: name of the file for messages
 * @text: the file, not NUL-terminated
 * @len: length of @text
 * @err: stream for error messages
 *
 * Return: the number of errors. @ring is valid only if that is 0.
 */
unsigned int raft_keyring_parse(struct raft_keyring *ring, const char *file,
				const char *text, size_t len, FILE *err)
{
	struct reader r = { .ring = ring, .file = file, .err = err, .line = 1 };
	const char *end;
	size_t n;

	memset(ring, 0, sizeof(*ring));
	for (; len; text += n, len -= n, r.line++) {
		end = memchr(text, '\n', len);
		n = end ? (size_t)(end - text) + 1 : len;
		line_parse(&r, text, n);
	}
	if (!ring->n && !r.errors)
		complain(&r, "end of file without a key, " EXPECTED);
	return r.errors;
}

static int unsafe(const char *file, const struct stat *st, FILE *err)
{
	if (st->st_uid && st->st_uid != geteuid())
		fprintf(err, "%s: belongs to user %u, expected root: chown root\n", file,
			st->st_uid);
	else if (st->st_mode & 077)
		fprintf(err, "%s: mode %04o is %s by others: chmod 600\n", file,
			st->st_mode & 07777, st->st_mode & 044 ? "readable" : "accessible");
	else
		return 0;
	return -EPERM;
}

/**
 * raft_keyring_load() - read and parse a group's key file
 * @ring: the keys (out); the caller must wipe them
 * @file: its path
 * @err: stream for error messages
 *
 * Return: 0; -EINVAL if the file is invalid; -EPERM if other users have access to it; or the
 * negative errno of reading it. Every failure is reported to @err.
 */
int raft_keyring_load(struct raft_keyring *ring, const char *file, FILE *err)
{
	char text[FILE_BYTES_MAX + 1];
	struct raft_text_file source;
	ssize_t len;
	int ret;

	memset(ring, 0, sizeof(*ring));
	len = raft_text_read(file, text, sizeof(text), &source);
	if (len < 0)
		fprintf(err, "%s: %s\n", file, source.error);
	ret = len < 0 ? len : unsafe(file, &source.st, err);
	if (!ret && raft_keyring_parse(ring, file, text, len, err))
		ret = -EINVAL;
	sodium_memzero(text, sizeof(text));
	return ret;
}

/**
 * raft_keyring_wipe() - erase keys from memory
 * @ring: the keys
 */
void raft_keyring_wipe(struct raft_keyring *ring)
{
	sodium_memzero(ring, sizeof(*ring));
}
