// SPDX-License-Identifier: GPL-2.0
/*
 * interrupt.c - a preloaded library that interrupts a program between two system calls.
 *
 * INTERRUPT=SIGNAL:N sends the signal before the Nth call of the functions below.  A timer cannot
 * do that, because computation takes no simulated time.
 */
#include <dlfcn.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define COUNTED(function) ((typeof(function) *)counted(#function))

static void *counted(const char *function)
{
	static _Atomic int calls;
	int number, when;

	if (sscanf(getenv("INTERRUPT") ?: "", "%d:%d", &number, &when) == 2 && ++calls == when)
		kill(getpid(), number);
	return dlsym(RTLD_NEXT, function);
}

int fsync(int fd)
{
	return COUNTED(fsync)(fd);
}

int fdatasync(int fd)
{
	return COUNTED(fdatasync)(fd);
}

int rename(const char *from, const char *to)
{
	return COUNTED(rename)(from, to);
}

int unlink(const char *path)
{
	return COUNTED(unlink)(path);
}

int ioctl(int fd, unsigned long request, ...)
{
	va_list ap;
	void *arg;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	return COUNTED(ioctl)(fd, request, arg);
}
