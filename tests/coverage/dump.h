/* SPDX-License-Identifier: GPL-2.0 */
/*
 * dump.h - replaces module_exit() in main.c, to save the gcov counters at each unload.
 *
 * The lab's only kernel with gcov support also has KASAN, which slows the tests severalfold.
 * GCC's interface for freestanding programs needs no support from the kernel.
 */
#include <linux/fs.h>
#include <linux/random.h>
#include <linux/sizes.h>
#include <linux/string.h>

#include "gcov.h"

extern const struct gcov_info *const raft_gcov_start[], *const raft_gcov_end[];

struct gcda_file {
	u64 unload_id;
	char path[128];
	size_t len;
	char data[SZ_256K];
};

static void gcda_name(const char *name, void *arg)
{
	struct gcda_file *f = arg;

	/* um.sh collects the files from this directory. */
	snprintf(f->path, sizeof(f->path), "/mnt/ctl/%llx-%s", f->unload_id, kbasename(name));
	f->len = 0;
}

static void gcda_append(const void *data, unsigned int len, void *arg)
{
	struct gcda_file *f = arg;

	if (WARN_ON_ONCE(len > sizeof(f->data) - f->len))
		return;
	memcpy(f->data + f->len, data, len);
	f->len += len;
}

static void __exit exit_and_dump(void)
{
	const struct gcov_info *const *info;
	static struct gcda_file f;

	raft_module_exit();
	f.unload_id = get_random_u64();
	for (info = raft_gcov_start; info != raft_gcov_end; info++) {
		struct file *file;

		__gcov_info_to_gcda(*info, gcda_name, gcda_append, NULL, &f);
		file = filp_open(f.path, O_WRONLY | O_CREAT | O_EXCL, 0644);
		if (WARN_ON(IS_ERR(file)))
			return;
		WARN_ON(kernel_write(file, f.data, f.len, &file->f_pos) != f.len);
		filp_close(file, NULL);
	}
}
module_exit(exit_and_dump);
