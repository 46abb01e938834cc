// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * cursor.c - chooses the range of each page, so that a scan costs etcd linear work.
 *
 * For each page, etcd walks its index to the end of the range, whatever the limit. Ranges without
 * an end would therefore make a scan quadratic. So a range covers only the keys that share their
 * first bits with its start. That prefix grows after a range with too many keys, and shrinks after
 * a range with too few.
 *
 * Each range starts where the last page ended, and the last range has no end. So a bad choice of a
 * prefix costs time, but misses no key.
 */
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "cursor.h"

#define WALK_KEYS_MAX	8000	/* a range with more keys is too wide */
#define WIDENING_BITS	2	/* a range that is too narrow grows fourfold */
#define KEYS_PER_CALL	500	/* a call costs about as much as a walk over so many keys */

/* A single NUL byte: the smallest key, or as a range end, no upper bound. */
static size_t shared_bits(struct bytes a, struct bytes b)
{
	size_t n, len = MIN(a.len, b.len);

	for (n = 0; n < len * CHAR_BIT; n++) {
		if ((a.data[n / CHAR_BIT] ^ b.data[n / CHAR_BIT]) & (0x80 >> n % CHAR_BIT))
			break;
	}
	return n;
}

/* Returns the first key after all that share the cursor's prefix, or key_nul if there is none. */
static struct bytes prefix_end(struct cursor *c)
{
	struct bytes key = buffer_bytes(&c->key);
	size_t len = howmany(c->prefix_bits, CHAR_BIT);
	unsigned int last_bit = 1 << (len * CHAR_BIT - c->prefix_bits);
	unsigned char *end;

	if (!len)
		return key_nul;
	buffer_free(&c->end);
	end = memset(buffer_room(&c->end, len), 0, len);
	memcpy(end, key.data, MIN(len, key.len));
	/* Add one to the prefix, and drop the bytes that overflow. */
	end[len - 1] |= last_bit - 1;
	while (len && !++end[len - 1])
		len--;
	return len ? (struct bytes){ (char *)end, len } : key_nul;
}

/* Continue after the last key of a full page. */
static void continue_range(struct cursor *c, const struct range_answer *answer)
{
	const struct key_value *first = answer->kvs.at[0];
	const struct key_value *last = answer->kvs.at[answer->kvs.n - 1];

	buffer_add(&c->key, last->key.data, last->key.len);
	buffer_add(&c->key, key_nul.data, key_nul.len);
	c->sparse_pages = 0;
	if (answer->count > WALK_KEYS_MAX)
		c->prefix_bits = MAX(c->prefix_bits + 1, shared_bits(first->key, last->key));
}

/* Continue at the end of @page's range. */
static void start_range(struct cursor *c, const struct range *page, size_t n_keys)
{
	buffer_add(&c->key, page->range_end.data, page->range_end.len);
	if ((int64_t)n_keys > page->limit / 2) {
		c->sparse_pages = 0;
		return;
	}
	c->prefix_bits -= MIN(c->prefix_bits, WIDENING_BITS);
	/* A long prefix takes many calls to shrink. Stop when one walk over the rest is cheaper. */
	if (++c->sparse_pages * KEYS_PER_CALL > c->keys_left)
		c->prefix_bits = 0;
}

/*
 * Sets the range of @page to that of the next page, given the @answer to @page. The range lies in
 * @c. Returns false if no key is left.
 */
bool cursor_advance(struct cursor *c, struct range *page, const struct range_answer *answer)
{
	c->keys_left -= answer->kvs.n;
	buffer_free(&c->key);
	if (answer->more && answer->kvs.n)
		continue_range(c, answer);
	else if (!range_is_open(page->range_end))
		start_range(c, page, answer->kvs.n);
	else
		return false;
	page->key = buffer_bytes(&c->key);
	page->range_end = prefix_end(c);
	return true;
}

void cursor_free(struct cursor *c)
{
	buffer_free(&c->key);
	buffer_free(&c->end);
}
