// SPDX-License-Identifier: GPL-2.0
/*
 * warn.c - prints raftctl's messages on stderr.
 */
#include "common.h"

#include <stdarg.h>

static void warn_va(const char *fmt, va_list ap)
{
	progress_finish();
	fflush(stdout);
	fputs("raftctl: ", stderr);
	vfprintf(stderr, fmt, ap);
	putc('\n', stderr);
}

/**
 * ctl_warn() - print a message on stderr
 * @fmt: as printf, without a newline
 */
void ctl_warn(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	warn_va(fmt, ap);
	va_end(ap);
}

/**
 * ctl_usage() - report a usage error
 * @fmt: as printf, without a newline
 *
 * Return: CTL_USAGE.
 */
int ctl_usage(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	warn_va(fmt, ap);
	va_end(ap);
	return CTL_USAGE;
}
