// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * json.c - a streaming JSON writer.
 *
 * Each document takes one line (JSON Lines), so readers can process the output line by line.
 * Duplicate keys are not detected.
 */
#include "text.h"

#include <string.h>
#include <sys/param.h>

#define ESCAPE_MAX	6	/* the length of \u00NN */

/**
 * raft_json_init() - start a JSON text
 * @j: the JSON writer
 * @out: output stream
 */
void raft_json_init(struct raft_json *j, FILE *out)
{
	memset(j, 0, sizeof(*j));
	j->out = out;
}

/* Returns the end of the output. */
static char *char_escape(char *to, unsigned char c)
{
	static const char hex[] = "0123456789abcdef";

	if (c >= ' ' && c != '"' && c != '\\' && c != 0x7f) {
		*to++ = c;
		return to;
	}
	*to++ = '\\';
	if (c == '"' || c == '\\') {
		*to++ = c;
	} else if (c == '\n' || c == '\t') {
		*to++ = c == '\n' ? 'n' : 't';
	} else {
		to = mempcpy(to, "u00", 3);
		*to++ = hex[c >> 4];
		*to++ = hex[c & 15];
	}
	return to;
}

static void string_write(FILE *out, const char *text, size_t len)
{
	char buf[BUFSIZ];

	putc('"', out);
	for (size_t n; len; text += n, len -= n) {
		char *to = buf;

		n = MIN(len, sizeof(buf) / ESCAPE_MAX);
		for (size_t i = 0; i < n; i++)
			to = char_escape(to, text[i]);
		fwrite(buf, 1, to - buf, out);
	}
	putc('"', out);
}

static void key_write(struct raft_json *j, const char *key)
{
	if (j->comma[j->depth])
		putc(',', j->out);
	j->comma[j->depth] = true;
	if (key) {
		string_write(j->out, key, strlen(key));
		putc(':', j->out);
	}
}

/**
 * raft_json_open() - begin an object or an array
 * @j: the JSON writer
 * @key: its key, NULL in an array or at the top
 * @bracket: '{' or '['
 */
void raft_json_open(struct raft_json *j, const char *key, char bracket)
{
	key_write(j, key);
	putc(bracket, j->out);
	if (j->depth + 1 < RAFT_JSON_DEPTH)
		j->depth++;
	j->comma[j->depth] = false;
}

/**
 * raft_json_close() - end an object or an array
 * @j: the JSON writer
 * @bracket: '}' or ']'
 */
void raft_json_close(struct raft_json *j, char bracket)
{
	putc(bracket, j->out);
	if (j->depth)
		j->depth--;
}

/**
 * raft_json_u64() - write a number
 * @j: the JSON writer
 * @key: its key, or NULL
 * @value: written in full, although parsers that use doubles may round it
 */
void raft_json_u64(struct raft_json *j, const char *key, uint64_t value)
{
	key_write(j, key);
	fprintf(j->out, "%llu", (unsigned long long)value);
}

/**
 * raft_json_bool() - write true or false
 * @j: the JSON writer
 * @key: its key, or NULL
 * @value: the value
 */
void raft_json_bool(struct raft_json *j, const char *key, bool value)
{
	key_write(j, key);
	fputs(value ? "true" : "false", j->out);
}

/**
 * raft_json_str() - write a string
 * @j: the JSON writer
 * @key: its key, or NULL
 * @text: UTF-8
 */
void raft_json_str(struct raft_json *j, const char *key, const char *text)
{
	key_write(j, key);
	string_write(j->out, text, strlen(text));
}

/**
 * raft_json_data() - write bytes under the key "text" if they are UTF-8, or else "base64"
 * @j: the JSON writer, in an object
 * @data: the bytes
 * @len: number of bytes
 */
void raft_json_data(struct raft_json *j, const void *data, size_t len)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	const unsigned char *s = data;
	uint32_t v;
	size_t i;

	if (raft_utf8_valid(data, len)) {
		key_write(j, "text");
		string_write(j->out, data, len);
		return;
	}
	key_write(j, "base64");
	flockfile(j->out);
	putc('"', j->out);
	for (i = 0; i < len; i += 3) {
		v = s[i] << 16 | (i + 1 < len ? s[i + 1] << 8 : 0) |
		    (i + 2 < len ? s[i + 2] : 0);
		putc_unlocked(digits[v >> 18], j->out);
		putc_unlocked(digits[v >> 12 & 63], j->out);
		putc_unlocked(i + 1 < len ? digits[v >> 6 & 63] : '=', j->out);
		putc_unlocked(i + 2 < len ? digits[v & 63] : '=', j->out);
	}
	putc('"', j->out);
	funlockfile(j->out);
}

/**
 * raft_json_end() - end the document with a newline, and flush it
 * @j: the JSON writer
 */
void raft_json_end(struct raft_json *j)
{
	putc('\n', j->out);
	fflush(j->out);
	j->depth = 0;
	j->comma[0] = false;
}
