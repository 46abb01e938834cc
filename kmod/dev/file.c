// SPDX-License-Identifier: GPL-2.0
/*
 * file.c - an open /dev/raft: its group and its cursor.
 *
 * Owns struct raft_file.  Any process may enter, many at once on one file, and may sleep.
 * Never touches a core: it reads applied entries, which never change.
 *
 * A file finds groups in the network namespace in which it was opened, wherever it is
 * passed to.  It does not keep that namespace alive, or a file that is open elsewhere
 * would keep a deleted one running for ever.  It holds the memory of the namespace only,
 * and each look-up first asks whether the namespace lives.  The group itself is
 * referenced, so that its end can be reported, and what is left can be read.
 *
 * A file attaches once, for good.  poll() and epoll watch the group as
 * long as the file is open, so the group must not change under them.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/kobject_ns.h>
#include <linux/memcontrol.h>
#include <linux/mutex.h>
#include <linux/poll.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>
#include <linux/seq_file.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include <linux/uio.h>
#include <net/net_namespace.h>

#include "compat.h"
#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"

/* Small records reach user space in runs, because each copy has a high fixed cost. */
#define RUN_BYTES	SZ_4K
#define RUN_COMMAND_MAX	512
#define RUN_RECORDS_MIN	8	/* Fewer do not pay for the buffer. */

/**
 * struct raft_file - an open /dev/raft
 * @lock: held while records are copied or read from the disk, never while waiting for
 *	new ones.  That may take long, so only read() and lseek() wait for it, killably
 * @net: constant: namespace of the opener; memory only, it may be dead
 * @group: set once, by cmpxchg(): attached to, referenced; NULL until the first use
 * @boot: without a lock: the boot of the node that gave this file its last serial, 0: none
 * @cursor: [lock] next index to read; poll() and fdinfo look at it without
 * @until: [lock] at -EAGAIN: index that must be applied before there is more
 * @jump: [lock] if entries at @cursor are gone, go on with the snapshot; else say
 *	first that they were overtaken
 * @lookup: [lock] entries that were read from the disk, NULL if it has caught up
 * @watcher: for all pollers of the file
 * @fit: the last RAFT_IOC_FIT on this file
 * @ticket: its place in the queue for room, for calls that must not block
 * @prefetch: fills @lookup for a reader that must not sleep
 * @memcg: the opener's cgroup, which is charged for the buffers of @prefetch
 * @prefetch_error: [lock] of @prefetch, for the next such read
 * @sessions: without a lock: attached with RAFT_ATTACH_SESSIONS
 * @machine: [group->pub_lock] attached with RAFT_ATTACH_STATE_MACHINE
 * @signs: the RAFT_SIGN_* that this file has shown
 */
struct raft_file {
	struct mutex lock; /* see above */
	struct net *net;
	struct raft_group *group;
	u64 boot;
	u64 cursor;
	u64 until;
	bool jump;
	struct raft_lookup *lookup;
	struct raft_watcher watcher;
	struct raft_fit_report fit;
	struct raft_ticket ticket;
	struct work_struct prefetch;
	struct mem_cgroup *memcg;
	int prefetch_error;
	bool sessions;
	bool machine;
	atomic_t signs;
};

/* The group @name of the namespace that @rf was opened in, referenced, or NULL. */
static struct raft_group *file_find(struct raft_file *rf, const char *name)
{
	struct raft_group *g;

	/* A dead namespace has stopped its groups and freed their list. */
	if (!maybe_get_net(rf->net))
		return NULL;
	g = raft_netns_find(rf->net, name);
	put_net(rf->net);
	return g;
}

/* Takes the reference on @g.  Returns the group that @rf is attached to afterwards. */
static struct raft_group *file_set(struct raft_file *rf, struct raft_group *g)
{
	struct raft_group *old = cmpxchg(&rf->group, NULL, g);

	if (!old)
		return g;
	raft_group_put(g);
	return old;
}

/**
 * raft_file_group() - the group an open file speaks to
 * @file: an open /dev/raft; attached to the only group of its namespace if it is not
 *	attached yet
 *
 * Return: the group, valid as long as @file is open; or ERR_PTR(-ENODEV).
 */
struct raft_group *raft_file_group(struct file *file)
{
	struct raft_file *rf = file->private_data;
	struct raft_group *g = READ_ONCE(rf->group);

	if (g)
		return g;
	g = file_find(rf, NULL);
	return g ? file_set(rf, g) : ERR_PTR(-ENODEV);
}

/**
 * raft_file_attach() - attach an open file to a group
 * @file: an open /dev/raft
 * @name: of a group, or "": the only one
 *
 * Return: 0, also if it is attached to this group already; -ENODEV: no such
 * group, or more than one and no name; -EBUSY: attached to another group.
 */
int raft_file_attach(struct file *file, const char *name)
{
	struct raft_file *rf = file->private_data;
	struct raft_group *g = file_find(rf, name);

	if (!g)
		return -ENODEV;
	return file_set(rf, g) == g ? 0 : -EBUSY;
}

/* Handle RAFT_ATTACH_SESSIONS. */
void raft_file_show_sessions(struct file *file)
{
	struct raft_file *rf = file->private_data;

	WRITE_ONCE(rf->sessions, true);
}

static int may_be_machine(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return file->f_mode & FMODE_WRITE ? raft_may_apply(rf->group) : -EBADF;
}

/* Handle RAFT_ATTACH_STATE_MACHINE for an attached file. */
int raft_file_declare_machine(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return may_be_machine(file) ?: raft_state_machine_attach(rf->group, &rf->machine);
}

bool raft_file_is_machine(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return READ_ONCE(rf->machine);
}

/* Has the file declared itself a state machine, or shown a sign of one? */
bool raft_file_acts_as_machine(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return READ_ONCE(rf->machine) || atomic_read(&rf->signs);
}

/* An attached file behaves like a state machine.  @sign is one of RAFT_SIGN_*. */
void raft_file_note_sign(struct file *file, u32 sign)
{
	struct raft_file *rf = file->private_data;

	if (!(atomic_read(&rf->signs) & sign))
		atomic_or(sign, &rf->signs);
	if (!READ_ONCE(rf->group->machine.known) && !may_be_machine(file))
		raft_state_machine_infer(rf->group, atomic_read(&rf->signs));
}

/**
 * raft_file_note_boot() - remember which boot numbered the last proposal of a file
 * @file: an open /dev/raft that is attached
 * @boot: the boot, 0 if no proposal got a serial
 */
void raft_file_note_boot(struct file *file, u64 boot)
{
	struct raft_file *rf = file->private_data;

	/* Threads may share the file, so its cache line is written only for a change. */
	if (boot > READ_ONCE(rf->boot))
		WRITE_ONCE(rf->boot, boot);
}

/**
 * raft_file_boot() - the boot whose serials the user of a file means
 * @file: an open /dev/raft that is attached
 *
 * Return: the boot that gave the file its last serial; without one, the present boot.
 */
u64 raft_file_boot(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return READ_ONCE(rf->boot) ?: READ_ONCE(rf->group->incarnation);
}

struct raft_fit_report *raft_file_fit_report(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return &rf->fit;
}

struct raft_ticket *raft_file_ticket(struct file *file)
{
	struct raft_file *rf = file->private_data;

	return &rf->ticket;
}

/* Describe a call that proposes @n @commands on @file.  The caller may add flags. */
struct raft_proposing raft_file_proposing(struct file *file, struct raft_command *commands, u32 n)
{
	return (struct raft_proposing) {
		.commands = commands,
		.n = n,
		.flags = file->f_flags & O_NONBLOCK ? RAFT_PROPOSE_NONBLOCK : 0,
		.ticket = raft_file_ticket(file),
	};
}

/**
 * raft_file_entry() - an applied entry, likely one that was read just now
 * @file: an open /dev/raft that is attached
 * @index: of the entry
 * @e: a copy; its payload is a reference that the caller puts
 *
 * Return: see raft_lookup(); -EINTR: killed while others read.
 */
int raft_file_entry(struct file *file, u64 index, struct raft_entry *e)
{
	struct raft_file *rf = file->private_data;
	int err;

	if (mutex_lock_killable(&rf->lock))
		return -EINTR;
	err = raft_lookup(rf->group, &rf->lookup, index, e);
	mutex_unlock(&rf->lock);
	return err;
}

/* The snapshot that has the entries at the cursor. */
static int file_jump(struct raft_file *rf, struct raft_entry *e, u64 *index)
{
	struct raft_snapshot of;

	lockdep_assert_held(&rf->lock);

	/* It was current before the entries went. */
	if (WARN_ON_ONCE(!raft_snapshots_current(rf->group->snapshots, &of) ||
			 of.index < rf->cursor))
		return -EIO;
	/* One that came from a leader is about to be taken over. */
	rf->until = of.index;
	if (of.index > raft_group_applied(rf->group))
		return -EINPROGRESS;
	if (raft_snapshot_is_bare(&of))
		return -EOPNOTSUPP;
	if (!rf->jump)
		return -EPIPE;
	*index = of.index;
	*e = (struct raft_entry) {
		.type = RAFT_ENTRY_CHUNK,
		.term = of.term,
	};
	return 0;
}

/*
 * Moves the cursor to the next command, over no-ops and dropped duplicates, and lends its
 * entry with a reference on the payload.  *@index is that of the record.  An entry of type
 * RAFT_ENTRY_CHUNK stands for all entries that only a snapshot has.
 *
 * -EAGAIN: the end of what is applied.  -EPIPE: compaction overtook the cursor.
 * -EINPROGRESS: the next entries are gone, and their snapshot is not published yet.
 * -EOPNOTSUPP: a witness has no commands.  -EBUSY: with @nowait, the entry is only on the disk.
 * Other errors: see raft_lookup().
 */
static int file_next(struct raft_file *rf, bool nowait, struct raft_entry *e, u64 *index)
{
	struct raft_group *g = rf->group;
	u64 applied = raft_group_applied(g);
	int err;

	lockdep_assert_held(&rf->lock);

	while (rf->cursor <= applied) {
		if (rf->cursor < READ_ONCE(g->floor))
			return file_jump(rf, e, index);
		if (nowait && !raft_lookup_is_cached(g, rf->lookup, rf->cursor))
			return -EBUSY;
		err = raft_lookup(g, &rf->lookup, rf->cursor, e);
		if (err == -ENOENT)	/* gone in this moment */
			return file_jump(rf, e, index);
		if (err)
			return err;
		if (raft_entry_is_bare(e))
			return -EOPNOTSUPP;
		if (e->type == RAFT_ENTRY_COMMAND &&
		    (e->flags & RAFT_ENTRY_APPLIED)) {
			*index = rf->cursor;
			return 0;
		}
		if (e->payload)
			raft_payload_put(e->payload);
		if (fatal_signal_pending(current))
			return -EINTR;
		WRITE_ONCE(rf->cursor, rf->cursor + 1);
		cond_resched();
	}
	/* What comes after this is in memory. */
	raft_lookup_free(rf->lookup);
	rf->lookup = NULL;
	rf->until = rf->cursor;
	return -EAGAIN;
}

static void file_prefetch(struct work_struct *work)
{
	struct raft_file *rf = container_of(work, struct raft_file, prefetch);
	struct mem_cgroup *memcg = set_active_memcg(rf->memcg);
	struct raft_entry e;
	u64 index;
	int err;

	mutex_lock(&rf->lock);
	err = file_next(rf, false, &e, &index);
	rf->prefetch_error = err == -EIO || err == -ENOMEM ? err : 0;
	mutex_unlock(&rf->lock);
	if (!err)
		raft_payload_put(e.payload);
	set_active_memcg(memcg);
	wake_up_all(&rf->watcher.wait);
}

struct record_head {
	struct raft_record rec;
	struct raft_record_session session;	/* Only with RAFT_ATTACH_SESSIONS. */
};

static inline void head_fill(struct record_head *h, u64 index, const struct raft_entry *e,
			     bool sessions)
{
	h->rec = (struct raft_record) {
		.size = sessions ? sizeof(*h) : sizeof(h->rec),
		.len = e->len,
		.index = index,
		.term = e->term,
		.origin = e->origin,
		.incarnation = e->incarnation,
		.serial = e->serial,
		.flags = e->type == RAFT_ENTRY_CHUNK ? RAFT_RECORD_SNAPSHOT : 0,
	};
	h->session = (struct raft_record_session) { e->client, e->client_serial };
}

/* Copies one record out: header, command, zeros up to a multiple of 8. */
static int copy_record(u64 index, const struct raft_entry *e, bool sessions, struct iov_iter *to)
{
	const struct raft_payload *payload = e->payload;
	size_t pad = ALIGN(e->len, 8) - e->len;
	struct record_head h;

	head_fill(&h, index, e, sessions);
	if (iov_iter_count(to) < h.rec.size + e->len + pad)
		return -EINVAL;
	if (copy_to_iter(&h, h.rec.size, to) != h.rec.size)
		return -EFAULT;
	if (e->len && copy_to_iter(payload->data, e->len, to) != e->len)
		return -EFAULT;
	if (pad && iov_iter_zero(pad, to) != pad)
		return -EFAULT;
	return 0;
}

/* Fill @run with the small commands from *@index on that are in memory.  Returns the bytes. */
static size_t run_fill(struct raft_file *rf, u64 *index, void *run, size_t room)
{
	u64 applied = raft_group_applied(rf->group);
	bool sessions = READ_ONCE(rf->sessions);
	size_t len = 0;

	rcu_read_lock();
	for (; *index <= applied; ++*index) {
		const struct raft_entry *e = raft_group_entry_rcu(rf->group, *index);
		const struct raft_payload *payload;
		struct record_head *h = run + len;

		if (!e || e->type != RAFT_ENTRY_COMMAND || !(e->flags & RAFT_ENTRY_APPLIED) ||
		    !e->len || e->len > RUN_COMMAND_MAX ||
		    len + sizeof(*h) + ALIGN(e->len, 8) > room)
			break;
		payload = e->payload;
		head_fill(h, *index, e, sessions);
		len += h->rec.size;
		memset(run + len + ALIGN(e->len, 8) - 8, 0, 8);
		memcpy(run + len, payload->data, e->len);
		len += ALIGN(e->len, 8);
	}
	rcu_read_unlock();
	return len;
}

/*
 * Copy one run of records, through the buffer *@run, which the caller frees.  Any special case,
 * including a bad address, is left to file_next() and copy_record().
 */
static void copy_run(struct raft_file *rf, void **run, struct iov_iter *to)
{
	u64 next = rf->cursor;
	size_t len, copied;

	if (!*run && next + RUN_RECORDS_MIN <= raft_group_applied(rf->group) &&
	    iov_iter_count(to) >= RUN_BYTES / 2)
		*run = kmalloc(RUN_BYTES, GFP_NOWAIT | __GFP_ACCOUNT | __GFP_NOWARN);
	if (!*run)
		return;
	len = run_fill(rf, &next, *run, min_t(size_t, RUN_BYTES, iov_iter_count(to)));
	copied = copy_to_iter(*run, len, to);
	if (copied == len)
		WRITE_ONCE(rf->cursor, next);
	else
		iov_iter_revert(to, copied);
}

/*
 * As many whole records as fit.  The cursor passes a record only when all of it
 * was copied, so an error in the middle repeats that one.
 */
static ssize_t read_records(struct raft_file *rf, struct iov_iter *to, bool nowait)
{
	size_t room = iov_iter_count(to);
	struct raft_entry e;
	ssize_t done = 0;
	void *run = NULL;
	u64 index;
	int err;

	lockdep_assert_held(&rf->lock);

	while (!(err = file_next(rf, nowait, &e, &index))) {
		err = copy_record(index, &e, READ_ONCE(rf->sessions), to);
		if (e.payload)
			raft_payload_put(e.payload);
		if (err)
			break;
		WRITE_ONCE(rf->cursor, index + 1);
		rf->jump = false;
		if (e.len <= RUN_COMMAND_MAX)
			copy_run(rf, &run, to);
		done = room - iov_iter_count(to);
		if (fatal_signal_pending(current))
			break;
		cond_resched();
	}
	kfree(run);
	/* Told once, as /dev/kmsg does: the next read is of the snapshot. */
	if (!done && err == -EPIPE)
		rf->jump = true;
	return done ?: err;
}

/**
 * raft_file_read() - copy records out, from the cursor on
 * @file: an open /dev/raft that is attached
 * @to: where to
 * @nowait: return -EAGAIN instead of waiting for the disk or for another reader; a wake-up follows
 * @until: set: at -EAGAIN and -EINPROGRESS there is more once this index is applied
 *
 * Return: bytes; -EAGAIN: there is none yet; -EINPROGRESS: the next one is a snapshot that is about
 * to be published; -EINTR: killed; else see read() in uapi/linux/raft.h.
 */
ssize_t raft_file_read(struct file *file, struct iov_iter *to, bool nowait, u64 *until)
{
	struct raft_file *rf = file->private_data;
	ssize_t ret;

	if (nowait && !mutex_trylock(&rf->lock))
		goto prefetch;
	if (!nowait && mutex_lock_killable(&rf->lock))
		return -EINTR;
	ret = read_records(rf, to, nowait);
	if (ret == -EBUSY && rf->prefetch_error)
		ret = rf->prefetch_error;
	rf->prefetch_error = 0;
	*until = rf->until;
	mutex_unlock(&rf->lock);
	if (ret != -EBUSY)
		return ret;
prefetch:
	queue_work(system_long_wq, &rf->prefetch);
	return -EAGAIN;
}

/**
 * raft_file_has_record() - would raft_file_read() have something to say?
 * @file: an open /dev/raft that is attached
 *
 * Never waits for the disk, nor for a reader that does.
 *
 * Return: true if so, or if only the disk could tell.
 */
bool raft_file_has_record(struct file *file)
{
	struct raft_file *rf = file->private_data;
	u64 cursor = READ_ONCE(rf->cursor);
	struct raft_entry e;
	u64 index;
	int err;

	if (cursor > raft_group_applied(rf->group))
		return false;
	if (!mutex_trylock(&rf->lock))
		return true;
	err = file_next(rf, true, &e, &index);
	mutex_unlock(&rf->lock);
	if (err)
		return err != -EAGAIN && err != -EINPROGRESS;
	if (e.payload)
		raft_payload_put(e.payload);
	return true;
}

/* poll_wait() for an attached file: watch the changes that concern the requested events. */
void raft_file_poll_wait(struct file *file, poll_table *wait)
{
	__poll_t events = poll_requested_events(wait);
	struct raft_file *rf = file->private_data;
	struct raft_watchers *ws = &rf->group->watchers;

	poll_wait(file, &rf->watcher.wait, wait);
	/* Event loops rely on an EPOLLOUT edge for each commit and each new leader. */
	if (events & (EPOLLOUT | EPOLLWRNORM)) {
		raft_watch(ws, &rf->watcher, RAFT_TOPIC_ANY, 0);
		return;
	}
	raft_watch(ws, &rf->watcher, events & EPOLLPRI ? RAFT_TOPIC_EVENT : RAFT_TOPIC_END, 0);
	if (events & (EPOLLIN | EPOLLRDNORM))
		raft_watch(ws, &rf->watcher, RAFT_TOPIC_APPLIED,
			   max_t(u64, READ_ONCE(rf->cursor), raft_group_applied(rf->group) + 1));
}

static void file_move_cursor(struct raft_file *rf, u64 to)
{
	bool beyond_end = max(rf->cursor, to) > raft_group_applied(rf->group) + 1;
	bool moves = to != rf->cursor;

	WRITE_ONCE(rf->cursor, to);
	rf->jump = true;
	/* Pollers must poll again for the new index.  After a keyed wakeup, io_uring would not. */
	if (moves && beyond_end) {
		raft_unwatch(&rf->group->watchers, &rf->watcher, RAFT_TOPIC_APPLIED);
		wake_up_all(&rf->watcher.wait);
	}
}

/**
 * raft_file_seek() - move the cursor
 * @file: an open /dev/raft that is attached
 * @to: an index; 0: stay
 *
 * Return: the cursor; -EINTR: killed while others read.
 */
loff_t raft_file_seek(struct file *file, u64 to)
{
	struct raft_file *rf = file->private_data;
	loff_t ret;

	if (mutex_lock_killable(&rf->lock))
		return -EINTR;
	if (to)
		file_move_cursor(rf, to);
	ret = rf->cursor;
	mutex_unlock(&rf->lock);
	return ret;
}

/**
 * raft_file_show() - the lines of /proc/PID/fdinfo
 * @m: where to
 * @file: an open /dev/raft
 */
void raft_file_show(struct seq_file *m, struct file *file)
{
	const struct raft_file *rf = file->private_data;
	const struct raft_group *g = READ_ONCE(rf->group);

	if (g)
		seq_printf(m, "raft-group:\t%s\nraft-cursor:\t%llu\n",
			   g->params.ioc.name, READ_ONCE(rf->cursor));
}

/**
 * raft_file_open() - open() of /dev/raft
 * @inode: the device
 * @file: attached to nothing yet
 *
 * Return: 0, -ENOMEM.
 */
int raft_file_open(struct inode *inode, struct file *file)
{
	struct raft_file *rf;

	rf = kzalloc(sizeof(*rf), GFP_KERNEL_ACCOUNT);
	if (!rf)
		return -ENOMEM;
	mutex_init(&rf->lock);
	raft_watcher_init(&rf->watcher);
	INIT_WORK(&rf->prefetch, file_prefetch);
	rf->memcg = get_mem_cgroup_from_mm(current->mm);
	rf->cursor = 1;
	rf->jump = true;
	rf->net = raft_tag_to_net(kobj_ns_grab_current(KOBJ_NS_TYPE_NET));
	file->private_data = rf;
	/* The cursor counts log entries, not bytes: pread() has no meaning. */
	file->f_mode &= ~(FMODE_PREAD | FMODE_PWRITE);
	file->f_mode |= FMODE_NOWAIT;
	return 0;
}

/*
 * Each close().  Writes in flight would keep the file of a dead process open until their timeout.
 * A live process may close its descriptor and still expect the completions.
 */
int raft_file_flush(struct file *file, fl_owner_t files)
{
	struct raft_file *rf = file->private_data;
	struct raft_group *g = READ_ONCE(rf->group);

	if (g && current->flags & PF_EXITING)
		raft_async_write_cancel(g->requests, file, files);
	return 0;
}

/**
 * raft_file_release() - the last close() of an open /dev/raft
 * @inode: the device
 * @file: nobody uses it any more
 *
 * Return: 0.
 */
int raft_file_release(struct inode *inode, struct file *file)
{
	struct raft_file *rf = file->private_data;

	cancel_work_sync(&rf->prefetch);
	mem_cgroup_put(rf->memcg);
	raft_lookup_free(rf->lookup);
	if (rf->machine)
		raft_state_machine_detach(rf->group);
	if (rf->group) {
		raft_watcher_end(&rf->group->watchers, &rf->watcher);
		raft_gate_release(rf->group, file);
		raft_fit_withdraw(rf->group, &rf->fit);
		raft_ticket_return(rf->group->requests, &rf->ticket);
		raft_group_put(rf->group);
	}
	kobj_ns_drop(KOBJ_NS_TYPE_NET, raft_net_to_tag(rf->net));
	mutex_destroy(&rf->lock);
	kfree(rf);
	return 0;
}
