// SPDX-License-Identifier: GPL-2.0
/*
 * chardev.c - /dev/raft, and the file operations that it shares with the groups' devices.
 *
 * This file implements the blocking in read(); the state of each open file is in file.c.  The code
 * runs in process context and may sleep.  Several threads may use one file concurrently.  It never
 * accesses the core directly, but proposes through raft_propose_wait().
 *
 * uapi/linux/raft.h says what each call does.
 */
#include <linux/err.h>
#include <linux/fs.h>
#include <linux/miscdevice.h>
#include <linux/module.h>
#include <linux/poll.h>
#include <linux/uio.h>
#include <linux/wait.h>

#include "compat.h"
#include "group/raft_group.h"
#include "lib/payload.h"
#include "raft_dev.h"
#include "snapshot/raft_snapshot.h"

static int wait_applied(struct raft_group *g, u64 index)
{
	struct raft_watchers *ws = &g->watchers;
	struct raft_watcher me;
	int err;

	raft_watcher_init(&me);
	err = wait_event_interruptible(me.wait,
				       raft_watch_until(ws, &me, RAFT_TOPIC_APPLIED, index,
							raft_group_applied(g) >= index ||
							raft_group_ended(g)));
	raft_watcher_end(ws, &me);
	return err;
}

/*
 * Sample the group's state before reading the log, so that a reader gets all applied entries before
 * it learns that the group has stopped or failed.
 */
static ssize_t chardev_read(struct kiocb *iocb, struct iov_iter *to)
{
	struct file *file = iocb->ki_filp;
	struct raft_group *g;
	ssize_t ret;
	u64 until;
	int state;

	if (!iov_iter_count(to))
		return 0;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);
	for (;;) {
		state = raft_group_ended(g);
		ret = raft_file_read(file, to, !state && iocb->ki_flags & IOCB_NOWAIT, &until);
		if (ret != -EAGAIN && ret != -EINPROGRESS)
			return ret;
		if (state || iocb->ki_flags & IOCB_NOWAIT)
			return state ?: -EAGAIN;
		/*
		 * Even with O_NONBLOCK, wait for a snapshot that is about to be published.
		 * Programs treat EAGAIN as the end of the log.
		 */
		if (ret == -EAGAIN && file->f_flags & O_NONBLOCK)
			return ret;
		if (wait_applied(g, until))
			return -ERESTARTSYS;
	}
}

/* Linux AIO stays synchronous: a killed process would wait for its writes, uninterruptibly. */
static bool is_async(struct kiocb *iocb)
{
	return raft_kiocb_is_uring(iocb);
}

static int write_and_wait(struct raft_requests *rq, struct file *file, struct iov_iter *from)
{
	struct raft_command c = {};
	struct raft_proposing in = raft_file_proposing(file, &c, 1);
	u32 len = iov_iter_count(from);
	int err;

	err = raft_propose_begin(rq, &in, raft_payload_footprint(len), 0);
	if (err)
		return err;
	c.payload = raft_payload_alloc(len, GFP_KERNEL);
	if (!c.payload)
		err = -ENOMEM;
	else if (!copy_from_iter_full(c.payload->data, len, from))
		err = -EFAULT;
	else
		err = raft_propose_wait(rq, &in);
	raft_propose_end(rq, &in);
	return err;
}

static ssize_t chardev_write(struct kiocb *iocb, struct iov_iter *from)
{
	struct file *file = iocb->ki_filp;
	size_t len = iov_iter_count(from);
	struct raft_group *g;
	int err;

	if (!len)
		return -EINVAL;
	if (len > RAFT_COMMAND_MAX)
		return -EMSGSIZE;
	/* Only io_uring writes can honor IOCB_NOWAIT.  All others block until the commit. */
	if (iocb->ki_flags & IOCB_NOWAIT && !is_async(iocb))
		return -EOPNOTSUPP;
	g = raft_file_group(file);
	if (IS_ERR(g))
		return PTR_ERR(g);

	if (is_async(iocb))
		return raft_async_write(g->requests, iocb, from);
	err = write_and_wait(g->requests, file, from);
	return err ?: len;
}

/* Set *@to to the target index of a seek, or to 0 to keep the cursor.  Returns 0 or -EINVAL. */
static int seek_index(struct raft_group *g, loff_t off, int whence, u64 *to)
{
	/* An index that is not applied yet is fine: read() waits for it. */
	if (whence == SEEK_SET && off >= 0 && off <= RAFT_MAX_INDEX) {
		*to = max_t(u64, off, 1);
		return 0;
	}
	if (whence == SEEK_SET || off)
		return -EINVAL;

	switch (whence) {
	case SEEK_CUR:
		*to = 0;
		return 0;
	case SEEK_END:
		*to = raft_group_applied(g) + 1;
		return 0;
	case SEEK_DATA:
		*to = READ_ONCE(g->floor);
		return 0;
	default:
		return -EINVAL;
	}
}

static loff_t chardev_llseek(struct file *file, loff_t off, int whence)
{
	struct raft_group *g = raft_file_group(file);
	int err;
	u64 to;

	if (IS_ERR(g))
		return PTR_ERR(g);
	err = seek_index(g, off, whence, &to);
	return err ?: raft_file_seek(file, to);
}

/*
 * Did the program explicitly ask for POLLPRI?  select() and io_uring add POLLPRI to every request,
 * but always together with one of the other bits tested here.
 */
static bool awaits_snapshot_request(const poll_table *wait)
{
	return (poll_requested_events(wait) & (EPOLLPRI | EPOLLNVAL | EPOLLRDNORM | EPOLLWRNORM)) ==
	       EPOLLPRI;
}

/* Return the file's ticket if the caller polls for writing, or NULL. */
static struct raft_ticket *ticket_for_poll(struct file *file, const poll_table *wait)
{
	bool asks = poll_requested_events(wait) & (EPOLLOUT | EPOLLWRNORM);

	return asks && file->f_mode & FMODE_WRITE ? raft_file_ticket(file) : NULL;
}

static __poll_t chardev_poll(struct file *file, poll_table *wait)
{
	struct raft_group *g;
	__poll_t mask = 0;
	int state;

	/* epoll joins the wait queue only in its first call, when the file may have no group. */
	raft_file_poll_wait(file, wait);
	g = raft_file_group(file);
	if (IS_ERR(g))
		return EPOLLERR;

	if (awaits_snapshot_request(wait))
		raft_file_note_sign(file, RAFT_SIGN_POLLS);
	raft_file_watch(file, poll_requested_events(wait));
	state = raft_group_ended(g);
	if (state)
		mask |= EPOLLERR;
	if (state == -ECANCELED)
		mask |= EPOLLHUP;
	if (!state && raft_group_can_propose(g, ticket_for_poll(file, wait)))
		mask |= EPOLLOUT | EPOLLWRNORM;

	if (!state && g->snapshots && READ_ONCE(g->snapshots->wanted))
		mask |= EPOLLPRI;

	if (raft_file_has_record(file))
		mask |= EPOLLIN | EPOLLRDNORM;
	return mask;
}

static int chardev_open(struct inode *inode, struct file *file)
{
	const char *name;

	if (!raft_is_group_device(file))
		return raft_file_open(file, NULL);
	name = raft_group_device_name(iminor(inode));
	return name ? raft_file_open(file, name) : -ENXIO;
}

static const struct file_operations chardev_fops = {
	.owner = THIS_MODULE,
	.open = chardev_open,
	.flush = raft_file_flush,
	.release = raft_file_release,
	.read_iter = chardev_read,
	.write_iter = chardev_write,
	.llseek = chardev_llseek,
	.poll = chardev_poll,
	.unlocked_ioctl = raft_ioctl,
	.compat_ioctl = compat_ptr_ioctl,
#ifdef CONFIG_PROC_FS
	.show_fdinfo = raft_file_show,
#endif
};

static struct miscdevice chardev_misc = {
	.minor = MISC_DYNAMIC_MINOR,
	.name = "raft",
	.fops = &chardev_fops,
	.mode = 0600,
};

/**
 * raft_chardev_init() - register /dev/raft, and the major number of the groups' devices
 *
 * The device can be opened before this returns, so the rest of the module must be ready.
 *
 * Context: module init.
 * Return: 0, or a negative errno.
 */
int raft_chardev_init(void)
{
	int err = raft_group_device_init(&chardev_fops);

	if (err)
		return err;
	err = misc_register(&chardev_misc);
	if (err)
		raft_group_device_exit();
	else
		raft_device_check_path("/dev/" KBUILD_MODNAME, chardev_misc.this_device->devt);
	return err;
}

/**
 * raft_chardev_exit() - remove /dev/raft and the groups' devices
 *
 * No file can be open at this point, because an open file pins the module.
 *
 * Context: module exit.
 */
void raft_chardev_exit(void)
{
	misc_deregister(&chardev_misc);
	raft_group_device_exit();
}
