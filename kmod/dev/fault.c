// SPDX-License-Identifier: GPL-2.0
/*
 * fault.c - fault injection through the debugfs file "fault", in debug builds.
 *
 * The file accepts commands of the simulator's scenario language.  The writing process parses each
 * line.  Commands that affect the owner thread or its messages (net/fault.c) then run in that
 * thread, through raft_thread_call().
 *
 *   drop TYPE TO COUNT       drop the next messages; COUNT 0: all, TO 0: to all nodes
 *   undrop                   remove all drop rules
 *   hold NAME TYPE TO COUNT  hold messages
 *   release NAME             send the held messages, and hold no more
 *   replay NAME              send copies of the held messages
 *   link TO up|down          a link that is down loses messages before any rule sees them.
 *			      TO need not be a member yet
 *   pause, resume            suspend or resume the thread; its clock keeps running
 *   late MS                  stall the thread for MS ms after it has read the sockets
 *   late-applied MS          stall it after the next step that applies entries or a snapshot
 *   elect                    expire the election timeout now
 *   crash [torn]             halt without flushing; after that only "stop" works
 *   rtnl MS                  hold the network lock for MS ms, as a busy driver does
 *   scrub MS                 make a step of the scrub now, and then every MS ms
 *   compact INDEX            drop the log up to INDEX
 *   flip INDEX               flip a bit in the last byte of that command, in memory
 *   flip-crc INDEX           flip a bit in its cached checksum instead
 *   snapshot-crash STEP      stop at this step of making a snapshot current: 1 before its
 *			      data is synced, 2 before its header is written, 3 before that is
 *			      synced, 4 before the core is told, 5 before the log is compacted
 *   stall NS | error | full | sync | unread | corrupt N | nosync | unordered | disk-ok
 *			      disk faults, see raft_wal_fault()
 */
#include <linux/debugfs.h>
#include <linux/delay.h>
#include <linux/kernel.h>
#include <linux/module.h>
#include <linux/rtnetlink.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "compat.h"
#include "raft_dev.h"
#include "group/owner.h"
#include "lib/payload.h"
#include "snapshot/raft_snapshot.h"
#include "net/raft_net.h"

/* Name of the enabled mutant (see tests/mutants), or NULL. */
char *raft_mutant;
EXPORT_SYMBOL_GPL(raft_mutant);	/* KUnit cases include headers with mutants */
module_param_named(mutant, raft_mutant, charp, 0444);
MODULE_PARM_DESC(mutant, "a mutant, to show that tests find it");

/* A parsed line, for the owner thread. */
struct fault_line {
	struct raft_group_priv *p;
	char word[16];
	char arg[4][RAFT_FAULT_NAME];
	int n;
};

/* Return the message type named @word, 0 for "any", or -EINVAL. */
static int parse_type(const char *word)
{
	int type;

	if (!strcmp(word, "any"))
		return 0;
	for (type = 1; type < RAFT_MSG_TYPES; type++)
		if (!strcmp(word, raft_msg_name(type)))
			return type;
	return -EINVAL;
}

/* Add a rule that drops messages, or that holds them if @name is not empty. */
static int drop(struct raft_link *link, const char *name, char (*arg)[RAFT_FAULT_NAME])
{
	int type = parse_type(arg[0]);
	u32 to, count;

	if (type < 0 || kstrtou32(arg[1], 10, &to) ||
	    kstrtou32(arg[2], 10, &count))
		return -EINVAL;
	return raft_net_drop(link, name, type, to, count);
}

static int set_link(struct raft_link *link, const char *to, const char *how)
{
	bool down = !strcmp(how, "down");
	u32 id;

	if (kstrtou32(to, 10, &id) || !id || (!down && strcmp(how, "up")))
		return -EINVAL;
	return raft_net_cut(link, id, down);
}

static int flip(struct raft *core, const char *arg, bool checksum)
{
	const struct raft_entry *e;
	struct raft_payload *payload;
	u64 index;

	if (kstrtou64(arg, 10, &index))
		return -EINVAL;
	e = raft_entry_at(core, index);
	if (!e || !e->payload)
		return -ENOENT;
	payload = e->payload;
	if (checksum)
		payload->crc ^= 1;
	else
		payload->data[e->len - 1] ^= 1;
	return 0;
}

/* Execute a parsed command in the owner thread. */
static int run_line(void *arg)
{
	struct fault_line *l = arg;
	struct raft_group_priv *p = l->p;

	if (!p->attached)
		return -ESHUTDOWN;
	raft_wakeup_resched(&p->wakeup);
	if (!strcmp(l->word, "drop") && l->n == 3)
		return drop(&p->link, "", l->arg);
	if (!strcmp(l->word, "hold") && l->n == 4)
		return drop(&p->link, l->arg[0], l->arg + 1);
	if (!strcmp(l->word, "release") && l->n == 1)
		return raft_net_release(&p->link, l->arg[0], true);
	if (!strcmp(l->word, "replay") && l->n == 1)
		return raft_net_release(&p->link, l->arg[0], false);
	if (!strcmp(l->word, "link") && l->n == 2)
		return set_link(&p->link, l->arg[0], l->arg[1]);
	if (!strcmp(l->word, "flip") && l->n == 1)
		return flip(p->core, l->arg[0], false);
	if (!strcmp(l->word, "flip-crc") && l->n == 1)
		return flip(p->core, l->arg[0], true);
	if (!strcmp(l->word, "late") && l->n == 1)
		return kstrtou32(l->arg[0], 10, &p->owner->late_ms);
	if (!strcmp(l->word, "late-applied") && l->n == 1)
		return kstrtou32(l->arg[0], 10, &p->owner->late_applied_ms);
	if (l->n)
		return -EINVAL;
	if (!strcmp(l->word, "elect"))
		return raft_owner_elect(p);
	if (!strcmp(l->word, "undrop"))
		raft_net_undrop(&p->link);
	else if (!strcmp(l->word, "pause"))
		raft_net_pause(&p->link, true);
	else if (!strcmp(l->word, "resume"))
		raft_net_pause(&p->link, false);
	else
		return -EINVAL;
	return 0;
}

/* Simulate a power failure: writes that have not started are lost. */
static int crash(struct raft_group *g, const struct fault_line *l)
{
	struct raft_wal *wal;

	if (l->n > 1 || (l->n && strcmp(l->arg[0], "torn")))
		return -EINVAL;
	raft_group_detach(g);
	wal = raft_group_take_wal(g);
	if (!wal)
		return -ESHUTDOWN;
	raft_wal_crash(wal, l->n);
	return 0;
}

/* Compact the log.  Scenarios take a snapshot and compact in two separate commands. */
static int compact(struct raft_group *g, const struct fault_line *l)
{
	u64 to;

	if (!g->snapshots || l->n != 1 || kstrtou64(l->arg[0], 10, &to))
		return -EINVAL;
	return raft_snapshot_compact(g, to);
}

static int snapshot_crash(struct raft_group *g, const struct fault_line *l)
{
	u32 step;

	if (!g->snapshots || l->n != 1 || kstrtou32(l->arg[0], 10, &step))
		return -EINVAL;
	WRITE_ONCE(g->snapshots->crash_at, step);
	return 0;
}

static int hold_rtnl(const struct fault_line *l)
{
	u32 ms;

	if (l->n != 1 || kstrtou32(l->arg[0], 10, &ms))
		return -EINVAL;
	rtnl_lock();
	msleep(ms);
	rtnl_unlock();
	return 0;
}

/*
 * Inject a disk fault.  @g->wal stays valid, because raft_group_close() runs only after the debugfs
 * file is removed, and tests never write "crash" concurrently.
 */
static int disk(struct raft_group *g, const struct fault_line *l)
{
	const char *what = l->word;
	u64 arg = 0;
	int err;

	if (!g->wal)
		return -ESHUTDOWN;
	if (!strcmp(what, "disk-ok"))
		what = "ok";
	if (l->n > 1 || (l->n && kstrtou64(l->arg[0], 10, &arg)))
		return -EINVAL;
	err = raft_wal_fault(g->wal, what, arg);
	/* Snapshots are on the same disk as the log. */
	if (!err && g->snapshots && !strcmp(what, "stall"))
		raft_snapshot_stall(g->snapshots, arg ?: U64_MAX);
	if (!err && g->snapshots && !strcmp(what, "ok"))
		raft_snapshot_stall(g->snapshots, 0);
	return err;
}

static int hurry_scrub(struct raft_group *g, const struct fault_line *l)
{
	struct raft_group_priv *p = g->priv;
	u32 ms;

	if (l->n != 1 || kstrtou32(l->arg[0], 10, &ms))
		return -EINVAL;
	if (!p->fetch.wq)
		return -ESHUTDOWN;
	WRITE_ONCE(p->scrub.interval, msecs_to_jiffies(ms));
	mod_delayed_work(p->fetch.wq, &p->scrub.work, 0);
	return 0;
}

static bool is_disk(const char *word)
{
	return !strcmp(word, "stall") || !strcmp(word, "error") ||
	       !strcmp(word, "full") || !strcmp(word, "corrupt") ||
	       !strcmp(word, "sync") || !strcmp(word, "unread") ||
	       !strcmp(word, "nosync") || !strcmp(word, "unordered") ||
	       !strcmp(word, "disk-ok");
}

/**
 * raft_fault_command - carry out one line of the file "fault"
 * @g: the group
 * @line: the command line; modified during parsing
 *
 * Context: a process, may sleep.
 * Return: 0; -EINVAL: unknown command or argument; -ENOENT: no such name, node or record;
 *	-ESHUTDOWN: the node has crashed or is stopping; -ENOSPC: too many rules; -ENOMEM; an I/O
 *	error from "corrupt".
 */
static int raft_fault_command(struct raft_group *g, char *line)
{
	struct fault_line l = { .p = g->priv };
	char *word;

	word = strsep(&line, " ");
	if (strscpy(l.word, word, sizeof(l.word)) < 0)
		return -EINVAL;
	while ((word = strsep(&line, " "))) {
		if (!*word)
			continue;
		if (l.n == ARRAY_SIZE(l.arg) ||
		    strscpy(l.arg[l.n++], word, RAFT_FAULT_NAME) < 0)
			return -EINVAL;
	}
	if (!strcmp(l.word, "crash"))
		return crash(g, &l);
	if (!strcmp(l.word, "compact"))
		return compact(g, &l);
	if (!strcmp(l.word, "snapshot-crash"))
		return snapshot_crash(g, &l);
	if (!strcmp(l.word, "rtnl"))
		return hold_rtnl(&l);
	if (!strcmp(l.word, "scrub"))
		return hurry_scrub(g, &l);
	if (is_disk(l.word))
		return disk(g, &l);
	return raft_thread_call(g->priv->wakeup.thread, run_line, &l);
}

struct fault_show {
	struct raft_group_priv *p;
	struct seq_file *m;
};

static int show_rules(void *arg)
{
	struct fault_show *s = arg;

	seq_printf(s->m, "paused %d\nattached %d\nscrubs %llu\n", raft_net_paused(&s->p->link),
		   s->p->attached, READ_ONCE(s->p->scrub.steps));
	raft_net_show_faults(&s->p->link, s->m);
	return 0;
}

/* Reading the file "fault" lists the faults in force. */
static int raft_fault_show(struct seq_file *m, void *unused)
{
	struct raft_group *g = m->private;
	struct fault_show s = { .p = g->priv, .m = m };

	return raft_thread_call(g->priv->wakeup.thread, show_rules, &s);
}

static int show_log(void *arg)
{
	struct fault_show *s = arg;
	const struct raft_entry *e;
	u64 i, last;

	raft_status(s->p->core, &s->p->st);
	last = s->p->st.last;
	for (i = s->p->st.first; i <= last && !seq_has_overflowed(s->m); i++) {
		e = raft_entry_at(s->p->core, i);
		if (!e)
			seq_printf(s->m, "%llu %llu on disk\n", i,
				   raft_term_at(s->p->core, i));
		else
			seq_printf(s->m, "%llu %llu %u %u %llu %llu %u %u\n", i,
				   e->term, e->type, e->origin, e->incarnation,
				   e->serial, e->len, e->flags);
	}
	return 0;
}

/*
 * The file "core" lists the log, including uncommitted entries.  Each line has: index term type
 * origin incarnation serial length flags.  An evicted entry has only index, term and "on disk".
 */
static int raft_core_show(struct seq_file *m, void *unused)
{
	struct raft_group *g = m->private;
	struct fault_show s = { .p = g->priv, .m = m };

	return raft_thread_call(g->priv->wakeup.thread, show_log, &s);
}
DEFINE_SHOW_ATTRIBUTE(raft_core);

static int raft_fault_file_open(struct inode *inode, struct file *file)
{
	return single_open(file, raft_fault_show, inode->i_private);
}

static ssize_t raft_fault_file_write(struct file *file, const char __user *buf,
				     size_t len, loff_t *pos)
{
	struct raft_group *g = file_inode(file)->i_private;
	char *line;
	int err;

	if (len > PAGE_SIZE)
		return -EINVAL;
	line = memdup_user_nul(buf, len);
	if (IS_ERR(line))
		return PTR_ERR(line);
	err = raft_fault_command(g, strim(line));
	kfree(line);
	return err ?: len;
}

static const struct file_operations raft_fault_fops = {
	.owner = THIS_MODULE,
	.open = raft_fault_file_open,
	.read = seq_read,
	.write = raft_fault_file_write,
	.llseek = seq_lseek,
	.release = single_release,
};

/* Add the files "core" and "fault" to @dir, the debugfs directory of @g. */
void raft_fault_debugfs_add(struct raft_group *g, struct dentry *dir)
{
	debugfs_create_file("core", 0400, dir, g, &raft_core_fops);
	debugfs_create_file("fault", 0600, dir, g, &raft_fault_fops);
}
