/* SPDX-License-Identifier: (GPL-2.0 WITH Linux-syscall-note) OR MIT */
/*
 * raft.h - the interface between raft.ko and programs: the ioctls of /dev/raft.
 *
 * raft(4) describes read(2), write(2), lseek(2) and poll(2).  For a first program see
 * Documentation/state-machine.rst, for examples of most calls
 * Documentation/user-interface.rst.
 *
 * A group is one replicated log.  An open file of /dev/raft speaks to one group: the
 * only one in the network namespace where it was opened, or that of RAFT_IOC_ATTACH.
 * It keeps that group until it is closed.
 *
 * The first field of each structure is its size.  If a newer program's structure is
 * larger than the module knows, the rest must be zero (else E2BIG).  If an older
 * program's is smaller, the rest counts as zero.  Reserved fields and unknown flags must
 * be zero (EINVAL).
 *
 * errno         meaning                                        safe to retry?
 * E2BIG         the kernel does not know a field that is set    no
 * EADDRINUSE    another program has the UDP port                no
 * EADDRNOTAVAIL this node's address does not belong to this     no
 *               machine
 * EAFNOSUPPORT  there is no IPv6 here; (JOIN) no such socket    no
 * EAGAIN        1024 proposals or max_uncommitted bytes wait    yes
 *               for commit at this node; or nothing to read
 * EBADF         log_fd is not an open file, or /dev/raft was    no
 *               not opened for writing
 * EBUSY         the log or a snapshot file is in use; this file later
 *               speaks to another group; a request like this
 *               one is under way; (SNAPSHOT) the leader sends
 *               one, or the one before the last is still open;
 *               (STOP, FENCE) the fence is armed
 * ECANCELED     the group stopped: the outcome is UNKNOWN       look first
 * EEXIST        a group of this name or id exists here;         no
 *               (SNAPSHOT) there is one that reaches as far
 * EFAULT        bad address                                     no
 * EFBIG         the snapshot is too large for its file          no
 * EILSEQ        the log is damaged beyond repair; (read(2) of a no
 *               snapshot, SNAPSHOT_OPEN) the snapshot is
 *               damaged: try again when another one has come
 * EINTR         a signal ended the wait: the outcome is UNKNOWN look first
 *               Any signal interrupts read(2) and WAIT, but
 *               only a fatal one a proposal, SESSION or READ
 * EINVAL        bad argument, size, flag or id                  no
 * EIO           the group has failed, see the status; (read(2)) no
 *               an entry cannot be read from the disk
 * EKEYEXPIRED   the session is closed, or has a later command:  look first
 *               this call applied nothing, but an earlier one
 *               may have
 * EMEDIUMTYPE   the file is not a log, or a snapshot file has   no
 *               something else in it
 * EMSGSIZE      the command is longer than RAFT_COMMAND_MAX,    no
 *               the result than RAFT_RESULT_MAX, or the batch
 *               than RAFT_BATCH_BYTES
 * ENODATA       (SNAPSHOT_OPEN) there is no snapshot; (START)   no
 *               the log begins after one, and no files for
 *               snapshots were given; (SNAPSHOT) the members at
 *               @index are unknown
 * ENODEV        no such group, or several and none was named    no
 * ENOLINK       no leader is known: nothing happened            yes
 * ENOMEM        out of memory: nothing happened                 yes
 * ENOSPC        the log is full until somebody takes a          later
 *               snapshot, or is too small for the command;
 *               (SNAPSHOT) the file system is full
 * ENOTCONN      this node is not a member, or not yet           later
 * ENOTEMPTY     (ATTACH, SET, SNAPSHOT) a state machine would   no
 *               lose its state: see struct raft_ioc_name
 * EOPNOTSUPP    this node is a witness and has no commands, or  no
 *               was started without files for snapshots;
 *               (START, SET) this kernel was built without the
 *               cipher that keys need
 * EPERM         the caller lacks CAP_NET_ADMIN, to start and    no
 *               stop also CAP_SYS_ADMIN; (SNAPSHOT, APPLIED) or
 *               is not in the group of users @state_gid;
 *               (FENCE) see struct raft_ioc_fence
 * EPIPE         the next entries were dropped: a snapshot comes read again
 * EPROTO        the log or a snapshot has another version       no
 * ESTALE        the log belongs to another group or node, or    no
 *               (JOIN) to a member that was removed; a snapshot
 *               file belongs to another log; (read(2) of a
 *               snapshot) another one has replaced it; (FENCE)
 *               this node has no lease in that term
 * ETIMEDOUT     the outcome is UNKNOWN, it may commit later     look first
 * EXDEV         (START) the log began with other members or     no
 *               roles than @members
 *
 * A proposal with any other error than those marked UNKNOWN was not applied, and never
 * will be by this call.  If it returns 0 or a length, the command is committed, durable
 * on a majority, and applied once.  READ changes nothing and can always be repeated.  So
 * can a proposal in a session, with the same number.
 *
 * No call waits for a state machine's snapshot, so ENOSPC is normal under load: retry until
 * your own deadline.  If ENOSPC persists while the log is empty (@first is above @last in
 * the status), the command never fits.
 *
 * MEMBERS, TRANSFER and JOIN say in @outcome what an error means.  Set it to 0 before:
 * EBADF, E2BIG, EFAULT and EPERM do not change it.  With RAFT_OUTCOME_NONE and
 * RAFT_OUTCOME_UNKNOWN the error is one of those above.  With the others it is one of
 * these, and what was asked for has certainly not happened:
 *
 * outcome   errno      meaning                                  safe to retry?
 * REFUSED   E2BIG      there are RAFT_NODES_MAX members         no
 *           EAGAIN     the leader is too new, or the member is  yes
 *                      too far behind or was not heard; an
 *                      earlier abort is not committed yet
 *           EADDRINUSE another member listens at that address   no
 *           EBUSY      another change or transfer is under way  later
 *           EDOM       no voter would be left, or more than     no
 *                      half of the voters would be witnesses
 *           EEXIST     it is a member already                   no
 *           EINVAL     it is not a voter, not a learner, or a   no
 *                      witness
 *           ENOENT     it is not a member                       no
 *           ENOMEM     the leader is out of memory              yes
 *           ENOSPC     the leader's log is full                 later
 *           ENOTCONN   this node was removed meanwhile          later
 * GIVEN_UP  ETIMEDOUT  the new node did not catch up            yes
 * ABORTED   ECANCELED  somebody took it back                    yes
 *                      (RAFT_MEMBERS_ABORT), it was lost with
 *                      its leader, or another node leads
 */
#ifndef _UAPI_LINUX_RAFT_H
#define _UAPI_LINUX_RAFT_H

#include <linux/ioctl.h>
#include <linux/types.h>

#define RAFT_API_VERSION	5
#define RAFT_NAME_LEN		32	/* with the terminating NUL */
#define RAFT_COMMAND_MAX	1048576	/* bytes: 1 MiB */
#define RAFT_NODES_MAX		16
#define RAFT_SESSIONS_MAX	1024	/* open at a time in a group */
#define RAFT_RESULT_MAX		4096	/* bytes */
#define RAFT_BATCH_MAX		64	/* commands proposed together */
#define RAFT_BATCH_BYTES	4194304	/* of them all: 4 MiB */
#define RAFT_KEYS_MAX		4	/* of a group at a time */
#define RAFT_KEY_BYTES		32

/**
 * struct raft_record - header of a record that read(2) returns
 * @size: bytes of this header; the command begins after it
 * @len: bytes of the command; the next record begins at @size + @len, rounded up to a
 *	multiple of 8
 * @index: log index
 * @term: term of the leader that appended it
 * @origin: node where it was proposed
 * @flags: 0, or RAFT_RECORD_SNAPSHOT: there is no command, and @origin, @incarnation and
 *	@serial are 0.  Stop at a flag that you do not know
 * @incarnation: boot of @origin at which it was proposed
 * @serial: number of the proposal at that boot
 *
 * The header grows only if a flag of RAFT_IOC_ATTACH asks for it.  So a buffer for the header
 * and RAFT_COMMAND_MAX bytes holds any record.
 */
struct raft_record {
	__u32 size;
	__u32 len;
	__u64 index;
	__u64 term;
	__u32 origin;
	__u32 flags;
	__u64 incarnation;
	__u64 serial;
};

#define RAFT_RECORD_SNAPSHOT	0x1	/* for all entries up to @index: load the snapshot */

/**
 * struct raft_record_session - with RAFT_ATTACH_SESSIONS, follows struct raft_record
 * @client: session of the command, 0 if none
 * @client_serial: number of the command in its session
 *
 * Since version 6.  It counts in @size of the record.
 */
struct raft_record_session {
	__u64 client;
	__u64 client_serial;
};

/**
 * struct raft_ioc_features - RAFT_IOC_FEATURES: ask what this module can do
 * @size: sizeof this structure
 * @api_version: RAFT_API_VERSION of the module (out)
 * @features: RAFT_FEATURE_* (out)
 * @command_max: largest command in bytes (out)
 * @nodes_max: most members of a group (out)
 */
struct raft_ioc_features {
	__u32 size;
	__u32 api_version;
	__u64 features;
	__u32 command_max;
	__u32 nodes_max;
};

#define RAFT_FEATURE_FAULTS	0x1	/* built with fault hooks, for tests */
#define RAFT_FEATURE_MEMBERS	0x2	/* RAFT_IOC_MEMBERS */
#define RAFT_FEATURE_TRANSFER	0x4	/* RAFT_IOC_TRANSFER, priority */
#define RAFT_FEATURE_READ	0x8	/* RAFT_IOC_READ */
#define RAFT_FEATURE_SET	0x10	/* RAFT_IOC_SET */
#define RAFT_FEATURE_SESSION	0x20	/* RAFT_IOC_SESSION, RAFT_IOC_APPLIED */
#define RAFT_FEATURE_JOIN	0x40	/* RAFT_IOC_JOIN */
#define RAFT_FEATURE_WITNESS	0x80	/* RAFT_MEMBER_WITNESS */
#define RAFT_FEATURE_SNAPSHOT	0x100	/* RAFT_IOC_SNAPSHOT */
#define RAFT_FEATURE_BATCH	0x200	/* RAFT_IOC_PROPOSE_BATCH */
#define RAFT_FEATURE_KEYS	0x400	/* RAFT_SET_KEYS, struct raft_ioc_key */
#define RAFT_FEATURE_FENCE	0x800	/* RAFT_IOC_FENCE */
#define RAFT_FEATURE_RECORD_SESSIONS 0x2000	/* RAFT_ATTACH_SESSIONS; @client of APPLIED */
#define RAFT_FEATURE_ASYNC_WRITE 0x4000	/* ordered io_uring writes, RAFT_IOC_CANCEL */
#define RAFT_FEATURE_STATE_MACHINE 0x8000	/* RAFT_ATTACH_STATE_MACHINE */

/*
 * A member without flags is a voter.  While one has RAFT_MEMBER_OLD two
 * configurations are in force at once, and it takes a majority of each.
 */
#define RAFT_MEMBER_LEARNER	0x1	/* receives the log, has no vote */
#define RAFT_MEMBER_OLD		0x2	/* joint: votes in the old one */
#define RAFT_MEMBER_GONE	0x4	/* joint: not in the new one, voter or learner */
#define RAFT_MEMBER_PROMOTE	0x8	/* a learner, to vote when it has caught up */
#define RAFT_MEMBER_KEEP	0x10	/* ... and to stay a learner if it does not */
#define RAFT_MEMBER_WITNESS	0x20	/* votes, gets the log without commands */

/**
 * struct raft_ioc_member - a member of a group and where it listens
 * @id: node id, not 0
 * @flags: RAFT_MEMBER_LEARNER, RAFT_MEMBER_WITNESS or 0
 * @family: AF_INET or AF_INET6
 * @port: UDP port in host byte order, not 0
 * @scope_id: interface index for a link-local IPv6 address, else 0
 * @addr: the address in network byte order; IPv4 in the first four bytes, the rest zero
 */
struct raft_ioc_member {
	__u32 id;
	__u32 flags;
	__u16 family;
	__u16 port;
	__u32 scope_id;
	__u8 addr[16];
};

/* Format the log if the file is all zero: its first RAFT_LOG_MIN bytes are looked at. */
#define RAFT_START_CREATE	0x1
#define RAFT_START_NO_PREVOTE	0x2
#define RAFT_START_NO_CHECK_QUORUM 0x4	/* also no stickiness */
#define RAFT_START_FRESH	0x8	/* off longer than any lease: vote at once */
#define RAFT_START_LOST_NOTHING	0x10	/* a new log replaces no lost one: vote */
#define RAFT_START_SNAPSHOTS	0x20	/* @snapshot_fd counts */
#define RAFT_START_NO_JOIN	0x40	/* refuse nodes that ask by RAFT_IOC_JOIN */

/**
 * struct raft_ioc_start - RAFT_IOC_START: start a node of a group
 * @size: sizeof this structure
 * @flags: RAFT_START_*
 * @name: name of the group here: letters, digits, '-', '_', '.', not first '.'
 * @group_id: identity of the group, the same on every member, not 0
 * @node_id: this node, not 0
 * @log_fd: file or block device with the log, of at least RAFT_LOG_MIN bytes, opened for
 *	reading and writing, not O_APPEND
 * @n_members: number of members; 0 for a blank node, which waits until it is added
 * @member_size: sizeof(struct raft_ioc_member)
 * @members: user pointer to them.  They count until the log has a configuration.  The
 *	address of the member @node_id always counts
 * @listen: where this node listens if it is not in @members, else all zero
 * @election_timeout_ms: 0 for the default of 1000
 * @heartbeat_ms: at most half of the election timeout; 0 for the default of a tenth of it,
 *	also after RAFT_IOC_SET has changed that
 * @max_inflight: AppendEntries in flight to a peer, 0 for the default of 64
 * @max_inflight_bytes: 0 for the default of 1 MiB
 * @max_batch: entries in a message, 0 for the default of 64
 * @propose_timeout_ms: of write(2), 0 for the default of 30000
 * @max_uncommitted: bytes of commands that may wait for commit at this node, 0 for the
 *	default of 4 MiB
 * @priority: a leader hands over to a voter with a higher one that is up to date
 * @lease_drift_ppm: by how many millionths the clocks of two members may differ in rate.  A
 *	lease is shorter than an election timeout by as much.  0 for the default of
 *	10000, at most 500000
 * @reserved: 0
 * @snapshot_fd: with RAFT_START_SNAPSHOTS two regular files for snapshots, opened for
 *	reading and writing, not O_APPEND or O_DIRECT.  Each is empty or has a snapshot
 *	of this node and log.  Else 0
 * @snapshot_at: percent of the log in use at which the state machine is asked for a
 *	snapshot, by POLLPRI and a uevent; 0 for the default of 50, 100: never.  Below 100 it is
 *	also asked when a command finds no room
 * @reserved2: 0
 * @retain_entries: for a group without a state machine: the kernel keeps so many applied
 *	entries, and drops older ones by itself when it has more than twice as many and
 *	64 more, or when the log is as full as @snapshot_at says.  The first cut may come
 *	later, for it waits until it reaches the snapshot.  0: never
 * @retain_bytes: the same by what the entries take in the log file, to about 256 KiB or a
 *	thousandth of the file; with both the smaller one counts
 * @memory: bytes of kernel memory for entries; an entry counts for its command and
 *	RAFT_MEMORY_ENTRY.  Above that, entries that are committed and on disk leave the
 *	memory, and are read from the disk when somebody needs them.  0 for the default of
 *	64 MiB; 1: all leave as soon as they may
 * @state_gid: who may use RAFT_IOC_SNAPSHOT and RAFT_IOC_APPLIED.  0: whoever has /dev/raft
 *	open for writing.  Else only members of the group of users with this number in
 *	the first user namespace, and processes with CAP_NET_ADMIN.  All ones: only the
 *	latter
 * @reserved3: 0
 * @keys: user pointer to the keys of the group, see struct raft_ioc_key; the first one is
 *	the one that this node sends with
 * @n_keys: how many, at most RAFT_KEYS_MAX.  0 is the same as one RAFT_KEY_NONE
 * @key_size: sizeof(struct raft_ioc_key), 0 without @keys
 *
 * All settings are checked before anything is started.  The kernel log says which one was
 * wrong.
 *
 * A blank node is added by RAFT_IOC_JOIN here or RAFT_IOC_MEMBERS at a member.
 *
 * A member with a new log may have lost an old one, and with it what it promised.  So it
 * stores nothing and votes for nobody until a leader lets it in (RAFT_STATUS_UNPROVEN),
 * which needs a majority of the others.  Only the first leader of a new group is elected
 * without that.  With RAFT_START_LOST_NOTHING the caller guarantees that this node never had
 * another log, or that another node, which it will follow, has everything that was in it and
 * the members have never changed.  If that is not true, commands are lost.
 */
struct raft_ioc_start {
	__u32 size;
	__u32 flags;
	char name[RAFT_NAME_LEN];
	__u64 group_id;
	__u32 node_id;
	__s32 log_fd;
	__u32 n_members;
	__u32 member_size;
	__aligned_u64 members;
	struct raft_ioc_member listen;
	__u32 election_timeout_ms;
	__u32 heartbeat_ms;
	__u32 max_inflight;
	__u32 max_inflight_bytes;
	__u32 max_batch;
	__u32 propose_timeout_ms;
	__u64 max_uncommitted;
	__u32 priority;
	__u32 lease_drift_ppm;
	__u64 reserved;
	__s32 snapshot_fd[2];
	__u32 snapshot_at;
	__u32 reserved2;
	__u64 retain_entries;
	__u64 retain_bytes;
	__u64 memory;
	__u32 state_gid;
	__u32 reserved3;
	__aligned_u64 keys;
	__u32 n_keys;
	__u32 key_size;
};

/**
 * struct raft_ioc_key - a key of a group, for RAFT_IOC_START and RAFT_IOC_SET
 * @flags: RAFT_KEY_NONE or 0
 * @reserved: 0
 * @key: the secret, the same on all nodes, not all zero.  With RAFT_KEY_NONE all zero
 *
 * Since version 5.  A datagram is sealed with the first key of its sender, and taken if its
 * receiver has that key at any place.  RAFT_KEY_NONE stands for datagrams without a key.
 * The kernel shows a key by its id, and never gives it back.
 */
struct raft_ioc_key {
	__u32 flags;
	__u32 reserved;
	__u8 key[RAFT_KEY_BYTES];
};

#define RAFT_KEY_NONE		0x1

#define RAFT_LOG_MIN		(1024 * 1024)
#define RAFT_MEMORY_ENTRY	128	/* bytes of an entry besides its command */

#define RAFT_ATTACH_SESSIONS	0x1	/* from now on: struct raft_record_session */
#define RAFT_ATTACH_STATE_MACHINE 0x2	/* this file belongs to a state machine */

/**
 * struct raft_ioc_name - RAFT_IOC_STOP, RAFT_IOC_ATTACH: name a group
 * @size: sizeof this structure
 * @flags: RAFT_ATTACH_* for RAFT_IOC_ATTACH, else 0
 * @name: the group; empty: the only one of the namespace
 *
 * RAFT_ATTACH_STATE_MACHINE (since version 6) needs the same rights as RAFT_IOC_SNAPSHOT, and
 * fails with ENOTEMPTY while retain_entries or retain_bytes is set.  The node then remembers its
 * state machine, also over restarts (RAFT_SNAPSHOT_STATE_MACHINE): RAFT_IOC_SET refuses these two
 * settings, RAFT_IOC_START ignores them, and the node refuses a snapshot that they produced on
 * the leader.  An empty RAFT_IOC_SNAPSHOT makes it forget.  While this file is open, other files
 * cannot take an empty snapshot.
 *
 * Without the flag, a node infers a state machine from a snapshot with content, from
 * RAFT_IOC_APPLIED, or from a poll for POLLPRI on a writable file.  While one of the two settings
 * is in force, the last two count only together, on one file.
 */
struct raft_ioc_name {
	__u32 size;
	__u32 flags;
	char name[RAFT_NAME_LEN];
};

#define RAFT_PROPOSE_NONBLOCK	0x1	/* EAGAIN rather than wait for room */
#define RAFT_PROPOSE_NOWAIT	0x2	/* do not wait for commit: see @serial */
#define RAFT_PROPOSE_RESULT	0x4	/* wait for its result, not with NOWAIT */

/* What is known of a result. */
#define RAFT_RESULT_NOT_ASKED	0	/* or the call failed */
#define RAFT_RESULT_GIVEN	1
#define RAFT_RESULT_LATE	2	/* none yet when the time was up */
#define RAFT_RESULT_NONE	3	/* none was given, or it was not kept */

/**
 * struct raft_ioc_propose - RAFT_IOC_PROPOSE: propose one command
 * @size: sizeof this structure
 * @flags: RAFT_PROPOSE_*
 * @data: user pointer to the command
 * @len: its bytes, 1 to RAFT_COMMAND_MAX
 * @timeout_ms: 0 for that of the group
 * @index: where it was applied (out); 0 with RAFT_PROPOSE_NOWAIT, and if it arrived here
 *	only as a part of a snapshot
 * @term: of that entry (out)
 * @serial: number of the proposal at this boot of the node (out), for RAFT_WAIT_SERIAL
 * @client: session that the command belongs to, 0 if none
 * @client_serial: its number in the session, from 1; 0 without @client
 * @result: user pointer to room for the result; 0 without RAFT_PROPOSE_RESULT.  A call that
 *	fails leaves it as it was, so it may be @data
 * @result_len: room at @result; with RAFT_RESULT_GIVEN the length of the result (out), even
 *	if there was less room
 * @result_state: RAFT_RESULT_* (out)
 *
 * If the command was applied before, see @client, @index and @term are those of that time.
 * With RAFT_PROPOSE_RESULT the call also waits until the state machine of this node has
 * applied @index.  It returns 0 even if there is no result, because the command is applied;
 * see @result_state.
 */
struct raft_ioc_propose {
	__u32 size;
	__u32 flags;
	__aligned_u64 data;
	__u32 len;
	__u32 timeout_ms;
	__u64 index;
	__u64 term;
	__u64 serial;
	__u64 client;
	__u64 client_serial;
	__aligned_u64 result;
	__u32 result_len;
	__u32 result_state;
};

/**
 * struct raft_ioc_command - one command of a batch
 * @data: user pointer to the command
 * @len: its bytes, 1 to RAFT_COMMAND_MAX
 * @reserved: 0
 * @client: as in struct raft_ioc_propose
 * @client_serial: as there
 * @index: as there (out)
 * @term: as there (out)
 * @serial: as there (out)
 * @error: 0, or the errno that RAFT_IOC_PROPOSE would have had for it (out)
 * @reserved2: 0
 */
struct raft_ioc_command {
	__aligned_u64 data;
	__u32 len;
	__u32 reserved;
	__u64 client;
	__u64 client_serial;
	__u64 index;
	__u64 term;
	__u64 serial;
	__u32 error;
	__u32 reserved2;
};

/**
 * struct raft_ioc_propose_batch - RAFT_IOC_PROPOSE_BATCH: propose several commands
 * @size: sizeof this structure
 * @flags: RAFT_PROPOSE_NONBLOCK, RAFT_PROPOSE_NOWAIT
 * @commands: user pointer to them, of RAFT_BATCH_BYTES together at most
 * @n_commands: how many, 1 to RAFT_BATCH_MAX
 * @command_size: sizeof(struct raft_ioc_command)
 * @timeout_ms: for all of them, 0 for that of the group
 * @reserved: 0
 *
 * Since version 4.  The commands keep their order, but each is on its own: others may come
 * between them, and some may be applied and others not.  The call returns the error of the
 * first one that failed.  Look at @error of all of them, because later ones may be committed
 * all the same.
 *
 * All arguments are checked first.  If one is wrong, nothing is proposed: EBADF, E2BIG,
 * EFAULT, EINVAL, EMSGSIZE or ENODEV, and after the first four @error may say nothing.  If
 * a command is refused later (EAGAIN, ENOSPC, ENOTCONN, ENOMEM, EIO), it and all that follow
 * it have this error and were not applied.  Without RAFT_PROPOSE_NONBLOCK the call waits for
 * room instead of EAGAIN.
 *
 * Commands of one session must have ascending numbers.
 */
struct raft_ioc_propose_batch {
	__u32 size;
	__u32 flags;
	__aligned_u64 commands;
	__u32 n_commands;
	__u32 command_size;
	__u32 timeout_ms;
	__u32 reserved;
};

/**
 * struct raft_ioc_session - RAFT_IOC_SESSION: open a session of a client
 * @size: sizeof this structure
 * @flags: 0
 * @timeout_ms: 0 for the propose timeout of the group
 * @reserved: 0
 * @client: id of the session (out)
 *
 * Since version 2.  A client that repeats commands numbers them from 1, and has one under
 * way at a time.  The command with the last number can be proposed again on any node, and
 * gets the original index and term.  A lower number gets EKEYEXPIRED.  Sessions survive all
 * crashes.  A group keeps RAFT_SESSIONS_MAX of them.  One more closes the one whose last use
 * is the oldest in the log.
 *
 * The kernel keeps results only in memory.  A retry gets the original result after a restart
 * or a leader's snapshot only if the state machine stores the last result of each session in
 * its snapshots, and reports these with RAFT_IOC_APPLIED after loading.  libraftko does so.
 *
 * This call has the errors of RAFT_IOC_PROPOSE.  If the outcome is UNKNOWN, open another
 * session: an unused one does no harm.
 */
struct raft_ioc_session {
	__u32 size;
	__u32 flags;
	__u32 timeout_ms;
	__u32 reserved;
	__u64 client;
};

#define RAFT_APPLIED_RESULT	0x1	/* @result is that of @index */

/**
 * struct raft_ioc_applied - RAFT_IOC_APPLIED: say how far the state machine has come
 * @size: sizeof this structure
 * @flags: RAFT_APPLIED_RESULT or 0
 * @index: the state machine of this node has applied every record up to here; not above
 *	what read(2) returns (EINVAL).  The index of a snapshot's record will do, too
 * @result: user pointer to what the command at @index came to
 * @result_len: its bytes, 0 to RAFT_RESULT_MAX
 * @reserved: 0
 * @client: with RAFT_APPLIED_RESULT, the session of the command at @index, or 0 to look it up
 *	in the log.  A result from a snapshot needs it.  Since version 6
 *
 * Since version 2.  Call it in the order of the records.  A command that is passed over has
 * no result.  A state machine that begins anew may give results again; the first one stays.
 * Also call it after loading a snapshot or a stored state, or retries wait in vain.
 * Needs /dev/raft opened for writing, and see @state_gid of struct raft_ioc_start.
 */
struct raft_ioc_applied {
	__u32 size;
	__u32 flags;
	__u64 index;
	__aligned_u64 result;
	__u32 result_len;
	__u32 reserved;
	__u64 client;
};

/**
 * struct raft_ioc_cancel - RAFT_IOC_CANCEL: cancel the io_uring writes of this open file
 * @size: sizeof this structure
 * @flags: 0
 * @count: writes that were in flight (out)
 * @reserved: 0
 *
 * Since version 6.  The writes complete with ECANCELED, unless they are applied first.  Writes
 * that still wait for room are dropped.  The others may yet be committed.
 */
struct raft_ioc_cancel {
	__u32 size;
	__u32 flags;
	__u32 count;
	__u32 reserved;
};

#define RAFT_WAIT_LEADER	1	/* some leader is known */
#define RAFT_WAIT_APPLIED	2	/* index @value is applied here */
#define RAFT_WAIT_SERIAL	3	/* own proposal @value is decided */
#define RAFT_WAIT_CHANGE	4	/* the event counter differs from @value */

/**
 * struct raft_ioc_wait - RAFT_IOC_WAIT: wait until something is true
 * @size: sizeof this structure
 * @what: RAFT_WAIT_*
 * @value: what for, see RAFT_WAIT_*; 0 with RAFT_WAIT_LEADER
 * @timeout_ms: 0: only look, -1 (all ones): for ever; else ETIMEDOUT
 * @leader: leader known at the end, 0 if none (out, after an error too)
 * @events: counter of role, term, leader, membership and failure changes (out, after an
 *	error too)
 *
 * A decided proposal is applied, unless its session refused it.  To learn which, propose a
 * command of a session again, with the same number.
 *
 * RAFT_WAIT_SERIAL ends with ECANCELED if the node goes on as a later boot.  The outcome of
 * the proposal is then unknown, and the next ones are numbered from 1 again.  @value counts in
 * the boot that gave this file its last serial.  So wait on the file that has proposed.
 */
struct raft_ioc_wait {
	__u32 size;
	__u32 what;
	__u64 value;
	__u32 timeout_ms;
	__u32 leader;
	__u64 events;
};

/* What became of a request, for errors too; see the table at the top. */
#define RAFT_OUTCOME_NONE	0	/* nothing was asked, nothing happened */
#define RAFT_OUTCOME_DONE	1	/* as it was asked */
#define RAFT_OUTCOME_REFUSED	2	/* nothing happened */
#define RAFT_OUTCOME_GIVEN_UP	3	/* it began, and took too long */
#define RAFT_OUTCOME_ABORTED	4	/* it began, and was taken back or lost */
#define RAFT_OUTCOME_UNKNOWN	5	/* it may happen yet, or has */

#define RAFT_MEMBERS_ADD_LEARNER 1	/* @member: id and address */
#define RAFT_MEMBERS_ADD_VOTER	2	/* likewise; a learner until it caught up */
#define RAFT_MEMBERS_PROMOTE	3	/* a learner that has caught up to a voter */
#define RAFT_MEMBERS_DEMOTE	4	/* a voter to a learner */
#define RAFT_MEMBERS_REMOVE	5
#define RAFT_MEMBERS_ADDRESS	6	/* it has moved; @member: id and address */
#define RAFT_MEMBERS_ABORT	7	/* take back what is under way; no @member */
#define RAFT_MEMBERS_ADD_WITNESS 8	/* as ADD_VOTER, not of a member */

/**
 * struct raft_ioc_change - what is to happen to one member
 * @op: RAFT_MEMBERS_ADD_LEARNER to RAFT_MEMBERS_ADD_WITNESS
 * @reserved: 0
 * @member: which one; its flags are 0.  Its address is 0 where @op needs none, and so is its
 *	id for RAFT_MEMBERS_ABORT
 */
struct raft_ioc_change {
	__u32 op;
	__u32 reserved;
	struct raft_ioc_member member;
};

#define RAFT_MEMBERS_JOINT	0x1	/* several at once, by joint consensus */

/**
 * struct raft_ioc_members - RAFT_IOC_MEMBERS: change the members of the group
 * @size: sizeof this structure
 * @flags: RAFT_MEMBERS_JOINT or 0
 * @n_changes: number of @changes, from 1; more than 1 needs RAFT_MEMBERS_JOINT
 * @change_size: sizeof(struct raft_ioc_change)
 * @changes: user pointer to them; no id twice; RAFT_MEMBERS_ABORT stands alone
 * @timeout_ms: how long to wait, 0 for the propose timeout of the group, -1 (all ones) for
 *	ever.  If the caller leaves, the change goes on
 * @outcome: RAFT_OUTCOME_* (out)
 * @index: log index of the configuration in force when it was decided (out)
 *
 * Since version 2.  Works on any member, one change at a time.  Waits until the change is
 * decided: it is in force, a joint configuration is left again, and a new voter votes.
 * Needs CAP_NET_ADMIN, and /dev/raft opened for writing.
 *
 * A node that was removed keeps what it has.  read(2) returns that and then waits, and
 * proposals fail with ENOTCONN.  A witness that is to become anything else needs a new log.
 */
struct raft_ioc_members {
	__u32 size;
	__u32 flags;
	__u32 n_changes;
	__u32 change_size;
	__aligned_u64 changes;
	__u32 timeout_ms;
	__u32 outcome;
	__u64 index;
};

/**
 * struct raft_ioc_transfer - RAFT_IOC_TRANSFER: make another node the leader
 * @size: sizeof this structure
 * @flags: 0
 * @target: node id of a voter, 0 for the best one
 * @timeout_ms: how long to wait, as in struct raft_ioc_members.  The leader gives up after
 *	one election timeout with RAFT_OUTCOME_UNKNOWN: the target may lead a moment later
 * @outcome: RAFT_OUTCOME_* (out)
 * @leader: leader known at the end, 0 if none (out)
 *
 * Since version 2.  Works on any member.  Proposals wait meanwhile.  Needs CAP_NET_ADMIN,
 * and /dev/raft opened for writing.
 */
struct raft_ioc_transfer {
	__u32 size;
	__u32 flags;
	__u32 target;
	__u32 timeout_ms;
	__u32 outcome;
	__u32 leader;
};

#define RAFT_FENCE_ARM		0x1
#define RAFT_FENCE_DISARM	0x2
#define RAFT_FENCE_STOP_MS_MIN	1000

/**
 * struct raft_ioc_fence - RAFT_IOC_FENCE: restart the machine if a service outlives the lead
 * @size: sizeof this structure
 * @flags: RAFT_FENCE_ARM, RAFT_FENCE_DISARM, or 0 to ask for @token
 * @token: ARM: any number but 0.  DISARM: the same number, or 0 for any; a fence with another
 *	token stays armed.  Without flags: that of the armed fence, or 0 (out)
 * @term: ARM: the term in which this node leads.  Else 0
 * @lease_ms: ARM: a lease that this node gives up early counts at most so long after that.
 *	Usually the election timeout.  Else 0
 * @stop_ms: ARM: the time to stop the service, at least RAFT_FENCE_STOP_MS_MIN.  Else 0
 *
 * Since version 5.  If the fence is still armed @stop_ms after the end of the last lease of
 * @term, THE KERNEL PANICS and the machine restarts.  Closing the file does not disarm it.
 * While it is armed the group cannot be stopped, and the machine does not suspend.
 *
 * Both flags need CAP_NET_ADMIN, CAP_SYS_BOOT, /dev/raft opened for writing, and a group of
 * the first network namespace.  The caller must be in the first PID namespace.
 */
struct raft_ioc_fence {
	__u32 size;
	__u32 flags;
	__u64 token;
	__u64 term;
	__u32 lease_ms;
	__u32 stop_ms;
};

#define RAFT_JOIN_LEARNER	0x1	/* and stay one */

/**
 * struct raft_ioc_join - RAFT_IOC_JOIN: have this node, which is blank, added
 * @size: sizeof this structure
 * @flags: RAFT_JOIN_LEARNER, or 0: it is to vote when it has caught up
 * @via: where any member listens; @via.id and @via.flags are 0
 * @timeout_ms: how long to wait, as in struct raft_ioc_members
 * @outcome: RAFT_OUTCOME_* (out)
 * @node: the member that answered last, 0 if nobody did (out)
 * @error: errno that it gave, 0: the change is under way (out)
 *
 * Since version 2.  Asks again if something is lost or refused for the moment (EAGAIN,
 * EBUSY, ENOLINK, ENOMEM, ENOSPC).  It ends when this node is a member, when it is refused
 * for good, or when the time is up (ETIMEDOUT, RAFT_OUTCOME_UNKNOWN).  With
 * RAFT_OUTCOME_REFUSED
 *
 *  EACCES    that member lets nobody in (RAFT_START_NO_JOIN)
 *  EEXIST    another node has this id, or this one is a learner already
 *  EINVAL    the address of this node is of no use there
 *  EIO       that member has failed
 *  ENOTCONN  the node at @via is not a member itself
 *  ESTALE    this node was a member and was removed: it needs a new log
 *
 * Needs CAP_NET_ADMIN, and /dev/raft opened for writing.
 */
struct raft_ioc_join {
	__u32 size;
	__u32 flags;
	struct raft_ioc_member via;
	__u32 timeout_ms;
	__u32 outcome;
	__u32 node;
	__u32 error;
};

#define RAFT_SNAPSHOT_NO_COMPACT 0x1	/* keep the log as it is */

/**
 * struct raft_ioc_snapshot - RAFT_IOC_SNAPSHOT: take a snapshot, drop log entries
 * @size: sizeof this structure
 * @flags: RAFT_SNAPSHOT_NO_COMPACT or 0
 * @fd: regular file with the state of the state machine after every record up to @index;
 *	opened for reading, taken from its start to its end.  It may be empty, but not be
 *	a snapshot file of the node
 * @reserved: 0
 * @index: last index in it: applied here, and above that of the snapshot before (EEXIST,
 *	EINVAL)
 * @keep: entries up to @index that stay in the log, for members that lag a little; 0 with
 *	RAFT_SNAPSHOT_NO_COMPACT.  After a restart read(2) begins with the snapshot and
 *	does not return them, unless the log was never cut and has retain_entries or _bytes
 * @bytes: how many were taken from @fd (out)
 *
 * Since version 3.  Copies the file, makes the copy durable, and makes it the current
 * snapshot of this node in one atomic write.  Then it drops the entries.  If it fails
 * before, the old snapshot stays current.  If there is one that reaches as far (EEXIST), it
 * stays, and the entries are dropped.
 *
 * Each node takes its own snapshots.  New readers, and members that lag, begin with them.
 *
 * EBUSY: another one is being taken, the leader sends one that this node needs, or the one
 * before the last is still open and the log has room.  A killed caller (EINTR) ends it.
 * Needs /dev/raft opened for writing, and see @state_gid of struct raft_ioc_start.
 */
struct raft_ioc_snapshot {
	__u32 size;
	__u32 flags;
	__s32 fd;
	__u32 reserved;
	__u64 index;
	__u64 keep;
	__u64 bytes;
};

/**
 * struct raft_ioc_snapshot_open - RAFT_IOC_SNAPSHOT_OPEN: open the current snapshot
 * @size: sizeof this structure
 * @flags: 0
 * @fd: file with the bytes of the state machine (out, as is all below)
 * @reserved: 0
 * @index: last index in it
 * @term: its term
 * @bytes: size of the file
 *
 * Since version 3.  read(2), pread(2) and lseek(2) work on the file.  It stays readable when
 * the next snapshot becomes current.  The one after that is refused with EBUSY, until less
 * than a quarter of the log or less than 2 MiB is free, or the current one is damaged.  The
 * leader's snapshots never wait.  read(2) then fails with ESTALE: open the current one.
 * After the group has stopped it fails with ECANCELED.
 *
 * If the disk has changed a byte, and the file is read from start to end, the read that
 * would reach the end fails with EILSEQ, and so do all later ones.  So do not use the state
 * before that.  The kernel asks for another snapshot.  When RAFT_SNAPSHOT_DAMAGED is gone
 * from the status, open that one.  Needs /dev/raft opened for reading.
 */
struct raft_ioc_snapshot_open {
	__u32 size;
	__u32 flags;
	__s32 fd;
	__u32 reserved;
	__u64 index;
	__u64 term;
	__u64 bytes;
};

#define RAFT_READ_LEASE		0x1	/* trust clocks, see @lease_drift_ppm */

/**
 * struct raft_ioc_read - RAFT_IOC_READ: read barrier
 * @size: sizeof this structure
 * @flags: RAFT_READ_LEASE: the leader may answer by its lease, without asking a majority
 * @timeout_ms: how long to wait, as in struct raft_ioc_members
 * @reserved: 0
 * @index: everything that was acknowledged anywhere before the call is in the log up to
 *	here, and applied at this node (out)
 *
 * Since version 2.  Calls that come together cost one round of heartbeats.
 *
 * Answer a query only when your state machine has applied @index.  The file position moves when
 * read(2) returns, which is too early, and @index may have no record.  So the thread that
 * applies must publish lseek(fd, 0, SEEK_CUR) - 1 after each buffer, and after EAGAIN.
 */
struct raft_ioc_read {
	__u32 size;
	__u32 flags;
	__u32 timeout_ms;
	__u32 reserved;
	__u64 index;
};

#define RAFT_SET_ELECTION_TIMEOUT 0x1
#define RAFT_SET_HEARTBEAT	0x2
#define RAFT_SET_MAX_INFLIGHT	0x4
#define RAFT_SET_MAX_INFLIGHT_BYTES 0x8
#define RAFT_SET_MAX_BATCH	0x10
#define RAFT_SET_MAX_UNCOMMITTED 0x20
#define RAFT_SET_PROPOSE_TIMEOUT 0x40
#define RAFT_SET_PRIORITY	0x80
#define RAFT_SET_LEASE_DRIFT	0x100
#define RAFT_SET_PREVOTE	0x200
#define RAFT_SET_CHECK_QUORUM	0x400
#define RAFT_SET_SNAPSHOT_AT	0x800
#define RAFT_SET_RETAIN_ENTRIES	0x1000
#define RAFT_SET_RETAIN_BYTES	0x2000
#define RAFT_SET_MEMORY		0x4000
#define RAFT_SET_STATE_GID	0x8000
#define RAFT_SET_JOIN		0x10000
#define RAFT_SET_KEYS		0x20000

/**
 * struct raft_ioc_set - RAFT_IOC_SET: change the settings of this node
 * @size: sizeof this structure
 * @mask: RAFT_SET_*: which fields count; the others are 0
 * @flags: with RAFT_SET_PREVOTE RAFT_START_NO_PREVOTE or 0, with RAFT_SET_CHECK_QUORUM
 *	RAFT_START_NO_CHECK_QUORUM or 0, with RAFT_SET_JOIN RAFT_START_NO_JOIN or 0
 * @election_timeout_ms: this and the following as in struct raft_ioc_start, 0 for the
 *	default
 * @heartbeat_ms: see above
 * @max_inflight: see above
 * @max_inflight_bytes: see above
 * @max_batch: see above
 * @max_uncommitted: see above
 * @propose_timeout_ms: see above
 * @priority: see above
 * @lease_drift_ppm: see above
 * @reserved: 0
 * @snapshot_at: see above
 * @reserved2: 0
 * @retain_entries: see above
 * @retain_bytes: see above
 * @memory: see above
 * @state_gid: see above
 * @reserved3: 0
 * @keys: see above
 * @n_keys: see above
 * @key_size: see above
 *
 * Since version 2.  Changes all of them or none, until the group stops.  Needs
 * CAP_NET_ADMIN, and /dev/raft opened for writing.
 */
struct raft_ioc_set {
	__u32 size;
	__u32 mask;
	__u32 flags;
	__u32 election_timeout_ms;
	__u32 heartbeat_ms;
	__u32 max_inflight;
	__u32 max_inflight_bytes;
	__u32 max_batch;
	__u64 max_uncommitted;
	__u32 propose_timeout_ms;
	__u32 priority;
	__u32 lease_drift_ppm;
	__u32 reserved;
	__u32 snapshot_at;
	__u32 reserved2;
	__u64 retain_entries;
	__u64 retain_bytes;
	__u64 memory;
	__u32 state_gid;
	__u32 reserved3;
	__aligned_u64 keys;
	__u32 n_keys;
	__u32 key_size;
};

#define RAFT_ROLE_FOLLOWER	0
#define RAFT_ROLE_PRECANDIDATE	1
#define RAFT_ROLE_CANDIDATE	2
#define RAFT_ROLE_LEADER	3
#define RAFT_ROLE_LEARNER	4
#define RAFT_ROLE_WITNESS	5

#define RAFT_FAILED_NONE	0
#define RAFT_FAILED_DISK	1	/* a write or sync failed, see @error */
#define RAFT_FAILED_INVARIANT	2	/* own state is inconsistent */

/**
 * struct raft_ioc_peer - a member as RAFT_IOC_STATUS shows it
 * @id: node id
 * @flags: RAFT_MEMBER_*, RAFT_PEER_*
 * @family: AF_INET or AF_INET6
 * @port: UDP port in host byte order
 * @scope_id: as in struct raft_ioc_member
 * @addr: as in struct raft_ioc_member
 * @match: leader only: highest index known to be durable there
 * @next: leader only: next index to send
 * @inflight: leader only: AppendEntries in flight
 * @priority: leader only: its election priority, as it last said
 * @heard_ns: ns since the last message from it, all ones if never
 * @incarnation: its boot, 0 if not known
 * @election_timeout_ms: as it last said, 0 if it did not, as without CheckQuorum; a leader
 *	knows those of all others, other nodes only that of the leader
 * @key: id of the key that it last spoke with, 0 if none
 * @other_group: identity of another group of which this member speaks while it is not heard
 *	of this one: its file may have another Id.  Else 0
 */
struct raft_ioc_peer {
	__u32 id;
	__u32 flags;
	__u16 family;
	__u16 port;
	__u32 scope_id;
	__u8 addr[16];
	__u64 match;
	__u64 next;
	__u32 inflight;
	__u32 priority;
	__u64 heard_ns;
	__u64 incarnation;
	__u32 election_timeout_ms;
	__u32 key;
	__u64 other_group;
};

#define RAFT_PEER_ACTIVE	0x100	/* heard within an election timeout */
#define RAFT_PEER_REPLICATE	0x200	/* pipelined, not probing */
#define RAFT_PEER_SELF		0x400
#define RAFT_PEER_LOST		0x800	/* has a new log, and is not let in yet */
#define RAFT_PEER_SNAPSHOT	0x1000	/* gets a snapshot: the log lacks what it needs */
#define RAFT_PEER_FULL		0x2000	/* leader only: takes no more, its log is full */

#define RAFT_GIVEN_UP_SILENT	2	/* it made no progress */
#define RAFT_GIVEN_UP_SLOW	3	/* it never caught up */

#define RAFT_STATUS_MEMBER	0x1	/* this node is in the configuration */
#define RAFT_STATUS_REMOVED	0x2	/* it is not, and was before */
#define RAFT_STATUS_JOINT	0x4	/* two configurations are in force */
#define RAFT_STATUS_UNPROVEN	0x8	/* its log is new: not let in by a leader yet */
/* ... and the group is older than the log; with entries: term and vote are unreadable */
#define RAFT_STATUS_LOST	0x10
#define RAFT_STATUS_FULL	0x20	/* its log is full until somebody takes a snapshot */

/**
 * struct raft_ioc_status - RAFT_IOC_STATUS: the state of the attached group
 * @size: sizeof this structure
 * @flags: 0
 * @name: of the group (out, as is all below)
 * @group_id: identity of the group
 * @node_id: this node
 * @role: RAFT_ROLE_*
 * @term: current term
 * @vote: voted for in @term, 0 if none
 * @leader: node id, 0 if unknown
 * @first: first index in the log
 * @last: last index in the log; it may not be committed
 * @durable: last index on the disk of this node
 * @commit: commit index
 * @applied: applied index
 * @incarnation: this boot
 * @pending: own proposals that are undecided
 * @failed: RAFT_FAILED_*
 * @error: errno of RAFT_FAILED_DISK, positive
 * @start_flags: RAFT_START_*, as in force
 * @log_size: bytes of the log
 * @log_room: bytes that are free in it
 * @events: counter of role, term, leader, membership and failure changes
 * @election_timeout_ms: as in force
 * @heartbeat_ms: as in force
 * @timer_late_max_ns: the longest delay between a deadline of this group and its handling
 * @msgs_in: messages taken; several may share a UDP packet
 * @msgs_out: messages sent; the same
 * @msgs_bad: datagrams refused: garbage, another group, wrong node
 * @send_errors: messages that the network layer refused
 * @conflicts: messages that contradicted a committed entry and were refused: an alarm, a
 *	node lost data or somebody forges messages
 * @dup_id_seen: datagrams of another node that has this node's id: stop one of the two
 * @disk_writes: writes done to the log
 * @disk_bytes: bytes in them
 * @n_peers: room in @peers (in), members (out)
 * @peer_size: sizeof(struct raft_ioc_peer)
 * @peers: user pointer to an array of struct raft_ioc_peer, or 0
 * @config_index: log index of the configuration in force, 0 for the initial one
 * @state: RAFT_STATUS_*
 * @member_flags: RAFT_MEMBER_* of this node
 * @catching_up: leader only: node that is to vote when it has caught up, else 0
 * @round: leader only: its round of catching up, from 1; 0: several nodes are to be added
 *	at once, and the leader waits to hear from this one
 * @transferring: leader only: node that is to lead, else 0
 * @priority: as in force
 * @lease_drift_ppm: as in force
 * @max_inflight: as in force
 * @lease_left_ns: leader only: how long its lease lasts from now, 0 if it has none
 * @read_rounds: leader only: heartbeat rounds that were sent for read barriers
 * @max_inflight_bytes: as in force
 * @max_batch: as in force
 * @max_uncommitted: as in force
 * @propose_timeout_ms: as in force
 * @sessions: of clients that are open
 * @listen: where this node listens, member or not
 * @given_up: the last node whose addition was given up, until it votes or is tried again,
 *	else 0
 * @given_up_why: RAFT_GIVEN_UP_*, 0 without @given_up
 * @given_up_index: log index of the configuration by which it was given up
 * @reach: the entries after @last up to here were damaged or lost on this node, or were
 *	committed before it came with an empty log.  Until a leader has sent them, the
 *	node does not lead, and votes only for nodes that have them.  0: nothing is missing
 * @snapshot: last index in the snapshot, 0 if there is none
 * @snapshot_bytes: of it, those of the kernel included
 * @coming: last index in a snapshot that is being received or taken, 0 if there is none
 * @coming_bytes: of it that are here
 * @coming_total: of it in all, 0 if not known yet
 * @snapshot_flags: RAFT_SNAPSHOT_*
 * @snapshot_at: as in force
 * @retain_entries: as in force
 * @retain_bytes: as in force
 * @memory: as in force
 * @memory_used: bytes of entries that are in memory, counted as for @memory
 * @window: first index in memory; earlier entries are only on disk
 * @state_gid: as in force
 * @reserved: 0
 * @disk_last_ns: how long the last write to the log took until it was durable
 * @disk_max_ns: the slowest one since the start
 * @disk_busy_ns: how long the one under way has taken so far, 0 if there is none
 * @n_keys: keys of the group; 0 is the same as one that is none
 * @foreign_key: id of the last key that came and is not here, 0 if none did.  Anybody can
 *	have sent it
 * @keys: their ids, the one to send with first.  0: none, datagrams without a key
 * @keys_refused: datagrams refused for their key: another one, none, a wrong tag, or a copy
 * @timers_late: deadlines that were handled more than a tenth of the election timeout late
 * @history: name of the history that the log belongs to, 0 while unknown
 */
struct raft_ioc_status {
	__u32 size;
	__u32 flags;
	char name[RAFT_NAME_LEN];
	__u64 group_id;
	__u32 node_id;
	__u32 role;
	__u64 term;
	__u32 vote;
	__u32 leader;
	__u64 first;
	__u64 last;
	__u64 durable;
	__u64 commit;
	__u64 applied;
	__u64 incarnation;
	__u32 pending;
	__u32 failed;
	__s32 error;
	__u32 start_flags;
	__u64 log_size;
	__u64 log_room;
	__u64 events;
	__u32 election_timeout_ms;
	__u32 heartbeat_ms;
	__u64 timer_late_max_ns;
	__u64 msgs_in;
	__u64 msgs_out;
	__u64 msgs_bad;
	__u64 send_errors;
	__u64 conflicts;
	__u64 dup_id_seen;
	__u64 disk_writes;
	__u64 disk_bytes;
	__u32 n_peers;
	__u32 peer_size;
	__aligned_u64 peers;
	__u64 config_index;
	__u32 state;
	__u32 member_flags;
	__u32 catching_up;
	__u32 round;
	__u32 transferring;
	__u32 priority;
	__u32 lease_drift_ppm;
	__u32 max_inflight;
	__u64 lease_left_ns;
	__u64 read_rounds;
	__u32 max_inflight_bytes;
	__u32 max_batch;
	__u64 max_uncommitted;
	__u32 propose_timeout_ms;
	__u32 sessions;
	struct raft_ioc_member listen;
	__u32 given_up;
	__u32 given_up_why;
	__u64 given_up_index;
	__u64 reach;
	__u64 snapshot;
	__u64 snapshot_bytes;
	__u64 coming;
	__u64 coming_bytes;
	__u64 coming_total;
	__u32 snapshot_flags;
	__u32 snapshot_at;
	__u64 retain_entries;
	__u64 retain_bytes;
	__u64 memory;
	__u64 memory_used;
	__u64 window;
	__u32 state_gid;
	__u32 reserved;
	__u64 disk_last_ns;
	__u64 disk_max_ns;
	__u64 disk_busy_ns;
	__u32 n_keys;
	__u32 foreign_key;
	__u32 keys[RAFT_KEYS_MAX];
	__u64 keys_refused;
	__u64 timers_late;
	__u64 history;
};

#define RAFT_SNAPSHOT_FILES	0x1	/* there are files for them */
#define RAFT_SNAPSHOT_TAKING	0x2	/* @coming is being taken here */
#define RAFT_SNAPSHOT_WANTED	0x4	/* the state machine is asked for one */
/* The last one is damaged or gone: another one is fetched. */
#define RAFT_SNAPSHOT_DAMAGED	0x8
#define RAFT_SNAPSHOT_STATE_MACHINE 0x10	/* a state machine depends on the log */
/* The leader has dropped commands that the state machine needs, so its snapshot was refused. */
#define RAFT_SNAPSHOT_REFUSED	0x20

#define RAFT_IOC_TYPE		0xBB
#define RAFT_IOC_FEATURES	_IOWR(RAFT_IOC_TYPE, 0x00, struct raft_ioc_features)
#define RAFT_IOC_START		_IOW(RAFT_IOC_TYPE, 0x01, struct raft_ioc_start)
#define RAFT_IOC_STOP		_IOW(RAFT_IOC_TYPE, 0x02, struct raft_ioc_name)
#define RAFT_IOC_ATTACH		_IOW(RAFT_IOC_TYPE, 0x03, struct raft_ioc_name)
#define RAFT_IOC_PROPOSE	_IOWR(RAFT_IOC_TYPE, 0x04, struct raft_ioc_propose)
#define RAFT_IOC_WAIT		_IOWR(RAFT_IOC_TYPE, 0x05, struct raft_ioc_wait)
#define RAFT_IOC_STATUS		_IOWR(RAFT_IOC_TYPE, 0x06, struct raft_ioc_status)
#define RAFT_IOC_MEMBERS	_IOWR(RAFT_IOC_TYPE, 0x07, struct raft_ioc_members)
#define RAFT_IOC_TRANSFER	_IOWR(RAFT_IOC_TYPE, 0x08, struct raft_ioc_transfer)
#define RAFT_IOC_READ		_IOWR(RAFT_IOC_TYPE, 0x09, struct raft_ioc_read)
#define RAFT_IOC_SET		_IOW(RAFT_IOC_TYPE, 0x0a, struct raft_ioc_set)
#define RAFT_IOC_SESSION	_IOWR(RAFT_IOC_TYPE, 0x0b, struct raft_ioc_session)
#define RAFT_IOC_APPLIED	_IOW(RAFT_IOC_TYPE, 0x0c, struct raft_ioc_applied)
#define RAFT_IOC_JOIN		_IOWR(RAFT_IOC_TYPE, 0x0d, struct raft_ioc_join)
#define RAFT_IOC_SNAPSHOT	_IOWR(RAFT_IOC_TYPE, 0x0e, struct raft_ioc_snapshot)
#define RAFT_IOC_SNAPSHOT_OPEN	_IOWR(RAFT_IOC_TYPE, 0x0f, struct raft_ioc_snapshot_open)
#define RAFT_IOC_PROPOSE_BATCH	_IOW(RAFT_IOC_TYPE, 0x10, struct raft_ioc_propose_batch)
#define RAFT_IOC_FENCE		_IOWR(RAFT_IOC_TYPE, 0x11, struct raft_ioc_fence)
#define RAFT_IOC_CANCEL		_IOWR(RAFT_IOC_TYPE, 0x15, struct raft_ioc_cancel)

#endif /* _UAPI_LINUX_RAFT_H */
