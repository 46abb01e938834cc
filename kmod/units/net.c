// SPDX-License-Identifier: GPL-2.0
/*
 * net.c - kmod/net as one translation unit.
 */
#include "net/clone.c"
#include "net/coalesce.c"
#include "net/diagnosis.c"
#include "net/encode.c"
#include "net/frag_pool.c"
#include "net/group_mismatch.c"
#include "net/gso.c"
#include "net/keys.c"
#include "net/link.c"
#include "net/moved.c"
#include "net/offload.c"
#include "net/override.c"
#include "net/paths.c"
#include "net/peer.c"
#include "net/receive.c"
#include "net/send.c"
#include "net/shared.c"
#include "net/socket.c"
#include "net/stray.c"
