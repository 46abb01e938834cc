/* SPDX-License-Identifier: GPL-2.0 */
/*
 * ctl.h - what the subcommands of raftctl share.
 *
 * A subcommand gets its own argc and argv, prints what it found on stdout and
 * what went wrong on stderr, and returns one of the exit codes.
 */
#ifndef _RAFT_CTL_H
#define _RAFT_CTL_H

#include <getopt.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "../lib/ioc.h"
#include "../lib/text.h"

/* Exit codes: an interface, see raftctl(8). */
enum {
	CTL_OK = 0,
	CTL_FAILED = 1,		/* for certain: nothing was done or proposed */
	CTL_USAGE = 2,		/* command line or configuration file */
	CTL_UNKNOWN = 3,	/* it may be done, or be done yet */
	CTL_NO_GROUP = 4,	/* no such group, or no module */
	CTL_TIMEOUT = 5,	/* what was waited for did not happen in time */
};

#define CTL_NO_INTERFACE \
	"a link-local address needs %%INTERFACE, one that is here, and no other has one"

/**
 * struct ctl_command - a subcommand
 * @name: the word; NULL if the entry is only a heading, which is in @help
 * @run: does it; argv[0] is @name
 * @args: synopsis of the arguments
 * @help: one line
 * @options: a line per option, or NULL
 */
struct ctl_command {
	const char *name;
	int (*run)(int argc, char **argv);
	const char *args;
	const char *help;
	const char *options;
};

/**
 * struct ctl_snapshot - a group at a moment
 * @st: status
 * @peers: members, @st.n_peers of them
 */
struct ctl_snapshot {
	struct raft_ioc_status st;
	struct raft_ioc_peer peers[RAFT_NODES_MAX];
};

/* ctl.c */
__attribute__((format(printf, 1, 2))) void ctl_warn(const char *fmt, ...);
__attribute__((format(printf, 1, 2))) int ctl_usage(const char *fmt, ...);
int ctl_fail(enum raft_ioc_op op, int error, const char *group,
	     const char *log);
int ctl_outcome(enum raft_ioc_op op, uint32_t outcome, int error,
		const char *group);
int ctl_attach(const char *group, int flags, int *fd);
int ctl_snapshot(int fd, const char *group, struct ctl_snapshot *snap);
int ctl_look(const char *group, struct ctl_snapshot *snap);
const char *ctl_kind(const struct ctl_snapshot *snap,
		     const struct raft_ioc_peer *p);
const struct raft_ioc_peer *ctl_peer(const struct ctl_snapshot *snap,
				     uint32_t id);
int ctl_group_arg(int argc, char **argv, const char **group);
bool ctl_group_runs(const char *group);
int ctl_each_group(int (*fn)(const char *group, void *arg), void *arg);
int ctl_ms_parse(const char *option, const char *text, uint32_t *ms);
int ctl_u64_parse(const char *option, const char *text, uint64_t min,
		  uint64_t max, uint64_t *value);
int ctl_wait(int fd, uint32_t what, uint64_t value, uint32_t timeout_ms,
	     struct raft_ioc_wait *result);
void ctl_changed(void);
bool ctl_written(void);
int ctl_flush(int code);

/* alarm.c */
const char *ctl_alarm_word(uint32_t kind);
const char *ctl_alarm_cause(uint32_t kind);
void ctl_alarms_print(FILE *out, const struct ctl_snapshot *snap);

/* voters.c */
struct ctl_majority {
	unsigned int voters;
	unsigned int heard;
	unsigned int needed;
};

void ctl_majority(const struct ctl_snapshot *snap, struct ctl_majority *m);
#define CTL_VOTERS_LEN	160
bool ctl_heard(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p);
bool ctl_voters(const struct ctl_snapshot *snap, char *buf, size_t size);
void ctl_why(const char *group);

/* path.c */
#define CTL_PATH_LEN	160
bool ctl_path(const struct raft_ioc_peer *p, char buf[CTL_PATH_LEN]);

/* raftctl.c */
int ctl_help(const char *name);

/* One per subcommand, in the file that is named after it or its group. */
int ctl_up(int argc, char **argv);		/* up.c */
int ctl_start(int argc, char **argv);		/* start.c */
int ctl_stop(int argc, char **argv);		/* up.c */
int ctl_status(int argc, char **argv);		/* status.c */
int ctl_top(int argc, char **argv);		/* top.c */
int ctl_metrics(int argc, char **argv);		/* metrics.c */
int ctl_record(int argc, char **argv);		/* record.c */
int ctl_show(int argc, char **argv);		/* show.c */
int ctl_dump(int argc, char **argv);		/* show.c */
int ctl_propose(int argc, char **argv);		/* propose.c */
int ctl_session(int argc, char **argv);		/* session.c */
int ctl_applied(int argc, char **argv);		/* session.c */
int ctl_tail(int argc, char **argv);		/* tail.c */
int ctl_wait_leader(int argc, char **argv);	/* wait.c */
int ctl_wait_applied(int argc, char **argv);	/* wait.c */
int ctl_events(int argc, char **argv);		/* events.c */
int ctl_showconf(int argc, char **argv);	/* showconf.c */
int ctl_checkconf(int argc, char **argv);	/* checkconf.c */
int ctl_member(int argc, char **argv);		/* member.c */
int ctl_transfer(int argc, char **argv);	/* transfer.c */
int ctl_read(int argc, char **argv);		/* read.c */
int ctl_set(int argc, char **argv);		/* set.c */
int ctl_sync(int argc, char **argv);		/* set.c */
int ctl_create(int argc, char **argv);		/* create.c */
int ctl_token(int argc, char **argv);		/* token.c */
int ctl_join(int argc, char **argv);		/* join.c */
int ctl_snap(int argc, char **argv);	/* snapshot.c */
int ctl_backup(int argc, char **argv);		/* backup.c */
int ctl_restore(int argc, char **argv);		/* restore.c */
int ctl_recover(int argc, char **argv);		/* recover.c */
int ctl_genkey(int argc, char **argv);		/* keys.c */
int ctl_lead(int argc, char **argv);		/* lead.c */

/* identity.c: for place.c */
struct raft_logfile;

bool ctl_identity_is(int fd, uint64_t group, uint32_t node);
bool ctl_identity_is_older(const struct raft_logfile *log, uint64_t group, uint32_t node,
			   uint64_t incarnation);

/* place.c: for up and showconf */
struct raft_conf;

/**
 * struct ctl_place - how a group was last started
 * @log: path of its log
 * @group_id: the group, 0 if not known
 * @node: this node, 0 if not known
 * @incarnation: that start, 0 if not known
 */
struct ctl_place {
	char log[PATH_MAX];
	uint64_t group_id;
	uint32_t node;
	uint64_t incarnation;
};

bool ctl_place_read(const char *name, struct ctl_place *place);
bool ctl_place_read_own(const struct raft_conf *conf, struct ctl_place *place);
void ctl_place_write(const char *name, const struct raft_ioc_status *st, const char *log);
bool ctl_place_is_own_conf(const char *name, const char *file);
bool ctl_place_has_other(const struct ctl_place *place, const struct raft_conf *conf,
			 const char *log);
bool ctl_place_is_noted(const struct raft_conf *conf, const char *log);
bool ctl_place_is_newer(const struct ctl_place *place, const struct raft_conf *conf,
			const struct raft_logfile *log);
bool ctl_place_is_in_use(const struct raft_ioc_status *st, const char *log);
bool ctl_place_now(const struct raft_ioc_status *st, char log[PATH_MAX]);

/* own_address.c: for up and checkconf */
const struct raft_addr *ctl_own_address(const struct raft_conf *conf);
int ctl_own_address_probe(const struct raft_addr *addr, uint16_t port);
int ctl_own_address_check(const struct raft_conf *conf);
bool ctl_own_address_missing(const struct raft_conf *conf);
int ctl_own_address_wait(const struct raft_conf *conf, uint32_t timeout_ms);

/* version.c */
#define CTL_VERSION_LEN	128
bool ctl_module_installed(char version[CTL_VERSION_LEN]);
int ctl_version(void);

/* others.c: for status */
int ctl_others(const struct ctl_snapshot *snap, bool json);

/* status.c: for top */
const char *ctl_role(const struct ctl_snapshot *snap, const struct raft_ioc_peer *p);

/* tail.c: for lead */
/* Return: whether to go on. */
typedef bool (*ctl_record_fn)(const struct raft_record *r, const void *data,
			      void *arg);

int ctl_records(const unsigned char *buf, size_t n, ctl_record_fn fn, void *arg);

/**
 * struct ctl_service - the service that "raftctl lead" runs in a group
 * @exists: a keeper has run on this node since the machine booted
 * @running: "raftctl lead --status" would succeed
 * @fit: this node is fit to run the service
 * @starts: how often the service was started on this node
 */
struct ctl_service {
	bool exists;
	uint32_t running;
	uint32_t fit;
	uint64_t starts;
};

/* lead_status.c: for metrics */
void ctl_service_look(const struct ctl_snapshot *snap, struct ctl_service *service);

/* transfer.c: for down */
void ctl_hand_over(const char *group);

/* show.c: the same fields everywhere */
void ctl_json_status(struct raft_json *j, const struct ctl_snapshot *snap);
void ctl_json_peers(struct raft_json *j, const struct ctl_snapshot *snap);

struct raft_keyring;

/* keys.c: for up and sync */
int ctl_keys_read(const struct raft_conf *conf, uint32_t node, struct raft_keyring *ring);
bool ctl_keys_plain(const struct raft_keyring *ring);
int ctl_keys_known(int fd, const char *group);
bool ctl_keys_differ(const struct raft_ioc_status *st, const struct raft_keyring *ring);
bool ctl_keys_needed(const struct ctl_snapshot *snap, const struct raft_keyring *ring);

/* up.c: for start.c */

/**
 * struct ctl_up_options - how to start what a configuration describes
 * @log: path of the log that overrides the configuration's, or NULL
 * @module: path of raft.ko if modprobe does not find it, or NULL
 * @no_create: the log must be there
 * @boot: as at each boot: a log is made the first time only, and a group that runs
 *	already does no harm
 * @named: it is a group of /etc/raft, for which that is noted
 * @all: all groups of /etc/raft; those that run already are fine
 * @fresh: this node was off for longer than any lease
 * @lost_nothing: a new log of it replaces none that was lost
 * @wait_ms: how long to wait for this node's address
 */
struct ctl_up_options {
	const char *log;
	const char *module;
	bool no_create;
	bool boot;
	bool named;
	bool all;
	bool fresh;
	bool lost_nothing;
	uint32_t wait_ms;
};

int ctl_bootstrap_known(int fd, const struct raft_conf *conf);
int ctl_up_conf(const struct raft_conf *conf,
		const struct ctl_up_options *opt);

#endif /* _RAFT_CTL_H */
