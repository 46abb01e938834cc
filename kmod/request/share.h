/* SPDX-License-Identifier: GPL-2.0 */
/*
 * share.h - how the writers of a node share the room for pending proposals.
 */
#ifndef _RAFT_SHARE_H
#define _RAFT_SHARE_H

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

/* An amount of room for pending proposals: a number of commands and their total size. */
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
 * @state: unused, waiting or granted; also read without the lock
 * @room: the room that the refused call needed; zero if the file was only polled
 * @expires: when a granted ticket's reservation expires, ktime ns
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
 * @waiting: tickets that wait for room, oldest first
 * @granted: tickets with reserved room, sorted by expiry time
 * @n_waiting: length of @waiting; also read without the lock
 * @active: the owner thread must call raft_tickets_serve(); also read without the lock
 * @released: a granted ticket has released its room, and raft_propose_room() must still be called
 * @kept: total room reserved for the tickets in @granted
 * @kept_seen: the owner thread's private copy of @kept
 * @retry_room_seq: no grant until raft_requests.room_seq reaches this value; owner thread only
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
	u64 retry_room_seq;
};

/* For processes. */
bool raft_ticket_poll(struct raft_requests *rq, struct raft_ticket *t);
void raft_ticket_return(struct raft_requests *rq, struct raft_ticket *t);

#endif /* _RAFT_SHARE_H */
