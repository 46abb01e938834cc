// SPDX-License-Identifier: GPL-2.0
/*
 * transport.c - kmod/transport as one translation unit.
 */
#include "transport/long_message.c"
#include "transport/reassembly.c"
#include "transport/short_message.c"
#include "transport/window.c"
