// SPDX-License-Identifier: GPL-2.0
/*
 * conf_edit.c - changes one key in the text of a raft.conf(5), and keeps every other byte.
 */
#include "conf.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define BLANKS	" \t\v\f\r"

/* The parts of a line, as pointers into the text. */
struct line {
	const char *start;
	const char *word;	/* after the indentation */
	const char *end;	/* before the comment and trailing white space */
	const char *next;	/* the next line */
	unsigned int number;
};

static bool line_next(struct line *l)
{
	const char *s;

	l->start = l->next;
	l->word = l->start + strspn(l->start, BLANKS);
	l->end = l->word;
	for (s = l->word; *s && *s != '\n'; s++) {
		if (*s == '#' && (s == l->word || s > l->end))
			break;
		if (!isspace((unsigned char)*s))
			l->end = s + 1;
	}
	s = strchrnul(s, '\n');
	l->next = *s ? s + 1 : s;
	l->number++;
	return *l->start;
}

/* If @s begins with @word and @mark, ignoring blanks, return the text after them, or else NULL. */
static const char *skip(const char *s, const char *word, char mark)
{
	s += strspn(s, BLANKS);
	if (strncasecmp(s, word, strlen(word)))
		return NULL;
	s += strlen(word);
	s += strspn(s, BLANKS);
	return *s == mark ? s + 1 + strspn(s + 1, BLANKS) : NULL;
}

static char *replace_value(const char *text, const char *from, const char *to, const char *value)
{
	char *result;

	return asprintf(&result, "%.*s%s%s", (int)(from - text), text, value, to) < 0 ? NULL :
	       result;
}

/* The new line copies the indentation of @after, and the file's line ends. */
static char *add_line(const char *text, const struct line *after, const char *key,
		      const char *value)
{
	const char *eol = strstr(text, "\r\n") ? "\r\n" : "\n";
	char *result;

	return asprintf(&result, "%.*s%s%.*s%s = %s%s%s", (int)(after->next - text), text,
			after->next[-1] == '\n' ? "" : eol, (int)(after->word - after->start),
			after->start, key, value, eol, after->next) < 0 ? NULL : result;
}

/**
 * raft_conf_edit() - set a key in the text of a configuration
 * @text: a text that raft_conf_parse() accepts
 * @peer: the section, from parsing @text; NULL for [Group]
 * @key: if the section lacks this key, it is added after the last one
 * @value: the new value
 *
 * Return: a text that the caller must free, or NULL if memory or the section is missing.
 */
char *raft_conf_edit(const char *text, const struct raft_conf_peer *peer, const char *key,
		     const char *value)
{
	struct line l = { .next = text }, last;
	const char *old;

	do {
		if (!line_next(&l))
			return NULL;
	} while (peer ? l.number != peer->line : *l.word != '[' || !skip(l.word + 1, "Group", ']'));
	last = l;
	while (line_next(&l) && *l.word != '[') {
		old = skip(l.word, key, '=');
		if (old)
			return replace_value(text, old, l.end, value);
		if (l.end > l.word)
			last = l;
	}
	return add_line(text, &last, key, value);
}
