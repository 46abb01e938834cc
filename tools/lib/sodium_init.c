// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * sodium_init.c - initializes libsodium before main(), as the library requires before any use.
 *
 * build.mk adds this file to every program that links libsodium.
 */
#include <err.h>
#include <sodium.h>

static __attribute__((constructor)) void libsodium_start(void)
{
	if (sodium_init() < 0)
		errx(1, "libsodium cannot start");
}
