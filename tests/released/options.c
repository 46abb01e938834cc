// SPDX-License-Identifier: GPL-2.0
/*
 * options.c - with this in LD_PRELOAD, a program prints its long options and exits.
 */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

int getopt_long(int argc, char *const *argv, const char *letters, const struct option *o, int *at)
{
	for (; o->name; o++)
		printf("option %s %d/%d\n", o->name, o->val, o->has_arg);
	exit(0);
}
