// SPDX-License-Identifier: GPL-2.0
/*
 * format.c - kmod/format as one translation unit.
 */
#include "format/disk.c"
#include "format/disk_boot.c"
#include "format/disk_recover.c"
#include "format/disk_walk.c"
#include "format/frag.c"
#include "format/key.c"
#include "format/members.c"
#include "format/msg_type.c"
#include "format/replay_window.c"
#include "format/seal.c"
#include "format/snapshot_head.c"
#include "format/wire.c"
