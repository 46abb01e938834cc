// SPDX-License-Identifier: GPL-2.0
/*
 * dev.c - kmod/dev as one translation unit.
 */
#include "dev/args.c"
#include "dev/chardev.c"
#include "dev/debugfs.c"
#include "dev/file.c"
#include "dev/ioctl.c"
#include "dev/ioctl_admin.c"
#include "dev/ioctl_fence.c"
#include "dev/ioctl_fit.c"
#include "dev/ioctl_gate.c"
#include "dev/ioctl_join.c"
#include "dev/ioctl_override.c"
#include "dev/ioctl_progress.c"
#include "dev/ioctl_propose.c"
#include "dev/ioctl_snapshot.c"
#include "dev/ioctl_start.c"
#include "dev/ioctl_status.c"
#include "dev/netns.c"
#include "dev/snapshot_open.c"
#include "dev/sysfs.c"
#include "dev/sysfs_peer.c"
