// SPDX-License-Identifier: GPL-2.0
/*
 * devices.c - a set of block devices.
 */
#include "node.h"

#include <stdlib.h>

bool lead_devices_have(const struct lead_devices *set, dev_t dev)
{
	for (size_t i = 0; i < set->n; i++)
		if (set->all[i] == dev)
			return true;
	return false;
}

void lead_devices_add(struct lead_devices *set, dev_t dev)
{
	dev_t *all;

	if (lead_devices_have(set, dev))
		return;
	all = reallocarray(set->all, set->n + 1, sizeof(*all));
	if (!all)
		return;
	set->all = all;
	set->all[set->n++] = dev;
}
