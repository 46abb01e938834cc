// SPDX-License-Identifier: GPL-2.0
/*
 * mem_disk.c - a mock file system and disk for the unit tests of the log.
 */
#include "mem_disk.h"

static struct mem_disk *disk_of(struct file *file)
{
	return container_of(file, struct mem_disk, file);
}

static u64 chance(struct mem_disk *d, u64 n)
{
	d->random ^= d->random << 13;
	d->random ^= d->random >> 7;
	d->random ^= d->random << 17;
	return d->random % n;
}

static void sector_flush(struct mem_disk *d, u64 sector)
{
	if (d->dirty[sector])
		memcpy(d->medium + sector * MEM_SECTOR,
		       d->cache + sector * MEM_SECTOR, MEM_SECTOR);
	d->dirty[sector] = false;
}

/* Persist none, all, a random subset or a prefix of the dirty sectors. */
static void power_fails(struct mem_disk *d)
{
	u64 kind = chance(d, 4), end = chance(d, d->size / MEM_SECTOR), i;

	for (i = 0; i < d->size / MEM_SECTOR; i++)
		if (kind == 1 || (kind == 2 && chance(d, 2)) || (kind == 3 && i < end))
			sector_flush(d, i);
	d->off = true;
}

/* Counts down to the power failure. Returns true once the power is off. */
static bool crash(struct mem_disk *d)
{
	if (!d->off && d->crash_in >= 0 && !d->crash_in--)
		power_fails(d);
	return d->off;
}

static ssize_t mem_write_iter(struct kiocb *iocb, struct iov_iter *from)
{
	struct mem_disk *d = disk_of(iocb->ki_filp);
	bool direct = iocb->ki_flags & IOCB_DIRECT;
	u64 pos = (u64)iocb->ki_pos, len = from->count, i;

	kernel_assert(pos + len <= d->size && !(pos % MEM_SECTOR) && !(len % MEM_SECTOR));
	if (direct && (pos | len) % d->bdev.logical)
		return -EINVAL;
	if (d->off)
		return -EIO;
	d->writes++;
	d->last_pos = pos;
	d->last_len = len;
	if (d->remaps && pos <= d->bad_from && d->bad_to <= pos + len)
		d->bad_until = 0;
	if (d->during)
		d->during();
	kernel_copy(from, d->cache + pos, len, false);
	len -= d->drops_bytes;
	memcpy(d->cache + pos + len, d->medium + pos + len, d->drops_bytes);
	d->drops_bytes = 0;
	for (i = pos; i < pos + len; i += MEM_SECTOR)
		d->dirty[i / MEM_SECTOR] = true;
	if (crash(d))
		return -EIO;
	if (direct && iocb->ki_flags & IOCB_DSYNC && !d->ignores_dsync)
		for (i = pos; i < pos + len; i += MEM_SECTOR)
			sector_flush(d, i / MEM_SECTOR);
	if (d->syncs_writes && len && vfs_fsync_range(iocb->ki_filp, pos, pos + len - 1, 1))
		return -ENOMEM;
	iocb->ki_pos += (s64)len;
	return (ssize_t)len;
}

static ssize_t mem_read_iter(struct kiocb *iocb, struct iov_iter *to)
{
	struct mem_disk *d = disk_of(iocb->ki_filp);
	bool direct = iocb->ki_flags & IOCB_DIRECT;
	u64 pos = (u64)iocb->ki_pos, unit = direct ? 1 : PAGE_SIZE, len, i;

	if (d->before_read)
		d->before_read();
	if (pos >= d->size)
		return 0;
	len = min(to->count, d->size - pos);
	d->bytes_read += len;
	if (d->off || (direct && d->away))
		return -EIO;
	/* The page cache reads whole pages. */
	if (kernel_ms < d->bad_until && pos / unit * unit < d->bad_to &&
	    DIV_ROUND_UP(pos + len, unit) * unit > d->bad_from)
		return direct ? d->bad_error : -EIO;
	for (i = pos; i < pos + len; i += MEM_SECTOR)
		kernel_copy(to, (direct && !d->dirty[i / MEM_SECTOR] ? d->medium :
			    d->cache) + i, min(pos + len - i, (u64)MEM_SECTOR), true);
	iocb->ki_pos += (s64)len;
	return (ssize_t)len;
}

int vfs_fallocate(struct file *file, int mode, s64 pos, s64 len)
{
	struct mem_disk *d = disk_of(file);

	if (mode)
		return -EOPNOTSUPP;
	d->inode.i_size = max(d->inode.i_size, (u64)(pos + len));
	return 0;
}

int vfs_fsync_range(struct file *file, s64 from, s64 to, int datasync)
{
	struct mem_disk *d = disk_of(file);
	u64 i, end = min((u64)to, d->size - 1) / MEM_SECTOR;
	bool fails;

	(void)datasync;
	if (crash(d))
		return -EIO;
	fails = d->syncs_fail;
	d->syncs_fail -= fails;
	for (i = (u64)from / MEM_SECTOR; i <= end; i++) {
		if (fails)
			d->dirty[i] = false;
		else
			sector_flush(d, i);
	}
	return fails ? -EIO : 0;
}

int invalidate_inode_pages2(struct address_space *mapping)
{
	struct mem_disk *d = container_of(mapping->host, struct mem_disk, inode);

	if (mapping->host->pageless)
		return 0;
	memcpy(d->cache, d->medium, d->size);
	return 0;
}

static const struct file_operations mem_fops = {
	.read_iter = mem_read_iter,
	.write_iter = mem_write_iter,
};

void mem_disk_init(struct mem_disk *d, u64 size, u32 block)
{
	memset(d, 0, sizeof(*d));
	d->size = size;
	d->medium = calloc(1, size);
	d->cache = calloc(1, size);
	d->dirty = calloc(size / MEM_SECTOR, sizeof(*d->dirty));
	d->bdev = (struct block_device) { .physical = block, .logical = MEM_SECTOR };
	d->sb.s_bdev = &d->bdev;
	d->pages.host = &d->inode;
	d->inode = (struct inode) {
		.i_mode = S_IFREG, .i_sb = &d->sb, .i_mapping = &d->pages, .i_size = size,
	};
	d->dentry.real = &d->inode;
	d->file = (struct file) {
		.f_mode = FMODE_READ | FMODE_WRITE | FMODE_CAN_WRITE | FMODE_CAN_ODIRECT,
		.refs = 1,
		.f_inode = &d->inode,
		.f_mapping = &d->pages,
		.f_path.dentry = &d->dentry,
		.f_op = &mem_fops,
	};
	d->random = 88172645463325252ULL;
	d->crash_in = -1;
}

void mem_disk_free(struct mem_disk *d)
{
	kernel_assert(d->file.refs == 1);
	free(d->medium);
	free(d->cache);
	free(d->dirty);
}

void mem_disk_overlay(struct mem_disk *d)
{
	d->above_pages.host = &d->above;
	d->above = (struct inode) {
		.i_mode = S_IFREG, .i_sb = &d->above_sb, .i_mapping = &d->above_pages,
		.i_size = d->size, .pageless = true,
	};
	d->file.f_inode = &d->above;
	d->file.f_mapping = &d->above_pages;
}

void mem_disk_power_on(struct mem_disk *d)
{
	memset(d->dirty, 0, d->size / MEM_SECTOR * sizeof(*d->dirty));
	memcpy(d->cache, d->medium, d->size);
	d->off = false;
	d->crash_in = -1;
}
