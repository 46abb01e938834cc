// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * owner.c - which process and which thread may use a handle, and the lock file of a replica.
 *
 * A child shares the log's cursor and the event loop with its parent, but has none of the worker
 * threads.  A handler counts forks, so that a call needs no getpid() to notice one.
 *
 * A child also shares the offsets of the snapshot streams.  Its exit() would write its copy of one
 * buffer, and seek back over the other.  The streams cannot be closed in the child, because any
 * child may be the one that saves.  So a child begins with empty buffers.
 */
#include "internal.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio_ext.h>
#include <sys/file.h>
#include <sys/mman.h>

__thread struct rko_thread rko_self;
unsigned int rko_forks;

/*
 * Protects @handles and their snapshot stream pointers, and the takeover of a handle after fork().
 */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, raftko) handles;
static int atfork_error;

static void lock_owners(void)
{
	pthread_mutex_lock(&mutex);
}

static void unlock_owners(void)
{
	pthread_mutex_unlock(&mutex);
}

/* Set saving.file or owner.input under the mutex, because the fork handlers use both pointers. */
void rko_stream_set(FILE **stream, FILE *file)
{
	lock_owners();
	*stream = file;
	unlock_owners();
}

void rko_stream_close(FILE **stream)
{
	FILE *file = *stream;

	if (!file)
		return;
	rko_stream_set(stream, NULL);
	fclose(file);
}

/*
 * Fail if the program's @callback has closed the stream, whose descriptor was @fd.  Then also clear
 * *@stream, so that the library does not free the stream a second time.
 */
int rko_stream_check_open(struct raftko *r, FILE **stream, int fd, const char *callback)
{
	if (fcntl(fd, F_GETFD) >= 0)
		return 0;
	rko_stream_set(stream, NULL);
	return rko_fail(r, -EBADF, "%s has closed its stream: leave that to the library", callback);
}

/*
 * Flush a snapshot stream before fork(), because the child may go on using the stream.  Skip a
 * stream that another thread has locked.
 */
static void flush_if_idle(FILE *file)
{
	if (!file || ftrylockfile(file))
		return;
	fflush(file);
	funlockfile(file);
}

static void forking(void)
{
	struct raftko *r;

	lock_owners();
	LIST_FOREACH(r, &handles, owner.link) {
		flush_if_idle(r->saving.file);
		flush_if_idle(r->owner.input);
	}
}

/*
 * Runs in the child after fork().  Close the descriptors of running replicas, because the child may
 * outlive its parent.  An open lock file would keep the next replica from starting.  An open device
 * would preserve the parent's expired fitness report, and so keep the node unfit to lead.
 */
static void forked(void)
{
	struct raftko *r;

	rko_forks++;
	LIST_FOREACH(r, &handles, owner.link) {
		if (!r->owner.has_run || rko_is_client(r))
			continue;
		if (r->saving.file)
			__fpurge(r->saving.file);
		if (r->owner.input)
			__fpurge(r->owner.input);
		for (int i = 0; i < RKO_JOBS; i++)
			rko_job_forget(&r->jobs[i]);
		close(r->owner.lock);
		close(r->dev);
		r->owner.lock = -1;
		r->dev = -1;
	}
	unlock_owners();
}

static void watch_forks(void)
{
	atfork_error = pthread_atfork(forking, unlock_owners, forked);
}

int rko_owner_init(struct raftko *r)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, watch_forks);
	if (atfork_error)
		return -atfork_error;
	r->owner.forks = rko_forks;
	r->owner.lock = -1;
	r->owner.claim = mmap(NULL, sizeof(*r->owner.claim), PROT_READ | PROT_WRITE,
			      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (r->owner.claim == MAP_FAILED)
		return -ENOMEM;
	lock_owners();
	LIST_INSERT_HEAD(&handles, r, owner.link);
	unlock_owners();
	return 0;
}

int rko_owner_lock(struct raftko *r, const char *path)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOCTTY, 0600);

	if (fd < 0)
		return rko_fail(r, -errno, "cannot open the lock file %s: %m", path);
	if (flock(fd, LOCK_EX | LOCK_NB)) {
		if (errno == EWOULDBLOCK)
			rko_fail(r, -EBUSY,
				 "another replica holds %s: stop it first, or open a client", path);
		else
			rko_fail(r, -errno, "cannot lock %s: %m", path);
		close(fd);
		return r->error;
	}
	r->owner.lock = fd;
	return 0;
}

/* Store the error message in thread-local memory, because another thread may be using r->why. */
static int refuse(struct raftko *r, int error, const char *why)
{
	rko_self = (struct rko_thread){ r, why };
	return error;
}

int rko_owner_busy(struct raftko *r)
{
	return refuse(r, -EBUSY, "another thread is using this node: make one call at a time");
}

static int refuse_process(struct raftko *r)
{
	return refuse(r, -ECHILD,
		      "this node runs in another process since fork(): open a client in this one");
}

/*
 * Check that this process may use the handle.  rko_enter() calls this only after a fork(), or if
 * the handle's event loop has not run yet.
 */
int rko_owner_check(struct raftko *r)
{
	struct rko_owner *owner = &r->owner;
	bool is_ours = true;

	lock_owners();
	if (owner->forks == rko_forks) {
		is_ours = owner->has_run || !*owner->claim;
	} else if (rko_is_client(r) &&
		   (owner->has_run || *owner->claim || owner->thread || !r->pending_bytes)) {
		/*
		 * Turn the child's copy into an independent client.  This is not done for a client
		 * that has queued requests but has never run its loop, because those requests must
		 * be kept, and only one process may send them.
		 */
		rko_renew_client(r);
		owner->thread = NULL;
		owner->has_run = true;
	} else {
		is_ours = !*owner->claim && !owner->thread;
	}
	if (is_ours)
		owner->forks = rko_forks;
	unlock_owners();
	return is_ours ? 0 : refuse_process(r);
}

/*
 * Bind the handle to this process before the event loop first runs.  If fork() has copied the
 * handle, only the first process to get here succeeds.
 */
int rko_owner_claim(struct raftko *r)
{
	lock_owners();
	r->owner.has_run = !atomic_exchange(r->owner.claim, true);
	unlock_owners();
	return r->owner.has_run ? 0 : refuse_process(r);
}

void rko_owner_free(struct raftko *r, bool inherited)
{
	lock_owners();
	LIST_REMOVE(r, owner.link);
	/*
	 * Unlock explicitly.  close() would not release the lock if a child still has the file
	 * open, as one does that was forked before the event loop first ran.
	 */
	if (r->owner.has_run && !inherited)
		flock(r->owner.lock, LOCK_UN);
	close(r->owner.lock);
	unlock_owners();
	munmap(r->owner.claim, sizeof(*r->owner.claim));
	rko_self.refused = NULL;
}
