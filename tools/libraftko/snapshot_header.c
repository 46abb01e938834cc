// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * snapshot_header.c - the library's part of a snapshot.  This is a stored format.
 *
 * A snapshot consists of a struct header, @results times a struct stored_result with its bytes,
 * oldest first, and the state.  Numbers are little-endian.  The kernel adds the checksum.
 */
#include "internal.h"

#include <ctype.h>
#include <endian.h>

#define MAGIC	"\xbbraftko\n"
#define VERSION	1

struct header {
	char magic[8];
	uint32_t version;
	uint32_t results;
	uint64_t group_id;
	uint64_t history;
	char name[RAFTKO_NAME_MAX + 1];
};

struct stored_result {
	uint64_t session;
	uint64_t number;
	uint64_t index;
	uint32_t len;		/* RKO_TOO_LONG: no bytes follow */
	uint32_t reserved;
};

void rko_header_write(struct raftko *r, FILE *out)
{
	struct header header = {
		.version = htole32(VERSION),
		.results = htole32(r->results.count),
		.group_id = htole64(r->status.group_id),
		.history = htole64(r->history),
	};
	struct rko_result *result;

	memcpy(header.magic, MAGIC, sizeof(header.magic));
	memcpy(header.name, r->name, sizeof(header.name));
	fwrite(&header, sizeof(header), 1, out);
	TAILQ_FOREACH(result, &r->results.by_age, age) {
		struct stored_result stored = {
			htole64(result->session), htole64(result->number), htole64(result->index),
			htole32(result->len),
		};

		fwrite(&stored, sizeof(stored), 1, out);
		fwrite(result->data, 1, rko_result_bytes(result->len), out);
	}
}

bool rko_header_is_intact(const struct raftko *r, int fd)
{
	struct header header;

	return pread(fd, &header, sizeof(header), 0) == sizeof(header) &&
	       !memcmp(header.magic, MAGIC, sizeof(header.magic)) &&
	       !memcmp(header.name, r->name, sizeof(header.name));
}

/*
 * Move @in past the header, if it has one.  Returns 0, -EPROTO for a newer format, -EMEDIUMTYPE if
 * the state machine is not called @name, or -EBADMSG.
 */
int rko_header_skip(FILE *in, const char *name)
{
	struct stored_result stored;
	struct header header;

	if (!fread(&header, sizeof(header), 1, in) || memcmp(header.magic, MAGIC, strlen(MAGIC)))
		return fseek(in, 0, SEEK_SET) ? -EBADMSG : 0;
	if (le32toh(header.version) != VERSION)
		return -EPROTO;
	if (strncmp(header.name, name, sizeof(header.name)))
		return -EMEDIUMTYPE;
	for (uint32_t i = 0; i < le32toh(header.results); i++)
		if (!fread(&stored, sizeof(stored), 1, in) ||
		    fseek(in, rko_result_bytes(le32toh(stored.len)), SEEK_CUR))
			return -EBADMSG;
	return 0;
}

static bool read_result(struct raftko *r, FILE *in, bool keep)
{
	struct stored_result stored;
	struct rko_result result = {};
	size_t bytes;

	if (fread(&stored, sizeof(stored), 1, in) != 1 || !stored.session)
		return false;
	result.session = le64toh(stored.session);
	result.number = le64toh(stored.number);
	result.index = le64toh(stored.index);
	result.len = le32toh(stored.len);
	bytes = rko_result_bytes(result.len);
	if (bytes > RAFTKO_RESULT_MAX || fread(r->result, 1, bytes, in) != bytes)
		return false;
	if (keep)
		rko_results_add(r, &result, r->result);
	return true;
}

/*
 * Do the session ids in this snapshot still apply?  A restore changes the group id or the history
 * id, and the same session ids may then belong to different clients.
 */
static bool has_same_sessions(const struct raftko *r, const struct header *header)
{
	uint64_t history = le64toh(header->history);

	return le64toh(header->group_id) == r->status.group_id &&
	       (!history || !r->history || history == r->history);
}

static int refuse_name(struct raftko *r, char *name)
{
	name[RAFTKO_NAME_MAX] = '\0';
	for (char *c = name; *c; c++)
		if (iscntrl((unsigned char)*c))
			*c = '?';
	return rko_fail(r, -EMEDIUMTYPE,
			"the snapshot was not written by %s, but by %s: each state machine needs its own group",
			r->name, name);
}

/*
 * Read the snapshot's header, and replace the stored session results with the ones in it.  @in is
 * left at the start of the state machine's data.  A read error does not stop the replica.
 */
int rko_header_read(struct raftko *r, FILE *in)
{
	struct header header = {};
	bool complete = fread(&header, 1, sizeof(header), in) == sizeof(header);

	if (ferror(in))
		return -EIO;
	rko_results_clear(r);
	if (memcmp(header.magic, MAGIC, sizeof(header.magic))) {
		if (r->machine.flags & RAFTKO_LOAD_RAW)
			return fseek(in, 0, SEEK_SET) ? -errno : 0;
		return rko_fail(r, -EMEDIUMTYPE,
				"the snapshot was not written by %s: it lacks the header of libraftko",
				r->name);
	}
	if (le32toh(header.version) != VERSION)
		return rko_fail(r, -EPROTO, "the snapshot has format %u: upgrade libraftko",
				le32toh(header.version));
	if (complete && memcmp(header.name, r->name, sizeof(header.name)))
		return refuse_name(r, header.name);
	for (uint32_t i = 0; complete && i < le32toh(header.results); i++)
		complete = read_result(r, in, has_same_sessions(r, &header));
	if (ferror(in))
		return -EIO;
	return complete ? r->error : rko_fail(r, -EBADMSG, "the snapshot's header is incomplete");
}
