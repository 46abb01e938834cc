// SPDX-License-Identifier: GPL-2.0
/*
 * alloc.c - memory for the simulator itself.
 */
#include <stdlib.h>

#include "state.h"

/**
 * sim_alloc() - allocate zeroed memory, or end the program
 * @size: bytes
 *
 * Return: the memory.
 */
void *sim_alloc(size_t size)
{
	void *p = calloc(1, size);

	if (!p) {
		fprintf(stderr, "out of memory\n");
		exit(2);
	}
	return p;
}

/**
 * sim_grow() - realloc(), or end the program
 * @p: old memory or NULL
 * @size: bytes
 *
 * Return: the memory.
 */
void *sim_grow(void *p, size_t size)
{
	p = realloc(p, size);
	if (!p) {
		fprintf(stderr, "out of memory\n");
		exit(2);
	}
	return p;
}
