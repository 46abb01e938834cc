/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * options.h - the command line.
 */
#ifndef _RAFT_ETCD_OPTIONS_H
#define _RAFT_ETCD_OPTIONS_H

#include "api/api.h"

/* The options that main.c needs at startup. The others are stored in the layers that use them. */
struct options {
	const char *password_file;
	const struct passwd *user;
	bool wait;
};

extern const char *const program_version;
extern struct options options;
int64_t duration_parse(const char *option, const char *text);
void options_parse(int argc, char **argv);

/* subcommands.c */
void subcommand_run(int argc, char **argv);

#endif /* _RAFT_ETCD_OPTIONS_H */
