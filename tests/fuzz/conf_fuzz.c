// SPDX-License-Identifier: GPL-2.0
/*
 * conf_fuzz.c - fuzzes the raft.conf(5) parser.
 *
 * The parser must not crash, and must print one complete line for each error that it counts.
 */
#include <stdlib.h>
#include <string.h>

#include "../../tools/lib/conf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct raft_ioc_member members[RAFT_NODES_MAX];
	struct raft_ioc_start start;
	struct raft_conf conf;
	char *complaints, path[256];
	unsigned int n, lines = 0;
	size_t len, i;
	FILE *err;

	err = open_memstream(&complaints, &len);
	if (!err)
		return 0;
	raft_conf_init(&conf, "fuzz");
	n = raft_conf_parse(&conf, "f", (const char *)data, size, 0, err);
	fflush(err);
	for (i = 0; i < len; i++)
		lines += complaints[i] == '\n';
	/*
	 * Up to two lines are not counted: a warning, and the note that there are too many errors.
	 */
	if (lines < n || lines > n + 2)
		abort();
	/* A configuration without errors must be usable to start a group. */
	if (!n) {
		if (!conf.group_id || conf.n_peers > RAFT_NODES_MAX)
			abort();
		raft_conf_log(&conf, 1, path, sizeof(path));
		raft_conf_to_start(&conf, &start, members, err);
	}
	fclose(err);
	free(complaints);
	return 0;
}
