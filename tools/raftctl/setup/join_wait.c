// SPDX-License-Identifier: GPL-2.0
/*
 * join_wait.c - asks the group, through the kernel, to add a running node, and shows progress.
 */
#include "join.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

/* Time until the reason for the wait is first reported. The interval doubles with each report. */
#define REPORT_MS	5000
#define REPORT_MS_MAX	40000
#define REFRESH_US	100000

struct display {
	int fd;
	atomic_bool done;
};

static void *display_run(void *arg)
{
	struct raft_ioc_status st;
	struct display *d = arg;

	while (!d->done && !raft_ioc_status(d->fd, &st, NULL)) {
		if (st.coming_total && !(st.snapshot_flags & RAFT_SNAPSHOT_TAKING)) {
			progress_start("receiving the snapshot", PROGRESS_BYTES);
			progress_update(st.coming_bytes, st.coming_total);
		} else if (st.reach && !(st.state & RAFT_STATUS_UNPROVEN)) {
			progress_start("receiving the log", PROGRESS_ENTRIES);
			progress_update(st.last, st.reach);
		} else {
			progress_start("waiting for the leader", PROGRESS_ENTRIES);
			progress_update(0, 0);
		}
		usleep(REFRESH_US);
	}
	return NULL;
}

/* The ioctl blocks, so a second thread draws the progress line in the meantime. */
static int ask(int fd, const struct join *j, uint32_t ms, struct raft_ioc_join *result)
{
	struct display d = { .fd = fd };
	pthread_t thread;
	bool shown = isatty(STDERR_FILENO) && !pthread_create(&thread, NULL, display_run, &d);
	int ret = raft_ioc_join(fd, &j->via, j->args.role, ms, result);

	d.done = true;
	if (shown)
		pthread_join(thread, NULL);
	return ret;
}

static void delay_explain(int fd, const struct join *j, const struct raft_ioc_join *result)
{
	char words[RAFT_KEYS_WORDS], address[RAFT_ADDR_STRLEN];
	struct raft_ioc_status st = { };

	if (result->node) {
		ctl_warn("%s: not a member yet, it may become one: node %u says: %s", j->conf.name,
			 result->node, result->error ? raft_ioc_join_error((int)result->error) :
						       "under way; see raftctl status there");
		return;
	}
	raft_ioc_status(fd, &st, NULL);
	ctl_warn("%s: no answer from %s: no member of group 0x%016llx is there, a packet filter is between, or it has another key (here: %s)",
		 j->conf.name, ctl_address_text(&j->via, address),
		 (unsigned long long)j->token.group_id,
		 raft_keys_words(st.keys, st.n_keys, ", ", words));
}

/*
 * Does the node have neither entries nor a snapshot? For such a node, EEXIST from the join means
 * that another machine has its id. Otherwise it means that the node has another role.
 */
static bool is_blank(int fd)
{
	struct raft_ioc_status st;

	return !raft_ioc_status(fd, &st, NULL) && !st.last && !st.snapshot;
}

/*
 * Return the milliseconds that remain of --timeout. With a hand-written configuration file, the
 * time spent starting the node is not deducted.
 */
static uint32_t time_left(const struct join *j)
{
	uint64_t spent = j->plan->managed ? (raft_clock_ns() - j->started_ns) / RAFT_NS_PER_MS : 0;

	if (!j->args.timeout_ms)
		return RAFT_WAIT_FOREVER;
	return spent < j->args.timeout_ms ? j->args.timeout_ms - spent : 1;
}

/*
 * Is the leader busy because another new node is catching up? That is worth waiting for. Any other
 * membership change that takes this long is stuck.
 */
static bool is_other_joining(const struct join *j)
{
	struct join_reply reply;

	join_send_query(j, &j->via, &reply);
	for (unsigned int i = 0; i < reply.group.n; i++)
		if (reply.group.members[i].flags & RAFT_MEMBER_PROMOTE)
			return true;
	return !reply.group.n;
}

/* Did the node receive data since the status @last, or does it have a good reason to wait? */
static bool has_advanced(int fd, const struct join *j, const struct raft_ioc_join *result,
			 struct raft_ioc_status *last)
{
	const struct raft_ioc_status before = *last;

	/* With --timeout, a script may wait for a member that starts later. */
	if (raft_ioc_status(fd, last, NULL) || (result->error == EBUSY && is_other_joining(j)) ||
	    (j->args.timeout_ms && (!result->node || result->error)))
		return true;
	/* Verifying a fully received snapshot also counts as progress. */
	return last->last != before.last || last->coming_bytes != before.coming_bytes ||
	       (last->coming_total && last->coming_bytes == last->coming_total);
}

/* Say why the leader's entries did not arrive. */
static void failure_explain(int fd, const struct join *j)
{
	char own[RAFT_ADDR_STRLEN], seen[RAFT_ADDR_STRLEN];
	struct raft_ioc_member source = j->group.seen_as;
	const char *name = j->conf.name;
	struct raft_ioc_status st;

	if (raft_ioc_status(fd, &st, NULL))
		return;
	if (!source.family && !setup_address_towards(&j->via, &source))
		source = st.listen;
	source.port = st.listen.port;
	ctl_address_text(&st.listen, own);
	if (st.snapshot_flags & RAFT_SNAPSHOT_NO_SPACE)
		ctl_warn("%s: this machine has no space for the group's snapshot", name);
	else if (!(st.snapshot_flags & RAFT_SNAPSHOT_FILES))
		ctl_warn("%s: " CTL_NO_SNAPSHOT_FILES, name);
	else if (st.state & RAFT_STATUS_FULL)
		ctl_warn("%s: this node's log is full: it should be as large as the leader's",
			 name);
	else if (st.state & RAFT_STATUS_QUORUM_FULL)
		ctl_warn("%s: the members' logs are full: see raftctl status there", name);
	else if (st.last || st.coming)
		ctl_warn("%s: the leader reached this node, but the transfer was too slow or stopped: check the disk, the link and its MTU",
			 name);
	else if (!setup_same_host(&source, &st.listen))
		ctl_warn("%s: the leader cannot reach this node at %s, and sees this machine as %s.  Use an --address that all members can reach without NAT",
			 name, own, ctl_address_text(&source, seen));
	else
		ctl_warn("%s: no entry has reached this node at %s: check the MTU, and that UDP port %u is open in both directions",
			 name, own, st.listen.port);
}

/* The member at @j->via is silent. Ask the HOST of the command line for the current leader. */
static void leader_follow(struct join *j)
{
	const struct raft_ioc_member via = j->via;
	const struct join_group group = j->group;

	if (join_probe(j))
		return;
	j->via = via;
	j->group = group;
}

/* Handle a stalled join. Returns CTL_OK if there is a new leader to ask. */
static int stall_judge(int fd, struct join *j, const struct raft_ioc_join *result)
{
	uint32_t asked = j->group.sender;

	if (j->plan->managed && join_discover(j))
		return CTL_TIMEOUT;
	if (j->group.sender != asked)
		return CTL_OK;
	ctl_warn("%s: given up: %s", j->conf.name,
		 result->error ? raft_ioc_join_error(result->error) : "the node makes no progress");
	if (result->error == EBUSY)
		ctl_warn("%s: see raftctl status on the leader; raftctl member abort cancels a change that cannot complete",
			 j->conf.name);
	if (!result->error && (result->node || j->plan->managed))
		failure_explain(fd, j);
	j->stalled = true;
	return j->plan->managed ? CTL_FAILED : CTL_TIMEOUT;
}

static int verdict_explain(int fd, const struct join *j, uint32_t outcome, int error)
{
	int code;

	if (error == -EEXIST && j->args.role == RAFT_JOIN_WITNESS && !is_blank(fd))
		return join_role_refuse(j);
	code = ctl_outcome(RAFT_OP_JOIN_GROUP, outcome, error, j->conf.name);
	if (error == -EADDRINUSE)
		ctl_warn("%s: if this machine was that member, add --replace with its id",
			 j->conf.name);
	if (outcome == RAFT_OUTCOME_GIVEN_UP)
		failure_explain(fd, j);
	return code;
}

static int membership_await(int fd, struct join *j, bool may_change_id)
{
	uint32_t left = time_left(j), ms = REPORT_MS;
	bool begun = false, under_way;
	struct raft_ioc_status st = { };
	struct raft_ioc_join result;
	uint64_t idle_ms = 0;
	int ret, code;

	for (;;) {
		ms = ms < left ? ms : left;
		ret = ask(fd, j, ms, &result);
		if (!ret)
			return CTL_OK;
		if (ret != -ETIMEDOUT || result.outcome != RAFT_OUTCOME_UNKNOWN)
			break;
		under_way = result.node && !result.error;
		begun |= under_way;
		if (left != RAFT_WAIT_FOREVER)
			left -= ms;
		if (!under_way || !left || !isatty(STDERR_FILENO))
			delay_explain(fd, j, &result);
		if (!left)
			return CTL_TIMEOUT;
		if (j->plan->managed && !result.node) {
			leader_follow(j);
			left = time_left(j);
		}
		idle_ms = has_advanced(fd, j, &result, &st) ? 0 : idle_ms + ms;
		/*
		 * Give up at once if the snapshot does not fit: the leader would keep resending it.
		 */
		if (idle_ms >= join_stall_ms(st.election_timeout_ms) ||
		    st.snapshot_flags & RAFT_SNAPSHOT_NO_SPACE) {
			code = stall_judge(fd, j, &result);
			if (code)
				return code;
			idle_ms = 0;
		}
		if (ms < REPORT_MS_MAX)
			ms *= 2;
	}
	j->id_taken = may_change_id && ret == -EEXIST && is_blank(fd);
	if (j->id_taken)
		return CTL_FAILED;
	/*
	 * The member that we asked has failed or left the group. It had already forwarded our
	 * request, so the join may still complete.
	 */
	if (begun && (ret == -EIO || ret == -ENOTCONN))
		result.outcome = RAFT_OUTCOME_UNKNOWN;
	return verdict_explain(fd, j, result.outcome, ret);
}

/* Does the node run, and either lead or receive the leader's messages? */
bool join_hears_leader(const char *name)
{
	const struct raft_ioc_peer *leader;
	struct ctl_snapshot snap;

	if (!ctl_group_runs(name) || ctl_look(name, &snap))
		return false;
	leader = ctl_peer(&snap, snap.st.leader);
	return leader && ctl_heard(&snap, leader);
}

/*
 * Wait until this node hears from a leader. join_wait() checks only that the local log lists the
 * node as a member, so it succeeds even if the node is partitioned from the group.
 */
int join_wait_leader(const struct join *j)
{
	uint64_t since = raft_clock_ns();

	while (!join_hears_leader(j->conf.name)) {
		if (join_retry(j, since, "waiting for the leader"))
			continue;
		ctl_warn("%s: this node hears no leader: see raftctl status on %s", j->conf.name,
			 j->args.host);
		ctl_why(j->conf.name);
		return CTL_TIMEOUT;
	}
	progress_finish();
	return CTL_OK;
}

/* Wait for membership.  With @may_change_id, an id conflict silently sets @j->id_taken. */
int join_wait(struct join *j, bool may_change_id)
{
	int fd, code = ctl_attach(j->conf.name, O_RDWR, &fd);

	if (code)
		return code;
	code = membership_await(fd, j, may_change_id);
	progress_finish();
	close(fd);
	return code;
}
