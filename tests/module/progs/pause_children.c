// SPDX-License-Identifier: GPL-2.0
/*
 * pause_children.c - for LD_PRELOAD: while the file $PAUSE_CHILDREN exists, each new child stops.
 *
 * If its data is limited meanwhile, the child then uses up the free memory that it has inherited.
 */
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

static void pause_child(void)
{
	static void *volatile taken;
	struct rlimit data;

	if (access(getenv("PAUSE_CHILDREN"), F_OK))
		return;
	raise(SIGSTOP);
	if (getrlimit(RLIMIT_DATA, &data) || data.rlim_cur == RLIM_INFINITY)
		return;
	/* The allocator keeps free chunks of each small size apart. */
	for (size_t size = 2048; size; size -= taken ? 0 : 8)
		taken = malloc(size);
}

static void __attribute__((constructor)) watch_forks(void)
{
	pthread_atfork(NULL, NULL, pause_child);
}
