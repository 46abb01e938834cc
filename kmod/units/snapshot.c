// SPDX-License-Identifier: GPL-2.0
/*
 * snapshot.c - kmod/snapshot as one translation unit.
 */
#include "snapshot/open.c"
#include "snapshot/queue.c"
#include "snapshot/scrub.c"
#include "snapshot/slot_file.c"
#include "snapshot/slots.c"
#include "snapshot/verify.c"
#include "snapshot/worker.c"
