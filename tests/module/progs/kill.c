// SPDX-License-Identifier: GPL-2.0
/*
 * kill.c - for LD_PRELOAD: kills the program just before fsync or ioctl call number $KILL_AT.
 */
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static void step(void)
{
	static int calls;

	if (++calls == atoi(getenv("KILL_AT")))
		raise(SIGKILL);
}

int fsync(int fd)
{
	step();
	return syscall(SYS_fsync, fd);
}

int ioctl(int fd, unsigned long request, ...)
{
	va_list ap;
	void *arg;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	step();
	return syscall(SYS_ioctl, fd, request, arg);
}
