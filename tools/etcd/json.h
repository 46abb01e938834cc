/* SPDX-License-Identifier: GPL-2.0 */
#include "memory.h"

struct bytes json_take_value(struct bytes *text);
