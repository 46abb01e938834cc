// SPDX-License-Identifier: GPL-2.0
/*
 * profile_plugin.c - a plugin for QEMU 7.2 that counts the guest's instructions by address.
 *
 *	vm.sh --count --plugin build/bench-profile_plugin.so,out=FILE
 *
 * At the end of each load (see pace.c), FILE gets one line, with an ADDRESS:INSTRUCTIONS pair for
 * each block of code that ran.
 */
#include "bench.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Debian does not ship qemu-plugin.h. */
void qemu_plugin_register_vcpu_tb_trans_cb(uint64_t id, void (*cb)(uint64_t id, void *tb));
void qemu_plugin_register_vcpu_tb_exec_inline(void *tb, int op, void *counter, uint64_t add);
void qemu_plugin_register_vcpu_insn_exec_cb(void *insn, void (*cb)(unsigned int cpu, void *arg),
					    int flags, void *arg);
size_t qemu_plugin_tb_n_insns(const void *tb);
uint64_t qemu_plugin_tb_vaddr(const void *tb);
void *qemu_plugin_tb_get_insn(const void *tb, size_t i);
const void *qemu_plugin_insn_data(const void *insn);
size_t qemu_plugin_insn_size(const void *insn);
int qemu_plugin_install(uint64_t id, const void *info, int argc, char **argv);

int qemu_plugin_version = 1;

struct block {
	struct block *next;
	uint64_t address, instructions;
};

static struct block *blocks;
static FILE *out;

/* Reset the counters, after writing them to @file unless it is NULL. */
static void at_mark(unsigned int cpu, void *file)
{
	(void)cpu;
	for (struct block *b = blocks; b; b = b->next) {
		if (file && b->instructions)
			fprintf(file, "%" PRIx64 ":%" PRIu64 " ", b->address, b->instructions);
		b->instructions = 0;
	}
	if (file && (fputc('\n', file) < 0 || fflush(file)))
		err(1, "cannot write the profile");
}

static bool is_mark(const void *insn, uint32_t mark)
{
	const uint8_t nopl[] = { 0x0f, 0x1f, 0x80, mark, mark >> 8, mark >> 16, mark >> 24 };

	return qemu_plugin_insn_size(insn) == sizeof(nopl) &&
	       !memcmp(qemu_plugin_insn_data(insn), nopl, sizeof(nopl));
}

static void translated(uint64_t id, void *tb)
{
	size_t n = qemu_plugin_tb_n_insns(tb);
	struct block *b = malloc(sizeof(*b));

	(void)id;
	if (!b)
		err(1, "malloc");
	*b = (struct block){ blocks, qemu_plugin_tb_vaddr(tb) };
	blocks = b;
	qemu_plugin_register_vcpu_tb_exec_inline(tb, 0, &b->instructions, n);
	for (size_t i = 0; i < n; i++) {
		void *insn = qemu_plugin_tb_get_insn(tb, i);

		if (is_mark(insn, BENCH_MARK_START))
			qemu_plugin_register_vcpu_insn_exec_cb(insn, at_mark, 0, NULL);
		if (is_mark(insn, BENCH_MARK_END))
			qemu_plugin_register_vcpu_insn_exec_cb(insn, at_mark, 0, out);
	}
}

int qemu_plugin_install(uint64_t id, const void *info, int argc, char **argv)
{
	(void)info;
	if (argc != 1 || strncmp(argv[0], "out=", 4))
		errx(1, "the plugin needs out=FILE");
	out = fopen(argv[0] + 4, "we");
	if (!out)
		err(1, "%s", argv[0] + 4);
	qemu_plugin_register_vcpu_tb_trans_cb(id, translated);
	return 0;
}
