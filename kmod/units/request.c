// SPDX-License-Identifier: GPL-2.0
/*
 * request.c - kmod/request as one translation unit.
 */
#include "request/admin.c"
#include "request/async_write.c"
#include "request/backlog.c"
#include "request/batch.c"
#include "request/join.c"
#include "request/propose.c"
#include "request/quota.c"
#include "request/read_index.c"
#include "request/requests.c"
#include "request/result.c"
#include "request/share.c"
#include "request/submitter.c"
#include "request/ticket.c"
#include "request/waiter.c"
