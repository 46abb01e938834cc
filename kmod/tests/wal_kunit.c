// SPDX-License-Identifier: GPL-2.0
/*
 * wal_kunit.c - runs the cases of wal_cases.h on a file in memory.
 *
 * The module parameter wal_file selects a 4 MiB file or device instead, which is overwritten.
 */
#include <kunit/test.h>
#include <linux/err.h>
#include <linux/file.h>
#include <linux/module.h>
#include <linux/shmem_fs.h>
#include <linux/vmalloc.h>

#include "wal_cases.h"

/* On older kernels, shmem_file_setup() takes its flags as a plain integer. */
#ifndef EMPTY_VMA_FLAGS
#define EMPTY_VMA_FLAGS 0
#endif

static char *wal_file;
module_param(wal_file, charp, 0400);
MODULE_PARM_DESC(wal_file, "file or block device for the raft_wal suite");

static void file_zero(struct kunit *test, struct file *file)
{
	void *zeros = kunit_kzalloc(test, RAFT_DISK_BLOCK_MAX, GFP_KERNEL);
	loff_t pos = 0;

	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, zeros);
	while (pos < RAFT_DISK_SIZE_MIN)
		KUNIT_ASSERT_EQ(test, kernel_write(file, zeros, RAFT_DISK_BLOCK_MAX, &pos),
				(ssize_t)RAFT_DISK_BLOCK_MAX);
}

static int wal_test_init(struct kunit *test)
{
	struct wal_env *env = vzalloc(sizeof(*env));

	if (!env)
		return -ENOMEM;
	env->ctx = test;
	if (wal_file)
		env->file = filp_open(wal_file, O_RDWR | O_LARGEFILE, 0);
	else
		env->file = shmem_file_setup("raft_wal_kunit", WAL_CASE_SIZE, EMPTY_VMA_FLAGS);
	test->priv = env;
	KUNIT_ASSERT_FALSE(test, IS_ERR(env->file));
	file_zero(test, env->file);
	wal_env_init(env);
	return 0;
}

static void wal_test_exit(struct kunit *test)
{
	struct wal_env *env = test->priv;

	if (!env)
		return;
	wal_env_exit(env);
	if (!IS_ERR_OR_NULL(env->file))
		fput(env->file);
	vfree(env);
}

static void case_name(const struct wal_case *c, char *desc)
{
	strscpy(desc, c->name, KUNIT_PARAM_DESC_SIZE);
}

KUNIT_ARRAY_PARAM(raft_wal, wal_cases, case_name);

static void wal_case_run(struct kunit *test)
{
	const struct wal_case *c = test->param_value;

	c->run(test->priv);
}

/* Submit a train of @n messages of @bytes each.  Return how many the worker would wait for. */
static u32 train_of(struct raft_wal_train *train, u32 n, u64 bytes, bool is_idle)
{
	/* The last train is over, and this one has two seconds. */
	train->until = 1;
	train->write_ns = 4 * NSEC_PER_SEC;
	train->expected = 0;
	while (n--)
		raft_wal_train_add(train, bytes, is_idle);
	return train->expected;
}

/* Only an idle log waits for a train, and only after two trains of large, but short messages. */
static void raft_wal_test_train(struct kunit *test)
{
	struct raft_wal_train train = { };

	KUNIT_EXPECT_EQ(test, train_of(&train, 4, 30000, true), 0);
	KUNIT_EXPECT_EQ(test, train_of(&train, 3, 30000, true), 0);
	KUNIT_EXPECT_EQ(test, train_of(&train, 4, 30000, true), 3);
	KUNIT_EXPECT_EQ(test, train_of(&train, 4, 30000, false), 0);
	KUNIT_EXPECT_EQ(test, train_of(&train, 4, 1000, true), 0);
	KUNIT_EXPECT_EQ(test, train_of(&train, 4, RAFT_MSG_SHORT + 1, true), 0);
	/* When the trains end, one message waits in vain. */
	KUNIT_EXPECT_EQ(test, train_of(&train, 1, 30000, true), 3);
	KUNIT_EXPECT_EQ(test, train_of(&train, 1, 30000, true), 1);
}

static struct kunit_case wal_test_cases[] = {
	KUNIT_CASE(raft_wal_test_train),
	KUNIT_CASE_PARAM(wal_case_run, raft_wal_gen_params),
	{}
};

static struct kunit_suite raft_wal_suite = {
	.name = "raft_wal",
	.init = wal_test_init,
	.exit = wal_test_exit,
	.test_cases = wal_test_cases,
};

kunit_test_suite(raft_wal_suite);
