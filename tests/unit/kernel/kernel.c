// SPDX-License-Identifier: GPL-2.0
/*
 * kernel.c - the mocks of kernel functions that are too long for kernel.h.
 */
#include <stdarg.h>
#include <stdio.h>

#include "kernel.h"
#include "lib/thread.h"

bool kernel_talks;
u32 kernel_page_size = 4096;
u64 kernel_ms, kernel_slept_us;

void kernel_bug(const char *what)
{
	printf("not ok - kernel: %s does not hold\n", what);
	exit(1);
}

/* No printf attribute: u64 is a long in user space, so %llu would cause warnings. */
void kernel_print(const char *fmt, ...)
{
	va_list args;

	if (!kernel_talks)
		return;
	printf("# ");
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
}

u64 get_random_u64(void)
{
	static u64 last;

	return ++last * 0x9e3779b97f4a7c15ULL;
}

/* --- memory ----------------------------------------------------------------- */

void *kernel_pages(size_t bytes)
{
	void *p = aligned_alloc(PAGE_SIZE, DIV_ROUND_UP(bytes, PAGE_SIZE) * PAGE_SIZE);

	if (p)
		memset(p, 0, bytes);
	return p;
}

mempool_t *mempool_create(int kept, void *(*alloc)(gfp_t gfp, void *data),
			  void (*free)(void *element, void *data), void *data)
{
	mempool_t *pool = malloc(sizeof(*pool));

	(void)kept;
	(void)data;
	*pool = (mempool_t) { .alloc = alloc, .free = free };
	return pool;
}

/* --- threads and time --------------------------------------------------------- */

void raft_thread_set_realtime(struct task_struct *task)
{
	(void)task;
}

int raft_thread_set_io_class(struct kthread_worker *worker)
{
	(void)worker;
	return 0;
}

struct kthread_worker *kthread_run_worker(unsigned int flags, const char *name, ...)
{
	(void)flags;
	(void)name;
	return calloc(1, sizeof(struct kthread_worker));
}

static struct kthread_work *works;

void kthread_queue_delayed_work(struct kthread_worker *worker,
				struct kthread_delayed_work *w, u64 delay)
{
	struct kthread_work **end = &works;

	(void)worker;
	if (w->work.queued)
		return;
	while (*end)
		end = &(*end)->next;
	*end = &w->work;
	w->work.queued = true;
	w->work.due = kernel_ms + delay;
	w->work.next = NULL;
}

static void work_take(struct kthread_work **at)
{
	(*at)->queued = false;
	*at = (*at)->next;
}

void kthread_cancel_delayed_work_sync(struct kthread_delayed_work *w)
{
	struct kthread_work **at = &works;

	while (*at && *at != &w->work)
		at = &(*at)->next;
	if (*at)
		work_take(at);
}

bool kernel_run(void)
{
	struct kthread_work **at = &works;
	struct kthread_work *work;

	while (*at && (*at)->due > kernel_ms)
		at = &(*at)->next;
	work = *at;
	if (!work)
		return false;
	work_take(at);
	work->fn(work);
	return true;
}

void kthread_destroy_worker(struct kthread_worker *worker)
{
	kernel_assert(!works);
	free(worker);
}

void msleep(unsigned int ms)
{
	kernel_ms += ms;
}

unsigned int msleep_interruptible(unsigned int ms)
{
	msleep(ms);
	return 0;
}

/* --- I/O iterators --------------------------------------------------------- */

void iov_iter_bvec(struct iov_iter *iter, unsigned int direction,
		   const struct bio_vec *bvec, unsigned long n, size_t count)
{
	size_t bytes = 0;

	(void)direction;
	*iter = (struct iov_iter) { .bvec = bvec, .count = count };
	while (n--)
		bytes += bvec++->bv_len;
	kernel_assert(bytes >= count);
}

void iov_iter_kvec(struct iov_iter *iter, unsigned int direction,
		   const struct kvec *kvec, unsigned long n, size_t count)
{
	(void)direction;
	kernel_assert(n == 1 && count <= kvec->iov_len);
	*iter = (struct iov_iter) { .buf = kvec->iov_base, .count = count };
}

void iov_iter_advance(struct iov_iter *iter, size_t bytes)
{
	kernel_assert(bytes <= iter->count);
	iter->count -= bytes;
	iter->at += bytes;
	while (iter->bvec && iter->count && iter->at >= iter->bvec->bv_len)
		iter->at -= iter->bvec++->bv_len;
}

/* Copies the next @len bytes from or to an iterator. */
void kernel_copy(struct iov_iter *iter, u8 *buf, size_t len, bool to_iter)
{
	size_t n;
	u8 *p;

	for (; len; len -= n, buf += n) {
		n = len;
		p = iter->buf + iter->at;
		if (iter->bvec) {
			n = min(n, iter->bvec->bv_len - iter->at);
			p = (u8 *)page_address(iter->bvec->bv_page) +
			    iter->bvec->bv_offset + iter->at;
		}
		if (to_iter)
			memcpy(p, buf, n);
		else
			memcpy(buf, p, n);
		iov_iter_advance(iter, n);
	}
}
