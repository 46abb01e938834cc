/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * retry.h - repeat a system call that a signal interrupted.  musl has no TEMP_FAILURE_RETRY().
 */
#ifndef _RAFT_RETRY_H
#define _RAFT_RETRY_H

#include <errno.h>

#define RETRY_EINTR(call) ({				\
	long _ret;					\
							\
	while ((_ret = (call)) < 0 && errno == EINTR)	\
		;					\
	_ret;						\
})

#endif /* _RAFT_RETRY_H */
