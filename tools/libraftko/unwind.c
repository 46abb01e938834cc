// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * unwind.c - failing a replica whose callback does not return, as after a C++ exception.
 *
 * This file alone is compiled with -fexceptions.  Its references to the unwinder are weak, so the
 * library still needs only libc: a program that can throw brings the unwinder along.
 */
#include "internal.h"

asm(".weak _Unwind_Resume\n.weak __gcc_personality_v0");

static void unwound(struct raftko **running)
{
	struct raftko *r = *running;

	if (!r)
		return;
	if (r->reading.applying)
		rko_apply_undo(r);
	r->loading = NULL;
	rko_stream_close(&r->owner.input);
	rko_fail(r, -ENOTRECOVERABLE, "a callback has thrown an exception");
	r->in_iteration = false;
	rko_leave(r, 0, 0);
}

/* Call @work, which runs the program's callbacks.  If a callback throws, fail the replica. */
void rko_unwind_guard(struct raftko *r, void (*work)(struct raftko *r))
{
	struct raftko *running __attribute__((cleanup(unwound))) = r;

	work(running);
	running = NULL;
}
