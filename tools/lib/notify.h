/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * notify.h - reports a daemon's state to the service manager, if it has one.
 */
#ifndef _RAFT_NOTIFY_H
#define _RAFT_NOTIFY_H

/* Read NOTIFY_SOCKET and unset it, so that child programs cannot notify the service manager. */
void notify_open(void);
/* Report that the start has succeeded, with a line for "systemctl status". */
__attribute__((format(printf, 1, 2))) void notify_ready(const char *fmt, ...);

#endif /* _RAFT_NOTIFY_H */
