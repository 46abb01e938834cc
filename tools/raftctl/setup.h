/* SPDX-License-Identifier: GPL-2.0 */
/*
 * setup.h - turning a machine into a node: the steps that create and join share.
 *
 * Unless noted, a function that returns an int returns an exit code, and has explained any failure.
 */
#ifndef _RAFT_SETUP_H
#define _RAFT_SETUP_H

#include <sys/socket.h>

#include "../lib/conf.h"
#include "key.h"

#define SETUP_PORT	7000

/**
 * struct setup_token - the credentials for joining a group
 * @group_id: id of the group
 * @port: UDP port of the node that issued the token
 * @ring: the group's keys
 */
struct setup_token {
	uint64_t group_id;
	uint16_t port;
	struct raft_keyring ring;
};

/* token.c */
void setup_token_print(const struct setup_token *token);
bool setup_token_is_in(const char *text);
int setup_token_read(const char *file, struct setup_token *token);
int setup_token_from_conf(const struct raft_conf *conf, struct setup_token *token);

/* The addresses of a host. */
struct setup_host {
	unsigned int n;
	struct raft_ioc_member address[8];
};

/* setup_address.c */
int setup_address_parse(const char *text, uint16_t port, struct raft_ioc_member *m);
int setup_host_resolve(const char *text, uint16_t port, struct setup_host *host);
int setup_address_detect(struct raft_ioc_member *m);
bool setup_address_towards(const struct raft_ioc_member *to, struct raft_ioc_member *m);
bool setup_address_is_loopback(const struct raft_ioc_member *m);
const char *setup_address_text(const struct raft_ioc_member *m, char text[RAFT_ADDR_STRLEN]);
socklen_t setup_sockaddr(const struct raft_ioc_member *m, struct sockaddr_storage *sa);

/* The paths of a node's log and of its two snapshot files. */
struct setup_storage {
	char path[3][PATH_MAX];
};

/* setup_files.c */
int setup_error(const char *path, int error);
int setup_lock(void);
const char *setup_path(const char *name, const char *suffix, char path[PATH_MAX]);
int setup_file_write(const char *path, const char *text, mode_t mode);
int setup_keys_write(const char *path, const struct raft_keyring *ring);
int setup_storage_find(const struct raft_conf *conf, struct setup_storage *storage);
int setup_storage_check(const char *name, const struct setup_storage *storage);
void setup_storage_remove(const struct setup_storage *storage);

/**
 * struct setup_conf - the contents of a generated configuration
 * @name: name of the group
 * @base: text of a configuration whose settings are kept, or NULL
 * @group_id: id of the group, used without @base
 * @self: id and address of this node
 * @log: path of the log, or NULL to leave it as it is
 * @log_size: size of the log, or 0 to leave it as it is
 * @settings: used without @base; those that are neither 0 nor the default are written
 */
struct setup_conf {
	const char *name;
	const char *base;
	uint64_t group_id;
	struct raft_ioc_member self;
	const char *log;
	uint64_t log_size;
	struct raft_ioc_start settings;
};

/* setup_conf.c */
int setup_conf_build(const struct setup_conf *c, const char *path, struct raft_conf *conf,
		     char **text);
bool setup_conf_is_generated(const char *text);
int setup_log_size_parse(const char *text, uint64_t *bytes);

/* setup_unit.c */
bool setup_unit(const char *verb, const char *name);
void setup_unit_finish(const char *name, bool enabled);

#endif /* _RAFT_SETUP_H */
