// SPDX-License-Identifier: GPL-2.0
/*
 * last_log.c - checks that a stopped node's log is the one with which it last ran.
 *
 * Any other log has forgotten votes and entries.  The usual cause is a missing mount.  Every
 * command that opens an existing log checks this, unless the operator names the log with --log.
 */
#include "group.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* Without Node, the id follows from the address, and two machines may have traded theirs. */
static bool ran_as_other_node(const struct ctl_place *place, const struct raft_conf *conf,
			      const char *log)
{
	return conf->n_peers && place->group_id == conf->group_id && place->node != conf->node &&
	       ctl_place_is_idle(place) && !ctl_identity_at(log, conf->group_id, conf->node);
}

/* Compare @log with the note of the node's last start, which is returned in @place. */
enum last_log last_log_compare(const struct raft_conf *conf, const char *log,
			       struct ctl_place *place)
{
	struct raft_logfile file = { };
	enum last_log found = LAST_LOG_SAME;

	if (!ctl_place_read_own(conf, place))
		return LAST_LOG_SAME;
	if (ran_as_other_node(place, conf, log))
		return LAST_LOG_OTHER_NODE;
	file.fd = open(log, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (file.fd < 0)
		return errno == ENOENT ? LAST_LOG_MISSING : LAST_LOG_SAME;
	raft_logfile_is_blank(file.fd, lseek(file.fd, 0, SEEK_END), &file.blank);
	if (!file.blank && ctl_place_is_newer(place, conf, &file))
		found = LAST_LOG_NEWER;
	else if (ctl_place_has_other(place, conf, log))
		found = LAST_LOG_ELSEWHERE;
	else if (file.blank)
		found = LAST_LOG_MISSING;
	close(file.fd);
	return found;
}

static void finding_print(enum last_log found, const struct raft_conf *conf, const char *log,
			  const struct ctl_place *place)
{
	const char *name = conf->name;

	if (found == LAST_LOG_OTHER_NODE)
		ctl_warn("%s: this machine last ran as node %u, with %s, but would now be node %u.  If addresses have changed, run raftctl renumber %s ID=ADDRESS... on each machine, with this one as node %u",
			 name, place->node, place->log, conf->node, name, place->node);
	else if (found == LAST_LOG_ELSEWHERE)
		ctl_warn("%s: this node has two logs: %s was started last, but Log names %s.  Never start the older one: compare them with raftdump.  To use the first, change Log",
			 name, place->log, log);
	else if (found == LAST_LOG_MISSING)
		ctl_warn("%s: its log was in %s and is not there: is the file system mounted?",
			 name, place->log);
	else
		ctl_warn("%s: %s is an old log: this node has run since, with a log in %s.  Is the right file system mounted?  Compare the two with raftdump",
			 name, log, place->log);
}

static void override_print(enum last_log found, const char *name, const char *log,
			   enum last_log_use use)
{
	if (found == LAST_LOG_OTHER_NODE)
		return;
	if (use == LAST_LOG_READ && found != LAST_LOG_MISSING)
		ctl_warn("%s: to use that log all the same, add --log %s", name, log);
	else if (use == LAST_LOG_READ)
		return;
	else if (found == LAST_LOG_ELSEWHERE)
		ctl_warn("%s: to use the second: raftctl up %s", name, name);
	else if (found == LAST_LOG_MISSING)
		ctl_warn("%s: to begin with a new log: raftctl up %s", name, name);
	else
		ctl_warn("%s: if the newer one is lost, move the old one and its snapshots away, then: raftctl up %s",
			 name, name);
}

static bool is_acceptable(enum last_log found, enum last_log_use use)
{
	if (found == LAST_LOG_SAME || found == LAST_LOG_NEWER)
		return found == LAST_LOG_SAME;
	return use == LAST_LOG_AS_NODE || (use == LAST_LOG_BY_HAND && found != LAST_LOG_OTHER_NODE);
}

/* Returns CTL_OK, or explains why @log is not for this @use. */
int last_log_check(const struct raft_conf *conf, const char *log, enum last_log_use use)
{
	struct ctl_place place;
	enum last_log found = last_log_compare(conf, log, &place);

	if (is_acceptable(found, use))
		return CTL_OK;
	finding_print(found, conf, log, &place);
	override_print(found, conf->name, log, use);
	return CTL_FAILED;
}
