/* SPDX-License-Identifier: GPL-2.0 */
/*
 * state.h - the data of a simulation, which world/ changes and check/ reads, and its trace.
 */
#ifndef _SIM_STATE_H
#define _SIM_STATE_H

#include <stdarg.h>
#include <stdio.h>

#include "core/raft_core.h"
#include "raft_env.h"
#include "../scenario/scenario.h"

#define SIM_MAX_ID		SCN_MAX_IDS
#define SIM_DELAY		100000ULL	/* ns, message and disk write */
#define SIM_EPOCH		1000000000ULL	/* ns, where time begins */
#define SIM_WALL_CLOCK		1000000000000000000ULL	/* ns since 1970 at that time */
#define SIM_YEAR		31557600000000000ULL	/* ns */
#define SIM_SOCKET_BUFFER	256		/* messages that wait while paused */
#define SIM_LAST_EVENTS		40		/* kept for a failure report */
#define SIM_TABLE		1024		/* extents of log memory */
#define SIM_SETTLE_MAX		5000000ULL	/* events of one settle */
#define SIM_MILLION		1000000U
#define SIM_HEADER_BYTES	66		/* of each packet on a line */
#define SIM_FAILURE_BYTES	512

/*
 * The checker gets const pointers to the world.  check/ is compiled with OBSERVED as const, so that
 * the nodes, cores, disks and requests behind those pointers are read-only, too.
 */
#ifndef OBSERVED
#define OBSERVED
#endif

/* machine.c: the objects; from SIM_CAS on registers where cas is used, too. */
#define SIM_LIST		0
#define SIM_REGISTER		1
#define SIM_CAS			2

/* What a state machine is to do. */
struct sim_command {
	u8 kind;		/* enum lin_kind, 0: nothing */
	u64 object;
	u64 value;
	u64 expect;
};

/* An object after a command.  No padding: the id of a snapshot is made of these bytes. */
struct sim_version {
	u64 index;		/* of the command */
	u64 object;
	u64 value;		/* of a register; what was appended to the list */
	u64 count;		/* list: elements */
	u64 hash;		/* list: lin_list_hash() of them */
	u64 done;		/* cas: what it expected was there */
};

/* Ascending by index. */
struct sim_machine {
	struct sim_version *v;
	u32 n;
	u32 cap;
};

/* payload.c: what the handles of the core point to. */
struct sim_payload {
	u32 refs;
	u32 len;		/* bytes as the core counts them */
	u64 id;			/* equal contents, equal ids; 0: not known yet */
	bool refused;		/* must never be applied */
	struct sim_command command;
	char text[];		/* what scenarios see applied */
};

/* A message on its way; immutable, shared by its copies. */
struct sim_msg {
	struct raft_msg m;
	u32 refs;
	u32 class;		/* of the allocator */
	struct sim_msg *next;	/* in a hold or on a free list */
	struct raft_entry e[];
};

enum sim_write_kind {
	SIM_BATCH,
	SIM_PART,		/* of a snapshot: of, offset, part */
	SIM_INSTALL,		/* of */
};

/* One batch of the core, or a part of a snapshot, on its way to the disk. */
struct sim_write {
	struct sim_write *next;
	enum sim_write_kind kind;
	struct raft_snapshot of;
	u64 offset;
	struct sim_payload *part;
	struct raft_persist p;
	u32 n;
	struct raft_entry *e;
	u64 *chain;
};

/* snapshot.c: one on disk, or the part of it that is there. */
struct sim_snapshot {
	struct raft_snapshot of;	/* of.index 0: none */
	u8 *data;
	u64 len;
	bool rotten;			/* what is behind the image is damaged */
};

/* What the state machine got: the command of an entry. */
struct sim_applied {
	u64 index;
	u64 id;
};

/* disk.c: one node's store and the device under it. */
struct sim_disk {
	/* What survives a crash. */
	struct raft_hard_state hs;
	u64 incarnation;

	OBSERVED struct raft_entry *e;
	OBSERVED u64 *chain;
	u32 n;				/* last index */
	u32 cap;
	u64 base;			/* entries up to here are gone */
	u64 base_term;
	struct sim_snapshot snap;
	struct sim_snapshot previous;	/* until the next one begins, it can still be sent */
	struct sim_snapshot incoming;
	struct sim_snapshot abandoned;	/* the incoming one before it, without data */
	/* What does not. */
	struct sim_write *head;		/* first of the group in flight */
	struct sim_write **tail;
	u32 flying;			/* batches in the group in flight */
	u64 token;			/* names that flight */
	int write_error;		/* the group in flight will fail so */
	bool dead;			/* failed in this boot: nothing is retried */
	struct sim_msg *reading;	/* entries that the core wants back */
	u64 read_token;			/* names that read */
	u64 room;			/* bytes for entries, U64_MAX: plenty */
	u32 reserve;			/* of those, bytes that commands leave free */
	/* Faults. */
	u64 extra_delay;		/* of each write */
	u64 stall_until;		/* 0 if not */
	int error;			/* errno of the next write, 0 if none */
	bool corrupt;
	u64 corrupt_index;		/* the first one */
	bool forgot;			/* the hard state is illegible */
	bool snap_gone;			/* the snapshot is, image and all */
};

/* What a paused node will handle when it goes on. */
struct sim_item {
	struct sim_item *next;
	enum raft_event_type type;
	struct sim_msg *msg;
	struct sim_prop *prop;
	u32 n_props;
	u64 seq;
	u64 index;
	u64 term;
	int error;
	struct raft_snapshot of;
	u64 bytes;
};

enum sim_kind {
	SIM_COMMAND,
	SIM_READ,
	SIM_CHANGE,
	SIM_TRANSFER,
};

/* Something that was asked of a node, and what became of it. */
struct sim_prop {
	struct sim_prop *next;	/* all of the simulation */
	struct sim_prop *earlier;	/* of the same node, see sim_node.asked */
	const char *name;	/* as NAME, or NULL */
	enum sim_kind kind;
	OBSERVED struct sim_payload *payload;	/* command */
	struct sim_prop *more;	/* next in the same event; next read of the node */
	u32 node;
	u64 serial;		/* its number at this boot; 0 while not accepted */
	u64 incarnation;	/* change: boot of the node */
	enum scn_outcome outcome;
	u64 index;
	u64 client;		/* command: session of its client, 0 if none */
	u64 client_serial;
	bool opens;		/* command: not one, but a new session */
	bool lease;		/* read: by lease */
	u64 floor;		/* read: acknowledged before it began */
	u64 call;		/* read: when it began, by the history's clock */
	struct sim_op *op;	/* command: the client's operation, or NULL */
	OBSERVED struct raft_change *change;	/* owned */
	u32 target;		/* transfer */
	int error;		/* why it failed, as the core says */
};

/* check.c: a node's log in memory as seen from outside. */
struct chk_log {
	u64 *term;
	u64 *chain;	/* hash over the log up to here */
	u64 *bytes;	/* on disk, up to here */
	u32 *conf;	/* last configuration up to here, 0: the initial one */
	u32 bare;	/* first entry without its command, 0 if none */
	u32 n;		/* last index; what was dropped is remembered here */
	u32 cap;
	u64 base;	/* entries up to here were dropped */
};

/* The checker's record of a node. */
struct chk_node {
	struct chk_log log;
	struct raft_membership conf;	/* in force, after the last step */
	u64 raised[SIM_MAX_ID + 1];	/* boot whose answer raised a match index */
	u64 replied[SIM_MAX_ID + 1];	/* last reply of each node, by the monotonic clock */
};

/* The checker's record of the committed configurations. */
struct chk_group {
	struct raft_membership conf;	/* the last one */
	struct raft_membership *confs;	/* all of them, but the initial one */
	const struct sim_prop **changes;	/* the request for each, or NULL */
	u32 n_confs;
};

struct sim_node {
	u32 id;
	bool member;		/* of the initial configuration */
	bool learner;		/* in that */
	bool witness;		/* in that */
	u32 priority;
	u64 opt[SCN_OPTIONS];	/* its own settings, by enum scn_option */
	u32 has_opt;		/* bit n: @opt[n] counts, not that of all nodes */
	bool running;		/* booted and not crashed; may be failed */
	bool failed;		/* stopped itself, or refused to boot */
	bool paused;
	bool poor;		/* there is no memory to give */
	const char *why;	/* failed: reason */
	OBSERVED struct raft *r;
	struct raft_extent **table;
	u64 boot;
	u64 incarnation;
	u64 deadline;
	struct raft_status st;	/* after the last step */
	struct sim_item *inbox;
	struct sim_item **inbox_tail;
	u32 inbox_msgs;
	struct sim_prop *asked;	/* all since it last stopped, the newest first */
	struct sim_prop **own;	/* by serial - 1 */
	u64 n_own;
	u64 cap_own;
	struct sim_prop *waiting;	/* for one of RAFT_MAX_PENDING */
	u32 n_waiting;
	struct sim_prop *reads;	/* undecided, in the order of their numbers */
	struct sim_prop **reads_tail;
	struct sim_prop *change;	/* under way */
	struct sim_prop *abort;		/* of a change, under way */
	struct sim_prop *transfer;	/* under way */
	OBSERVED struct sim_prop **changes;	/* of all its boots */
	u32 n_changes;
	u64 n_asked;		/* changes and transfers taken in this boot */
	u64 applied;		/* last index seen applied in this boot */
	OBSERVED struct sim_applied *list;	/* what was applied */
	u64 n_list;
	u64 serial;		/* own proposals up to this one are decided */
	u64 cap_list;
	struct sim_machine machine;	/* made of that */
	u64 snapshot_size;	/* its snapshots are padded to this many bytes */
	u64 snapshot_due;	/* index of a snapshot that waits for a transfer, or 0 */
	u64 compact_due;	/* the same for a compaction */
	bool stateless;		/* ... but for what no snapshot gave it */
	struct sim_disk disk;
	struct chk_node *seen;	/* the checker writes only here */
	u32 wiped;		/* times, or its hard state was lost */
	OBSERVED u64 *lost;		/* chains of what was wiped or damaged last */
	u32 n_lost;
	u64 stopped_at;		/* when it crashed */
	bool blank;		/* boots without the initial configuration */
	u64 lists;		/* or, if not 0, with these voters: bit id - 1 */
	struct sim_disk_copy *copy;	/* of its disk, or NULL */
	bool released;		/* boots the released version */
	bool lean;		/* fuzzer: may lack commands */
	s32 skew;		/* its clocks are fast, millionths */
	u64 rate_since;		/* when @skew changed */
	u64 rate_clock;		/* what its clock showed then */
	u64 behind;		/* its wall clock at the next boot, ns */
	bool unset;		/* ... also with a new log */
	u64 suspended_at;	/* its monotonic clock stands still since, 0 if not */
	u64 asleep;		/* so long by its own clock, in this boot */
	u64 wake;		/* @deadline by its own clock */
};

enum sim_event_kind {
	SIM_DELIVER,
	SIM_DATAGRAM,
	SIM_DISK,
	SIM_READ_BACK,
	SIM_ROTTEN,
	SIM_TCP_SEGMENT,
	SIM_TCP_ACK,
	SIM_TCP_TIMER,
};

struct sim_event {
	u64 time;
	u64 order;
	enum sim_event_kind kind;
	u32 node;
	u64 token;		/* disk: which flight; read: which, or a boot */
	struct sim_msg *msg;	/* datagram: of which it is a part, or NULL */
	struct sim_gram *gram;
	bool past_line;		/* the packet has passed the receiver's line */
};

/* A drop or hold in force. */
struct sim_rule {
	struct sim_rule *next;
	const char *name;	/* hold, NULL for a drop */
	u8 msg;			/* enum raft_msg_type, 0: any */
	u32 from;		/* 0: any */
	u32 to;			/* 0: any */
	bool limited;
	u32 left;
	bool ended;		/* released; kept for replay */
	struct sim_msg *first;
	struct sim_msg **last;
};

/* line.c: a bottleneck in front of one node. */
struct sim_line {
	u64 rate;		/* bit/s, 0: the node has no line */
	u64 queue;		/* bytes, in each direction */
	u32 loss;		/* of datagrams, in millionths; also without a rate */
	u64 delay;		/* added to each datagram; also without a rate */
	u64 busy_out;		/* when the queue from the node is empty */
	u64 busy_in;		/* when the queue to the node is empty */
};

enum sim_line_result {
	SIM_LINE_PASSED,
	SIM_LINE_QUEUED,
	SIM_LINE_DROPPED,
};

/* tcp.c: a transfer to one node, counted in segments. */
struct sim_tcp {
	u32 from;
	double window;
	double threshold;	/* end of slow start */
	u64 sent;
	u64 acked;		/* or known to be lost */
	u64 recover;		/* losses up to here have halved the window already */
	u64 delivered;		/* bytes */
};

struct sim_net {
	bool cut[SIM_MAX_ID + 1][SIM_MAX_ID + 1];
	u64 floor[SIM_MAX_ID + 1][SIM_MAX_ID + 1];	/* first in, first out */
	u32 loss;
	u32 dup;
	u32 reorder;
	u64 delay_min;
	u64 delay_max;
	struct sim_rule *rules;	/* in force, the oldest first */
	struct sim_rule *ended;	/* holds, the last to end first */
	bool datagrams;		/* these are lost and late, not messages */
	bool sealed;		/* and the group has a key */
	u64 busy[SIM_MAX_ID + 1];	/* until then a node sends its last datagram */
	u64 timer;		/* when sim_datagram_timers() is due */
	u64 lost_datagram;	/* the datagram with this count is lost; 0: none */
	u64 interface_rate;	/* bit/s, 0: about 1 Gbit/s */
	u64 sent[SIM_MAX_ID + 1];	/* bytes of datagrams, with their headers */
	struct sim_line line[SIM_MAX_ID + 1];
	struct sim_tcp tcp[SIM_MAX_ID + 1];	/* by receiver */
	struct sim_end *end[SIM_MAX_ID + 1][SIM_MAX_ID + 1];
};

/* Totals for the fuzzer's report. */
struct sim_count {
	u64 seeds;
	u64 events;
	u64 messages;
	u64 lost;
	u64 datagrams;
	u64 quiet;
	u64 leaders;
	u64 commits;
	u64 acked;
	u64 crashes;
	u64 torn;
	u64 restarts;
	u64 disk_failures;
	u64 wipes;
	u64 damaged;		/* logs, found at a boot */
	u64 rotten;		/* snapshots, found at a boot or when sent */
	u64 mended;		/* of them, by one of another node */
	u64 forgot;		/* hard states */
	u64 slips;		/* mistakes of the operator */
	u64 alarms;		/* runs that ended with an alarm */
	u64 partitions;
	u64 pauses;
	u64 full;		/* proposals that found no room */
	u64 poor;		/* no memory from now on, at a node */
	u64 settings;		/* and clocks, of one node */
	u64 stays;		/* faults that stayed while writes went on */
	u64 newcomers;		/* nodes that took the place of another */
	u64 returns;		/* of them those that had been away */
	u64 truncations;
	u64 dropped;		/* duplicates found at apply */
	u64 repeated;		/* of clients, with the answer of the first */
	u64 reads;
	u64 lease_reads;
	u64 direct_reads;	/* requests answered without a round or a lease */
	u64 ops;		/* of clients, judged */
	u64 changes;
	u64 joint;
	u64 transfers;
	u64 stuck;		/* only a witness knew of an entry */
	u64 waits;		/* groups that wait for what is damaged */
	u64 snapshots;
	u64 compactions;
	u64 parts;
	u64 installs;
	u64 bare;		/* snapshots that witnesses took */
	u64 bare_installs;	/* of them those that witnesses got */
	u64 evicted;		/* entries */
	u64 passed;		/* at boots */
	u64 read_back;
	u64 read_failed;
	u64 replayed;		/* images for snapshots */
};

struct check;
struct check_apply;
struct history;

/* The core's own state as of an index: that of all nodes, see core.rst. */
struct sim_image {
	u64 index;
	u64 hash;
};

/* The last lines of the trace. */
struct sim_ring {
	char line[SIM_LAST_EVENTS][240];
	u64 n;
};

struct sim {
	u64 seed;
	u64 rng;
	u64 now;
	u64 order;
	u64 boots;
	struct raft_config cfg;	/* without id and incarnation */
	u64 disk_delay;
	u64 log_room;
	bool each_batch;	/* PERSISTED for each batch of a group */
	bool fuzz;
	bool cuts;		/* nodes cut logs that are half full */
	bool ordered;		/* a test had a node campaign: no promise holds */
	bool slipped;		/* an operator may have made a second history: slip.c */
	bool preset_commit;	/* a scenario has set a commit index, perhaps a false one */
	bool waits;		/* fuzzer: it waits at its end for what is damaged */
	bool history_alone;	/* must find stale reads and what is applied twice */
	u64 window;		/* newest entries in memory, U64_MAX: all */
	u32 table;		/* extents of log memory, at most SIM_TABLE */
	OBSERVED struct sim_node *by_id[SIM_MAX_ID + 1];
	OBSERVED struct sim_node *nodes[SIM_MAX_ID];	/* ascending ids, but for those put away */
	u32 n_nodes;
	struct sim_net net;
	struct sim_event *heap;
	u32 n_heap;
	u32 cap_heap;
	u32 stalls;		/* disks that hang, to skip the search */
	OBSERVED struct sim_prop *props;
	struct sim_prop **props_tail;
	struct history *history;	/* NULL: nobody keeps one */
	struct raft_update up;
	const struct raft_msg *msg;	/* that is being handled, or NULL */
	u32 accepted;		/* of the last PROPOSE */
	u64 first_serial;
	int refused;
	bool no_slot;		/* and RAFT_MAX_PENDING is why */
	struct sim_prop *asked;	/* the read, change or transfer of this step */
	u64 acked;		/* highest index that anybody was told of */
	struct sim_image *images;	/* of all indexes of which one was made */
	u32 n_images;
	bool trace;		/* print */
	bool remember;		/* keep the last lines */
	/* Records and reports: the checker writes only through these pointers. */
	struct check *check;
	struct check_apply *applied;
	struct chk_group *seen;
	struct sim_count *count;
	char *failed;		/* first broken invariant, "" if none */
	struct sim_ring *ring;
	struct sim_page *page;	/* the lines go there, too; NULL: nowhere */
};

/* alloc.c */
void *sim_alloc(size_t size);
void *sim_grow(void *p, size_t size);

/* query.c */
bool sim_alive(const struct sim_node *n);
u64 sim_clock(const struct sim *s, const struct sim_node *n);
u64 sim_clock_at(const struct sim_node *n, u64 t);
u32 sim_initial(const struct sim *s, struct raft_member *m);
const struct raft_entry *sim_entry(const struct sim_node *n, u64 index);

/* payload.c */
struct sim_payload *sim_payload_new(const char *text, u64 size, u64 id);
struct sim_payload *sim_payload_config(void);
u64 sim_payload_id(struct sim_payload *p);
u64 sim_hash(u64 a, u64 b);
u64 sim_hash_bytes(const void *bytes, u64 len);

/* trace.c */
void sim_trace(const struct sim *s, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void sim_trace_msg(const struct sim *s, const char *what, const struct raft_msg *m);
void sim_trace_last(const struct sim *s, FILE *to);
#define sim_traced(s)	((s)->trace || (s)->remember || (s)->page)
void sim_fail_always(const struct sim *s, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* A rule is broken that holds only as long as the operator has made no mistake. */
#define sim_fail(s, ...) ({					\
	const struct sim *sim_ = (s);				\
	if (!sim_->slipped)					\
		sim_fail_always(sim_, __VA_ARGS__);		\
})
void sim_unkept(const struct sim *s, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

/* page.c: the same for a browser */
struct sim_page *sim_page_open(const char *path, const char *title);
int sim_page_close(struct sim_page *page);
void sim_page_line(struct sim_page *page, const char *line);
void sim_page_boot(struct sim *s, const struct sim_node *n);
void sim_page_state(struct sim *s, const struct sim_node *n);

#endif /* _SIM_STATE_H */
