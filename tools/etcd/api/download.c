// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * download.c - Maintenance.Snapshot: sends a backup that "raftctl restore" accepts.
 *
 * A thread writes the backup into a temporary file, one backup at a time.  The stream then sends
 * the file at the client's pace.
 */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "api.h"
#include "backup.h"

#define DOWNLOADS_MAX	4		/* each has a temporary file on disk */
#define QUORUM_MS	4000		/* less than the timeout of etcdctl's commands */
#define BLOB_SIZE	65536

struct snapshot_part {
	struct header *header;
	uint64_t remaining_bytes;
	struct bytes blob;
};

FIELDS(snapshot_part) = {
	HEADER(snapshot_part),
	{ FIELD(snapshot_part, 2, UINT, remaining_bytes) },
	{ FIELD(snapshot_part, 3, BYTES, blob) },
};

static TABLE(snapshot_part, snapshot_part);

/**
 * struct download - a backup on its way to a client
 * @finished: an eventfd that the thread signals
 * @stream: NULL if the client has left while the thread runs
 * @size: 0 until the file is complete
 */
struct download {
	struct event_source finished;
	struct stream *stream;
	pthread_t thread;
	struct backup_job job;
	int error;
	off_t size, sent;
};

static const char outdated[] =
	"this node is not up to date: use another, or raftctl backup --local";

static struct download *writing;	/* the download whose thread runs, or NULL */
static unsigned int downloads;

static void download_free(struct download *d)
{
	event_close(&d->finished);
	close(d->job.file);
	free(d);
	downloads--;
}

static void download_release(struct stream *s)
{
	struct download *d = s->state;

	d->stream = NULL;
	if (d != writing)
		download_free(d);
}

static void download_fail(struct stream *s, int code, const char *reason)
{
	struct failure f = { arena_print(&s->memory, "backup failed: %s", reason), code };

	warnx("%s", f.text);
	stream_end(s, &f);
}

static void *writer_run(void *download)
{
	struct download *d = download;

	d->error = module_backup(&d->job);
	eventfd_write(d->finished.fd, 1);
	return NULL;
}

static void writer_finished(struct event_source *finished, unsigned int events)
{
	struct download *d = writing;

	(void)events;
	pthread_join(d->thread, NULL);
	event_watch(finished, 0);
	writing = NULL;
	if (!d->stream) {
		download_free(d);
	} else if (d->error) {
		/* Avoid GRPC_UNAVAILABLE: etcd's client would retry without showing the error. */
		download_fail(d->stream, GRPC_FAILED_PRECONDITION,
			      d->error == -ETIMEDOUT ? outdated : d->job.why);
	} else {
		d->size = lseek(d->job.file, 0, SEEK_END);
		stream_wake(d->stream);
	}
}

static void writer_start(struct download *d)
{
	int error;

	d->finished.fd = eventfd(0, EFD_CLOEXEC);
	error = d->finished.fd < 0 ? errno : pthread_create(&d->thread, NULL, writer_run, d);
	if (error) {
		download_fail(d->stream, GRPC_RESOURCE_EXHAUSTED, strerror(error));
		return;
	}
	writing = d;
	event_watch(&d->finished, EPOLLIN);
}

static void part_send(struct stream *s, struct download *d)
{
	static char blob[BLOB_SIZE];
	ssize_t n = pread(d->job.file, blob, sizeof(blob), d->sent);
	struct header header = { .revision = NO_REVISION };
	struct snapshot_part part = { &header, d->size - d->sent - n, { blob, n } };

	if (n <= 0) {
		download_fail(s, GRPC_INTERNAL, strerror(n ? errno : EIO));
		return;
	}
	d->sent += n;
	stream_answer(s, &s->memory, &snapshot_part_message, &part);
	if (d->sent == d->size)
		stream_end(s, NULL);
}

static bool download_poll(struct stream *s)
{
	struct download *d = s->state;

	if (!s->ended && !d->size && !writing)
		writer_start(d);
	while (!s->ended && d->size && !stream_congested(s))
		part_send(s, d);
	return true;
}

void serve_snapshot(struct call *c)
{
	static const struct stream_ops ops = { download_poll, download_release };
	struct stream *s = c->stream;
	struct download *d;
	int file;

	call_free(c);
	if (s->state)
		return;
	if (serving_refusal(NEED_STORE)) {
		download_fail(s, GRPC_FAILED_PRECONDITION, outdated);
		return;
	}
	if (downloads == DOWNLOADS_MAX) {
		download_fail(s, GRPC_RESOURCE_EXHAUSTED, "four others are in progress");
		return;
	}
	file = spool_open();
	if (file < 0) {
		char *why = arena_print(&s->memory, "%s: %s", spool_dir(), strerror(-file));

		download_fail(s, GRPC_INTERNAL, why);
		return;
	}
	downloads++;
	d = memory_need(sizeof(*d));
	s->ops = &ops;
	s->state = d;
	*d = (struct download){
		.finished = { .fd = -1, .ready = writer_finished },
		.stream = s,
		.job = { .file = file, .timeout_ms = QUORUM_MS },
	};
}
