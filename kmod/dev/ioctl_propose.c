// SPDX-License-Identifier: GPL-2.0
/*
 * ioctl_propose.c - the ioctls PROPOSE, PROPOSE_BATCH, CANCEL, SESSION and APPLIED.
 *
 * This file copies the arguments in and the outcomes out.  request/propose.c handles the proposals,
 * and request/result.c the results.  The code runs in process context and waits killably.  Several
 * threads may use one file concurrently.
 *
 * -EFAULT guarantees that a command is never applied, so it must not be returned once the command
 * has been proposed.  The output fields are therefore written once before proposing, to detect a
 * bad address.  If the caller unmaps its memory after that, the failure of the final copy is
 * ignored.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/printk.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/stddef.h>
#include <linux/uaccess.h>

#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"

static_assert(RAFT_SESSIONS_MAX == RAFT_MAX_CLIENTS);

/* Minimum valid sizes.  Each is the structure's size in the API version that its name ends with. */
#define RAFT_PROPOSE_V2		offsetofend(struct raft_ioc_propose, result_state)
#define RAFT_COMMAND_V4		offsetofend(struct raft_ioc_command, reserved2)

static bool session_valid(u64 client, u64 client_serial)
{
	return !client == !client_serial && client <= RAFT_MAX_INDEX;
}

static bool propose_valid(const struct raft_ioc_propose *p)
{
	bool result = p->flags & RAFT_PROPOSE_RESULT;

	if (p->flags & ~(RAFT_PROPOSE_NONBLOCK | RAFT_PROPOSE_NOWAIT |
			 RAFT_PROPOSE_RESULT))
		return false;
	/* A result needs the result_state field of version 2, and a caller that waits. */
	if (result && (p->size < RAFT_PROPOSE_V2 ||
		       p->flags & RAFT_PROPOSE_NOWAIT))
		return false;
	if (!result && (p->result || p->result_len))
		return false;
	return session_valid(p->client, p->client_serial) && p->len;
}

int raft_ioctl_propose_check(const void *ioc)
{
	const struct raft_ioc_propose *p = ioc;

	if (!propose_valid(p))
		return -EINVAL;
	return p->len > RAFT_COMMAND_MAX ? -EMSGSIZE : 0;
}

/* Fill a new payload from user space.  Returns 0, -ENOMEM if @payload is NULL, or -EFAULT. */
static int payload_fill(struct raft_payload *payload, u64 from)
{
	if (!payload)
		return -ENOMEM;
	return copy_from_user(payload->data, u64_to_user_ptr(from), payload->len) ? -EFAULT : 0;
}

static u32 result_room(const struct raft_ioc_propose *p)
{
	return min_t(u32, p->result_len, RAFT_RESULT_MAX);
}

/*
 * Check that the result buffer is writable, without changing it: it may also hold the command,
 * which the caller proposes again after an error.  The buffer spans at most two pages.
 */
static bool result_is_writable(const struct raft_ioc_propose *p)
{
	u8 __user *first = u64_to_user_ptr(p->result), *last = first + result_room(p) - 1;
	u8 byte;

	static_assert(RAFT_RESULT_MAX <= PAGE_SIZE);
	return !result_room(p) || !(get_user(byte, first) || put_user(byte, first) ||
				    get_user(byte, last) || put_user(byte, last));
}

/* Clear the output fields in user space before proposing, in case the final copy fails. */
static int propose_before(struct raft_ioc_propose *p, void __user *arg)
{
	p->index = 0;
	p->term = 0;
	p->serial = 0;
	p->result_state = RAFT_RESULT_NOT_ASKED;
	if (!result_is_writable(p))
		return -EFAULT;
	return raft_args_out(arg, p, sizeof(*p));
}

static void propose_after(struct raft_ioc_propose *p, void __user *arg,
			  const struct raft_proposing *in)
{
	const struct raft_command *c = in->commands;
	struct raft_payload *result = in->result;
	u32 len;

	p->index = c->index;
	p->term = c->term;
	p->serial = c->serial;
	p->result_state = in->result_state;
	if (!c->error && clear_user(u64_to_user_ptr(p->result), result_room(p)))
		pr_debug("propose: no room for the result any more\n");
	if (result) {
		len = min(result->len, result_room(p));
		p->result_len = result->len;
		if (copy_to_user(u64_to_user_ptr(p->result), result->data, len))
			pr_debug("propose: nowhere to put the result\n");
	}
	raft_args_tell(arg, p, sizeof(*p));
}

/* This check is racy: the node may become or stop being a witness at any time. */
static bool is_witness(const struct raft_group *g)
{
	return READ_ONCE(g->pub.st.flags) & RAFT_MEMBER_WITNESS;
}

long raft_ioctl_propose(const struct raft_call *call)
{
	struct raft_command c = {};
	struct raft_proposing in = raft_file_proposing(call->file, &c, 1);
	struct raft_group *g = raft_file_group(call->file);
	struct raft_ioc_propose *p = call->ioc;
	int err;

	in.flags |= p->flags;
	err = PTR_ERR_OR_ZERO(g) ?:
	      raft_propose_begin(g->requests, &in, raft_payload_footprint(p->len), p->timeout_ms);
	if (err)
		return propose_before(p, call->arg) ?: err;
	c.payload = raft_payload_alloc(p->len, GFP_KERNEL);
	err = payload_fill(c.payload, p->data) ?: propose_before(p, call->arg);
	if (err)
		goto end;
	/* A witness has no state machine that could give a result. */
	if (p->flags & RAFT_PROPOSE_RESULT && is_witness(g)) {
		err = -EOPNOTSUPP;
		goto end;
	}
	c.client = p->client;
	c.client_serial = p->client_serial;
	err = raft_propose_wait(g->requests, &in);
	raft_file_note_boot(call->file, in.boot);
	propose_after(p, call->arg, &in);
	raft_payload_put(in.result);
end:
	raft_propose_end(g->requests, &in);
	return err;
}

int raft_ioctl_batch_check(const void *ioc)
{
	const struct raft_ioc_propose_batch *b = ioc;

	if (b->flags & ~(RAFT_PROPOSE_NONBLOCK | RAFT_PROPOSE_NOWAIT) ||
	    b->reserved || !b->n_commands || b->n_commands > RAFT_BATCH_MAX ||
	    b->command_size < RAFT_COMMAND_V4)
		return -EINVAL;
	return b->command_size > PAGE_SIZE ? -E2BIG : 0;
}

static void __user *batch_at(const struct raft_ioc_propose_batch *b, u32 i)
{
	return u64_to_user_ptr(b->commands + (u64)i * b->command_size);
}

/* Location of a command's data in user space. */
struct command_source {
	u64 data;
	u32 len;
};

/*
 * Copy in and validate the command descriptors, but not the data.  Returns the memory that the
 * payloads will need, or a negative errno.
 */
static int batch_describe(const struct raft_ioc_propose_batch *b, struct raft_command *c,
			  struct command_source *from)
{
	/* Count one extra block: small commands share blocks, and the last may be nearly empty. */
	u32 room = RAFT_BATCH_BYTES, footprint = SZ_4K, i;
	struct raft_ioc_command ioc;
	int err;

	for (i = 0; i < b->n_commands; i++) {
		/*
		 * Fast path: with a constant size, the copy's bounds check is done at compile time.
		 */
		if (b->command_size == sizeof(ioc))
			err = copy_from_user(&ioc, batch_at(b, i), sizeof(ioc)) ? -EFAULT : 0;
		else
			err = copy_struct_from_user(&ioc, sizeof(ioc), batch_at(b, i),
						    b->command_size);
		if (err)
			return err;
		if (!ioc.len || ioc.reserved || ioc.reserved2 ||
		    !session_valid(ioc.client, ioc.client_serial))
			return -EINVAL;
		if (ioc.len > RAFT_COMMAND_MAX || ioc.len > room)
			return -EMSGSIZE;
		room -= ioc.len;
		footprint += raft_payload_footprint(ioc.len);
		from[i] = (struct command_source) { ioc.data, ioc.len };
		c[i].client = ioc.client;
		c[i].client_serial = ioc.client_serial;
	}
	return footprint;
}

static int batch_copy(struct raft_command *c, const struct command_source *from, u32 n)
{
	struct raft_payload *block = NULL;
	int err = 0;
	u32 i, rest = 0;

	for (i = 0; i < n; i++)
		rest += raft_payload_carved(from[i].len);
	for (i = 0; i < n && !err; i++) {
		c[i].payload = raft_payload_carve(&block, from[i].len, rest, GFP_KERNEL);
		rest -= raft_payload_carved(from[i].len);
		err = payload_fill(c[i].payload, from[i].data);
	}
	raft_payload_put(block);
	return err;
}

/* Copy each command's outcome to user space.  If @error is set, report it for all. */
static int batch_tell(const struct raft_ioc_propose_batch *b,
		      const struct raft_command *c, int error)
{
	struct raft_ioc_command ioc = { .error = -error };
	size_t at = offsetof(struct raft_ioc_command, index);
	size_t len = offsetofend(struct raft_ioc_command, error) - at;
	u32 i;

	for (i = 0; i < b->n_commands; i++) {
		if (!error) {
			ioc.index = c[i].index;
			ioc.term = c[i].term;
			ioc.serial = c[i].serial;
			ioc.error = -c[i].error;
		}
		if (copy_to_user(batch_at(b, i) + at, &ioc.index, len))
			return -EFAULT;
	}
	return 0;
}

static int batch_refuse(const struct raft_ioc_propose_batch *b, int error)
{
	batch_tell(b, NULL, error);
	return error;
}

static int batch_propose(struct file *file, const struct raft_ioc_propose_batch *b,
			 struct raft_command *c, struct command_source *from)
{
	struct raft_proposing in = raft_file_proposing(file, c, b->n_commands);
	int err, footprint = batch_describe(b, c, from);
	struct raft_group *g;

	in.flags |= b->flags;
	if (footprint < 0)
		return batch_refuse(b, footprint);
	g = raft_file_group(file);
	err = PTR_ERR_OR_ZERO(g) ?: raft_propose_begin(g->requests, &in, footprint, b->timeout_ms);
	if (err)
		return batch_refuse(b, err);
	/* Write "outcome unknown" first, in case the final copy to user space fails. */
	err = batch_copy(c, from, in.n) ?: batch_tell(b, NULL, -ETIMEDOUT);
	if (err) {
		batch_refuse(b, err);
		goto end;
	}
	err = raft_propose_wait(g->requests, &in);
	raft_file_note_boot(file, in.boot);
	if (batch_tell(b, c, 0))
		pr_debug("propose: nowhere to put the outcomes\n");
end:
	raft_propose_end(g->requests, &in);
	return err;
}

long raft_ioctl_batch(const struct raft_call *call)
{
	const struct raft_ioc_propose_batch *b = call->ioc;
	struct raft_command *c;
	int err;

	/* One allocation holds the commands, followed by an array of struct command_source. */
	c = kcalloc(b->n_commands, sizeof(*c) + sizeof(struct command_source), GFP_KERNEL_ACCOUNT);
	if (!c)
		return batch_refuse(b, -ENOMEM);
	err = batch_propose(call->file, b, c, (struct command_source *)(c + b->n_commands));
	kfree(c);
	return err;
}

int raft_ioctl_cancel_check(const void *ioc)
{
	const struct raft_ioc_cancel *c = ioc;

	return c->flags || c->reserved ? -EINVAL : 0;
}

long raft_ioctl_cancel(const struct raft_call *call)
{
	struct raft_ioc_cancel *c = call->ioc;

	c->count = raft_async_write_cancel(call->g->requests, call->file, NULL);
	return raft_args_out(call->arg, c, sizeof(*c));
}

int raft_ioctl_session_check(const void *ioc)
{
	const struct raft_ioc_session *s = ioc;

	return s->flags || s->reserved ? -EINVAL : 0;
}

long raft_ioctl_session(const struct raft_call *call)
{
	struct raft_command c = {};
	struct raft_proposing in = raft_file_proposing(call->file, &c, 1);
	struct raft_ioc_session *s = call->ioc;
	int err;

	s->client = 0;
	err = raft_args_out(call->arg, s, sizeof(*s));
	if (err)
		return err;
	/* Opening a session needs no payload, and so no reservation. */
	in.left = raft_waiter_time(call->g->requests, s->timeout_ms);
	err = raft_propose_wait(call->g->requests, &in);
	s->client = c.index;
	raft_args_tell(call->arg, s, sizeof(*s));
	return err;
}

int raft_ioctl_applied_check(const void *ioc)
{
	const struct raft_ioc_applied *a = ioc;

	if (a->flags & ~RAFT_APPLIED_RESULT || a->reserved || !a->index)
		return -EINVAL;
	if (!(a->flags & RAFT_APPLIED_RESULT))
		return a->result || a->result_len || a->client ? -EINVAL : 0;
	/* A session's id is the index of the entry that opened it. */
	if (a->client >= a->index)
		return -EINVAL;
	return a->result_len > RAFT_RESULT_MAX ? -EMSGSIZE : 0;
}

/*
 * Handle a report for a compacted @index, as from a state machine that has loaded a snapshot.  The
 * entry's session is no longer known, so @result goes only to current waiters and is not cached.
 */
static int applied_snapshot(struct raft_group *g, u64 index,
			    struct raft_payload *result)
{
	if (index >= READ_ONCE(g->floor) || index > raft_group_applied(g))
		return -EINVAL;
	return is_witness(g) ? -EOPNOTSUPP :
	       raft_result_give(&g->requests->results, index, 0, result);
}

/* Record that the state machine has applied @index.  @result may be NULL. */
static int applied_give(struct file *file, struct raft_group *g, u64 index, u64 client,
			struct raft_payload *result)
{
	struct raft_entry e;
	bool command;
	int err;

	err = raft_group_ended(g);
	if (err)
		return err;
	if (client && index <= raft_group_applied(g) && !is_witness(g))
		return raft_result_give(&g->requests->results, index, client, result);
	err = raft_file_entry(file, index, &e);
	if (err == -ENOENT)
		return applied_snapshot(g, index, result);
	if (err)
		return err;
	raft_payload_put(e.payload);
	/* The entry is stored without its command, so no local program can have applied it. */
	if (raft_entry_is_bare(&e))
		return -EOPNOTSUPP;
	command = e.type == RAFT_ENTRY_COMMAND && e.flags & RAFT_ENTRY_APPLIED;
	if (result && !command)
		return -EINVAL;
	return raft_result_give(&g->requests->results, index, command ? e.client : 0,
				result);
}

long raft_ioctl_applied(const struct raft_call *call)
{
	const struct raft_ioc_applied *a = call->ioc;
	struct raft_payload *result = NULL;
	struct raft_group *g;
	int err = 0;

	if (a->flags & RAFT_APPLIED_RESULT) {
		result = raft_payload_alloc(a->result_len, GFP_KERNEL);
		err = payload_fill(result, a->result);
	}
	g = err ? ERR_PTR(err) : raft_file_group(call->file);
	err = PTR_ERR_OR_ZERO(g) ?: raft_may_apply(g) ?:
	      applied_give(call->file, g, a->index, a->client, result);
	if (!err)
		raft_file_note_applied(call->file, a->index);
	raft_payload_put(result);
	return err;
}
