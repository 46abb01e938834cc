/* SPDX-License-Identifier: GPL-2.0 */
/*
 * turn.h - how the writers of a node share the room for pending proposals.
 */
#ifndef _RAFT_TURN_H
#define _RAFT_TURN_H

#include <linux/list.h>
#include <linux/types.h>

struct raft_requests;

/* The queues that wait for room. */
enum raft_queue {
	RAFT_QUEUE_BACKLOG,	/* blocking calls */
	RAFT_QUEUE_ASYNC,	/* writes from io_uring */
	RAFT_QUEUE_TICKETS,	/* files whose calls must not block */
	RAFT_QUEUES
};

/* An amount of room: a number of commands, and their bytes. */
struct raft_room {
	u32 n;
	u64 bytes;
};

enum raft_ticket_state {
	RAFT_TICKET_UNUSED,
	RAFT_TICKET_WAITING,
	RAFT_TICKET_GRANTED,
};

/**
 * struct raft_ticket - the place of an open file in the queue for room: ticket.c
 * @node: in raft_tickets.waiting or .granted, unless unused
 * @state: also read without the lock
 * @room: for the call that was refused; none if the file was only polled
 * @expires: when a granted ticket loses its room, ktime ns
 *
 * raft_backlog.lock protects all fields.  A zeroed ticket is unused.
 */
struct raft_ticket {
	struct list_head node;
	enum raft_ticket_state state;
	struct raft_room room;
	u64 expires;
};

/**
 * struct raft_tickets - the tickets of a group
 * @waiting: oldest first
 * @granted: by the time of their expiry
 * @n_waiting: length of @waiting; also read without the lock
 * @active: the owner thread has tickets to look after; also read without the lock
 * @released: a granted ticket has ended, and its room is not announced yet
 * @kept: the room of all tickets in @granted
 * @kept_seen: owner thread: its copy of @kept
 * @retry_room: owner thread: no ticket is granted before raft_requests.room reaches this value
 *
 * raft_backlog.lock protects the fields that do not belong to the owner thread.
 */
struct raft_tickets {
	struct list_head waiting;
	struct list_head granted;
	u32 n_waiting;
	bool active;
	bool released;
	struct raft_room kept;
	struct raft_room kept_seen;
	u64 retry_room;
};

/* For processes. */
bool raft_ticket_poll(struct raft_requests *rq, struct raft_ticket *t);
void raft_ticket_return(struct raft_requests *rq, struct raft_ticket *t);

#endif /* _RAFT_TURN_H */
