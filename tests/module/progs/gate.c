// SPDX-License-Identifier: GPL-2.0
/*
 * gate.c - for LD_PRELOAD: delays an ioctl while the file $GATE is locked, so that a test can begin
 * a fault just before that call.  $GATE_AT names the call: "session" or "propose".
 */
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/raft.h>

int ioctl(int fd, unsigned long request, ...)
{
	unsigned long gated = strcmp(getenv("GATE_AT"), "session") ? RAFT_IOC_PROPOSE :
								     RAFT_IOC_SESSION;
	va_list ap;
	void *arg;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	if (request == gated) {
		int gate = open(getenv("GATE"), O_RDONLY);

		if (gate < 0 || flock(gate, LOCK_SH))
			abort();
		close(gate);
	}
	return syscall(SYS_ioctl, fd, request, arg);
}
