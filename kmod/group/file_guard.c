// SPDX-License-Identifier: GPL-2.0
/*
 * file_guard.c - keeps cleaners, defragmenters and offline tools away from a running node's files.
 *
 * A cleaner deletes files with an old modification time, and the log's writes do not update that
 * time.  The other programs skip a file that is locked.  A failure here is never a reason to stop
 * a node.
 */
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/magic.h>

#include "compat.h"
#include "file_guard.h"
#include "raft_group.h"
#include "snapshot/raft_snapshot.h"

/* Like flock(2) or F_OFD_SETLK, by @kind.  The lock lasts as long as @file is open. */
static void file_guard_take(struct file *file, unsigned int kind, unsigned char type)
{
	struct file_lock *lock = locks_alloc_lock();

	if (!lock)
		return;
	raft_lock_field(lock, owner) = file;
	raft_lock_field(lock, file) = file;
	raft_lock_field(lock, pid) = current->tgid;
	raft_lock_field(lock, flags) = kind;
	raft_lock_field(lock, type) = type;
	lock->fl_end = OFFSET_MAX;
	/* Without FL_SLEEP, this does not wait for another holder. */
	locks_lock_inode_wait(file_inode(file), lock);
	locks_free_lock(lock);
}

/*
 * e4defrag ignores flock(2), but skips a file with a record lock.  ext4 would not commit the moved
 * blocks with the file's next write, so a power cut could lose that write.
 */
static void file_guard_record_lock(struct file *file, unsigned char type)
{
	if (file_inode(file)->i_sb->s_magic == EXT4_SUPER_MAGIC)
		file_guard_take(file, FL_POSIX | FL_OFDLCK, type);
}

/**
 * raft_file_guard_lock() - lock the files of a node that starts
 * @g: the group, with its snapshot files open
 * @log: its log
 *
 * These are the locks that raftctl takes before a start, and tests before it changes a file.  It
 * tells a snapshot file from a log by the read lock.
 *
 * Context: Process context.
 */
void raft_file_guard_lock(struct raft_group *g, struct file *log)
{
	int i;

	if (S_ISREG(file_inode(log)->i_mode)) {
		/* The last close calls this method instead, which in FUSE would leak our lock. */
		if (!log->f_op->flock)
			file_guard_take(log, FL_FLOCK, F_WRLCK);
		file_guard_record_lock(log, F_WRLCK);
	}
	for (i = 0; g->snapshots && i < RAFT_SLOTS; i++)
		file_guard_record_lock(g->snapshots->slot[i].file, F_RDLCK);
}

/*
 * Unlike vfs_utimes(), file_update_time() waits for the journal without the inode's lock, so the
 * log's writes go on meanwhile.  It needs a second file, because the log's has FMODE_NOCMTIME.
 */
static void file_guard_touch_one(struct file *file)
{
	struct file *plain = dentry_open(&file->f_path, O_PATH, file->f_cred);

	if (IS_ERR(plain))
		return;
	if (file_start_write_trylock(plain)) {
		file_update_time(plain);
		file_end_write(plain);
	}
	fput(plain);
}

/**
 * raft_file_guard_touch() - set the modification time of a node's files to the present
 * @g: the group, with its snapshot files open
 * @log: its log, whose disk has just passed a test
 *
 * Snapshot files on another file system are left alone, because their disk may hang.
 *
 * Context: A worker other than the log's own.  May wait for the file system's journal.
 */
void raft_file_guard_touch(struct raft_group *g, struct file *log)
{
	int i;

	if (!S_ISREG(file_inode(log)->i_mode))
		return;
	file_guard_touch_one(log);
	for (i = 0; g->snapshots && i < RAFT_SLOTS; i++)
		if (file_inode(g->snapshots->slot[i].file)->i_sb == file_inode(log)->i_sb)
			file_guard_touch_one(g->snapshots->slot[i].file);
}
