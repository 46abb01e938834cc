/* SPDX-License-Identifier: GPL-2.0 */
/*
 * lead.h - shared by the files of "raftctl lead".
 *
 * Two processes watch over a service: the keeper, lead.c, which starts and stops it, and its
 * guard, lead_right.c, which kills it when the keeper does not stop it in time.  Each asks the
 * kernel by itself.  They share only struct lead_right.
 *
 * Times in ns are of CLOCK_BOOTTIME, unless a comment says otherwise: a machine that slept has
 * lost its right.
 */
#ifndef _RAFT_LEAD_H
#define _RAFT_LEAD_H

#include <limits.h>
#include <net/if.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "ctl.h"

#define LEAD_ADDRESSES_MAX	8

/**
 * struct lead_right - the right of this node to run the service, in shared memory
 * @term: the service may run while this node leads in this term; 0: nothing runs
 * @until: no other node leads before then, as far as is known
 * @line: index of the last line of this node in the log that is to be released once nothing
 *	runs here, 0 if there is none
 * @lease_ms: the longest lease that counts: others wait as if each were so long
 * @lost: the right ended before the command, which was killed or not even started
 * @adding: the keeper adds the addresses.  It sets this before it reads @lost, and the guard sets
 *	@lost before it reads this.  So no address comes after the guard has disarmed the fence
 * @fence: token with which the fence was armed last, 0 without --fence
 */
struct lead_right {
	uint64_t term;
	uint64_t until;
	uint64_t line;
	uint32_t lease_ms;
	atomic_bool lost;
	atomic_bool adding;
	atomic_ullong fence;
};

/**
 * struct lead_address - an address that moves along
 * @family: AF_INET or AF_INET6
 * @addr: in network byte order
 * @prefix: bits of its network
 * @interface: where it is added
 */
struct lead_address {
	int family;
	uint8_t addr[16];
	uint8_t prefix;
	char interface[IF_NAMESIZE];
};

/**
 * struct lead_log - the sum of the lines of all nodes, see lead_log.c
 * @fd: the device, for reading; does not wait
 * @buf: room for the longest record
 * @claim: index of the last claim that counts, 0 if none is known
 * @node: the node that made it
 * @boot: the boot of its machine
 * @wait_ms: how long another node must wait after it
 * @released: the service has stopped since
 * @present: index of the last line of a leader that says that a keeper runs there, 0 if none
 * @present_term: its term
 */
struct lead_log {
	int fd;
	void *buf;
	uint64_t claim;
	uint32_t node;
	char boot[40];
	uint32_t wait_ms;
	bool released;
	uint64_t present;
	uint64_t present_term;
};

/**
 * struct lead - a service and its group
 * @name: of the group
 * @fd: the device, attached
 * @snap: the group when it was last looked at
 * @stop_ms: within so long after the end of the right the service is gone
 * @end_signal: the signal that asks the command to end
 * @fence: the kernel restarts the machine if the service does not stop in time
 * @boot: this boot of the machine
 * @lock: file that only one keeper of this node has locked
 * @cgroup: folder of the control group in which the service runs
 * @right: shared with the guard
 * @log: the lines
 * @addresses: that the service has
 * @n_addresses: how many
 * @renew_at: when they are to be renewed, ns of CLOCK_MONOTONIC
 * @renew_pause_ms: the pause before that
 * @told: the last message
 */
struct lead {
	char name[RAFT_NAME_LEN];
	int fd;
	struct ctl_snapshot snap;
	uint32_t stop_ms;
	int end_signal;
	bool fence;
	char boot[40];
	int lock;
	char cgroup[PATH_MAX];
	struct lead_right *right;
	struct lead_log log;
	struct lead_address addresses[LEAD_ADDRESSES_MAX];
	unsigned int n_addresses;
	uint64_t renew_at;
	uint32_t renew_pause_ms;
	char told[256];
};

/* lead.c */
__attribute__((format(printf, 2, 3))) void lead_tell(struct lead *l, const char *fmt, ...);
void lead_explain(struct lead *l, enum raft_ioc_op op, int error);

/* lead_right.c */
uint64_t lead_clock(void);
int lead_tick(const struct lead *l);
bool lead_look(struct lead *l);
void lead_enforce(struct lead *l);
void lead_end(struct lead *l);
int lead_guard(struct lead *l);
void lead_unguard(void);

/* lead_cgroup.c */
int lead_cgroup_open(struct lead *l);
int lead_cgroup_join(const struct lead *l);
void lead_cgroup_kill(const struct lead *l);
bool lead_cgroup_empty(const struct lead *l);
void lead_cgroup_end(struct lead *l);

/* lead_address.c */
int lead_address_parse(struct lead *l, const char *text);
int lead_address_check(const struct lead *l);
int lead_address_add(struct lead *l);
void lead_address_renew(struct lead *l);
bool lead_address_remove(struct lead *l);

/* lead_fence.c */
int lead_fence_open(struct lead *l);
int lead_fence_arm(struct lead *l, uint64_t token);
void lead_fence_disarm(struct lead *l, uint64_t token);

/* lead_log.c */
int lead_log_open(struct lead *l, const char *group);
int lead_log_read(struct lead *l);
uint64_t lead_log_here(struct lead *l);
uint64_t lead_log_claim(struct lead *l);
void lead_log_release(struct lead *l);
uint32_t lead_log_wait(const struct lead *l);

#endif /* _RAFT_LEAD_H */
