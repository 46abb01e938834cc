/* SPDX-License-Identifier: GPL-2.0 */
SECTIONS {
	.gcov_info : {
		raft_gcov_start = .;
		KEEP(*(.gcov_info))
		raft_gcov_end = .;
		/* libgcov refers to these functions, but never calls them to dump arc counters. */
		__gcov_merge_add = .;
		abort = .;
		mmap = .;
	}
}
