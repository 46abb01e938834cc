// SPDX-License-Identifier: GPL-2.0
/*
 * override_file.c - keeps address overrides across restarts, until they end.
 *
 * An override ends when the new address is committed.  After a restart, the log may not show that:
 * the member may have moved back, and both address changes may be compacted.  User space is not
 * involved when an override ends, so the kernel erases it from the file.
 *
 * The file is rewritten in place, which needs no free space.  Each override keeps its slot and has
 * its own checksum, so a torn write leaves each slot either old or new.
 *
 * Context: a process or a worker.
 */
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/slab.h>

#include "format/disk.h"
#include "lib/address.h"
#include "raft_group.h"
#include "snapshot/raft_snapshot.h"

struct override_record {
	__le64 log_id;
	u8 from[RAFT_ADDR_BYTES];
	u8 to[RAFT_ADDR_BYTES];
	__le32 id;
	__le32 crc;
};

static_assert(sizeof(struct override_record) == 64);

/* Too large for the stack. */
struct override_buffer {
	struct raft_published pub;
	struct override_record records[RAFT_MAX_NODES];
};

static __le32 override_crc(const struct override_record *r)
{
	return cpu_to_le32(raft_disk_crc(r, offsetof(struct override_record, crc)));
}

static int overrides_read(struct raft_group *g, struct file *file, struct override_buffer *b)
{
	int i, err = raft_file_io(file, 0, b->records, sizeof(b->records), false);

	for (i = 0; !err && i < RAFT_MAX_NODES; i++) {
		struct raft_override *o = &b->pub.overrides.slot[i];
		const struct override_record *r = &b->records[i];

		if (r->crc != override_crc(r) || le64_to_cpu(r->log_id) != g->override_file.log_id)
			continue;
		o->id = le32_to_cpu(r->id);
		memcpy(o->from, r->from, RAFT_ADDR_BYTES);
		memcpy(o->to, r->to, RAFT_ADDR_BYTES);
	}
	return err;
}

static int overrides_write(struct raft_group *g, struct file *file, struct override_buffer *b)
{
	int i;

	for (i = 0; i < RAFT_MAX_NODES; i++) {
		const struct raft_override *o = &b->pub.overrides.slot[i];
		struct override_record *r = &b->records[i];

		r->log_id = cpu_to_le64(g->override_file.log_id);
		memcpy(r->from, o->from, RAFT_ADDR_BYTES);
		memcpy(r->to, o->to, RAFT_ADDR_BYTES);
		r->id = cpu_to_le32(o->id);
		r->crc = override_crc(r);
	}
	return raft_file_io(file, 0, b->records, sizeof(b->records), true) ?: vfs_fsync(file, 1);
}

static void overrides_save(struct work_struct *work)
{
	struct raft_group *g = container_of(work, struct raft_group, override_file.save);
	struct override_buffer *b = kvmalloc(sizeof(*b), GFP_KERNEL);
	int err = -ENOMEM;

	mutex_lock(&g->override_file.mutex);
	if (b) {
		raft_group_published(g, &b->pub);
		err = overrides_write(g, g->override_file.file, b);
	}
	mutex_unlock(&g->override_file.mutex);
	kvfree(b);
	if (err)
		pr_warn("%s: cannot erase an address override (error %d): delete the .overrides file before the next start\n",
			g->params.ioc.name, err);
}

void raft_override_file_init(struct raft_group *g)
{
	mutex_init(&g->override_file.mutex);
	INIT_WORK(&g->override_file.save, overrides_save);
}

static int override_merge(struct raft_group *g, struct raft_published *pub,
			  const struct raft_ioc_member *new)
{
	struct raft_override *o = raft_override_find(&pub->overrides, new->id);
	const struct raft_member *m = raft_member_of(&pub->conf, new->id);
	struct raft_override fresh = { .id = new->id };

	if (!m)
		return new->id == g->params.ioc.node_id ? 0 : -ENOENT;
	memcpy(fresh.from, m->addr, RAFT_ADDR_BYTES);
	raft_address_encode(fresh.to, new);
	if (o && raft_address_equal(o->to, fresh.to))
		return 0;
	o = o ?: raft_override_find(&pub->overrides, 0);
	if (!o)
		return -E2BIG;
	/* If the log has this address already, the owner ends the override at once. */
	*o = fresh;
	return 0;
}

/* Claim @file: even if empty, it may be in use for snapshots or another group's overrides. */
static int overrides_claim(struct raft_override_file *f, struct file *file)
{
	if (f->file && raft_file_host(f->file) == raft_file_host(file))
		return 0;
	return raft_claim_take(&f->claims[!!f->claims[0].host], file);
}

/* Drop all claims but that of the current file. */
static void overrides_unclaim(struct raft_override_file *f)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(f->claims); i++)
		if (!f->file || f->claims[i].host != raft_file_host(f->file))
			raft_claim_drop(&f->claims[i]);
}

static void overrides_set_file(struct raft_override_file *f, struct file *file)
{
	swap(f->file, file);
	overrides_unclaim(f);
	if (file)
		fput(file);
}

static int overrides_install(struct raft_group *g, struct file *file, struct override_buffer *b,
			     const struct raft_ioc_override *ioc, struct raft_admin *req)
{
	struct raft_override_file *f = &g->override_file;
	u64 size = i_size_read(raft_file_host(file));
	int err = raft_group_ended(g);
	u32 i, outcome;

	if (size && size != sizeof(b->records))
		return -EMEDIUMTYPE;
	if (!err)
		err = overrides_claim(f, file);
	raft_group_published(g, &b->pub);
	if (!err && size && !f->file)
		err = overrides_read(g, file, b);
	for (i = 0; !err && i < ioc->n_members; i++) {
		err = override_merge(g, &b->pub, &ioc->members[i]);
		if (ioc->members[i].id == g->params.ioc.node_id)
			req->listen = ioc->members[i];
	}
	if (!err && ioc->n_members)
		err = overrides_write(g, file, b);
	if (err) {
		overrides_unclaim(f);
		return err;
	}
	overrides_set_file(f, get_file(file));
	*req->overrides = b->pub.overrides;
	return raft_admin_wait(g->requests, req, 0, &outcome);
}

/* Add the validated addresses in @ioc to the overrides: first in @file, then in the node. */
int raft_override_file_update(struct raft_group *g, struct file *file,
			      const struct raft_ioc_override *ioc)
{
	struct raft_admin *req = raft_admin_new(RAFT_ADMIN_OVERRIDE);
	struct override_buffer *b;
	int err = -ENOMEM;

	if (!req)
		return err;
	b = kvmalloc(sizeof(*b), GFP_KERNEL);
	req->overrides = kmalloc(sizeof(*req->overrides), GFP_KERNEL);
	if (b && req->overrides)
		err = mutex_lock_killable(&g->override_file.mutex);
	if (!err) {
		err = overrides_install(g, file, b, ioc, req);
		mutex_unlock(&g->override_file.mutex);
	}
	kvfree(b);
	raft_waiter_put(&req->w);
	return err;
}

/* Release the file.  The group has stopped, so no new file can be installed afterwards. */
void raft_override_file_close(struct raft_group *g)
{
	struct raft_override_file *f = &g->override_file;

	flush_work(&f->save);
	mutex_lock(&f->mutex);
	overrides_set_file(f, NULL);
	mutex_unlock(&f->mutex);
}
