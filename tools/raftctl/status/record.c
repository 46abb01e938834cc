// SPDX-License-Identifier: GPL-2.0
/*
 * record.c - raftctl record: saves a group's trace events as an HTML page.
 *
 * It uses a private tracefs instance, so as not to disturb other tracers, and converts the raft:*
 * events to the line format of tools/lib/page.c.  The events cover all nodes on this kernel.  The
 * state of remote nodes is inferred from their messages.
 */
#include "status.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "page.h"

#define TRACING		"/sys/kernel/tracing"
#define BATCHES		64	/* log writes in flight */
#define TERMS		256	/* number of recent entries whose terms are kept */
#define SHOWN		24	/* newest entries shown on the page */
#define LOOK_NS		(100 * RAFT_NS_PER_MS)

typedef unsigned long long ull;

/* The state of a node, reconstructed from trace events. */
struct node {
	uint32_t id;
	char role[16];		/* empty if it is unknown, or if the node is down */
	uint64_t term;
	uint32_t leader;
	uint64_t last;
	uint64_t durable;
	uint64_t commit;
	struct {
		uint64_t seq;
		uint64_t last;
	} batches[BATCHES];
	uint64_t terms[TERMS];	/* entry terms by index % TERMS; 0 if unknown */
	const char *health;	/* the last recorded diagnosis, or NULL */
	bool told;		/* the node has reported its own state */
};

struct recording {
	FILE *page;
	int fd;			/* for polling the status; -1 while the group is stopped */
	char group[RAFT_NAME_LEN];
	uint64_t begin;		/* time of the first event in us, or 0 */
	struct node nodes[RAFT_NODES_MAX];
	unsigned int n_nodes;
	uint64_t events;
	uint64_t lost;
	struct ctl_watch watch;
};

static volatile sig_atomic_t ended;

static void end_note(int sig)
{
	(void)sig;
	ended = 1;
}

/* An ignored signal stays ignored, as nohup(1) expects. */
static void signal_take(int sig)
{
	struct sigaction old, note = { .sa_handler = end_note };

	if (!sigaction(sig, NULL, &old) && old.sa_handler != SIG_IGN)
		sigaction(sig, &note, NULL);
}

/* Return the number that follows @key, such as " term=", in a trace event; 0 if @key is absent. */
static uint64_t number(const char *event, const char *key)
{
	const char *at = strstr(event, key);

	return at ? strtoull(at + strlen(key), NULL, 0) : 0;
}

/* Copy the word that follows @key, such as " role=", from a trace event into @buf. */
static void word(const char *event, const char *key, char *buf, size_t size)
{
	const char *at = strstr(event, key);

	snprintf(buf, size, "%.*s", at ? (int)strcspn(at + strlen(key), " ") : 0,
		 at ? at + strlen(key) : "");
}

static struct node *node_find(struct recording *r, uint32_t id)
{
	struct node *n;

	for (n = r->nodes; n < r->nodes + r->n_nodes; n++)
		if (n->id == id)
			return n;
	return NULL;
}

static struct node *node_get(struct recording *r, uint32_t id)
{
	struct node *n = node_find(r, id);

	if (n || r->n_nodes == RAFT_NODES_MAX)
		return n;
	r->nodes[r->n_nodes].id = id;
	return &r->nodes[r->n_nodes++];
}

__attribute__((format(printf, 3, 4)))
static void put_line(struct recording *r, uint64_t us, const char *fmt, ...)
{
	char line[1024];
	va_list ap;
	int at;

	if (!r->begin)
		r->begin = us;
	/* Times are relative to the first recorded line.  Clamp earlier events to 0. */
	us = us > r->begin ? us - r->begin : 0;
	at = snprintf(line, sizeof(line), "%llu.%03llu000 ", (ull)us / 1000, (ull)us % 1000);
	va_start(ap, fmt);
	vsnprintf(line + at, sizeof(line) - at, fmt, ap);
	va_end(ap);
	raft_page_line(r->page, line);
}

static void node_put(struct recording *r, uint64_t us, const struct node *n)
{
	char terms[SHOWN * 21 + 8] = "";
	uint64_t i = n->last > SHOWN ? n->last - SHOWN + 1 : 1;
	int len = 0;

	if (!*n->role)
		return;
	for (; i <= n->last; i++)
		len += snprintf(terms + len, sizeof(terms) - len, "%s%llu", len ? "," : ", terms ",
				(ull)n->terms[i % TERMS]);
	put_line(r, us, "node %u is %s, term %llu, last %llu, durable %llu, committed %llu%s",
		 n->id, n->role, (ull)n->term, (ull)n->last, (ull)n->durable, (ull)n->commit,
		 terms);
}

/*
 * Infer the sender's state from a message.  This applies only to a node without a state event:
 * either it is remote, or its role has not changed since the recording began.
 */
static void sender_take(struct recording *r, uint64_t us, const char *type, const char *event)
{
	uint64_t index = number(event, " index="), commit = number(event, " commit=");
	struct node *n = node_get(r, number(event, " from=")), old;
	char flags[64];

	word(event, " flags=", flags, sizeof(flags));
	if (!n || n->told || strstr(flags, "reject"))
		return;
	old = *n;
	n->term = number(event, " term=");
	if (!strcmp(type, "heartbeat-resp") || !strcmp(type, "append-resp")) {
		strcpy(n->role, "follower");
		n->leader = number(event, " to=");
		n->last = index > n->last ? index : n->last;
		index = *type == 'h' ? commit : index;
		n->durable = index > n->durable ? index : n->durable;
	} else if (!strcmp(type, "heartbeat") || !strcmp(type, "append")) {
		strcpy(n->role, "leader");
		n->leader = n->id;
		/* The index field of a heartbeat is not a log index. */
		index = *type == 'h' ? 0 : index + number(event, " n=");
		n->commit = commit > n->commit ? commit : n->commit;
		n->last = index > n->last ? index : n->last;
		n->last = n->commit > n->last ? n->commit : n->last;
		n->durable = n->commit > n->durable ? n->commit : n->durable;
	}
	if (memcmp(&old, n, sizeof(old)))
		node_put(r, us, n);
}

static void message_put(struct recording *r, uint64_t us, const char *event)
{
	char type[24] = "";
	bool out = strstr(event, " out ");

	sscanf(strstr(event, out ? " out " : " in ") ?: "", "%*s %23s", type);
	put_line(r, us, "%s %llu -> %llu %s term %llu index %llu entries %llu commit %llu seq %llu",
		 out ? "send" : "recv", (ull)number(event, " from="), (ull)number(event, " to="),
		 type, (ull)number(event, " term="), (ull)number(event, " index="),
		 (ull)number(event, " n="), (ull)number(event, " commit="),
		 (ull)number(event, " seq="));
	sender_take(r, us, type, event);
}

/*
 * Track a log write.  The trace event lacks the terms of the entries, so infer them: a leader
 * writes entries of its current term, and a follower's entries have the same terms as the leader's.
 */
static void persist_take(struct recording *r, struct node *n, const char *event)
{
	uint64_t first = number(event, " first="), last = number(event, " last="), i;
	const struct node *from = node_find(r, n->leader);
	char what[40];

	word(event, " what=", what, sizeof(what));
	if (strstr(what, "truncate"))
		n->last = number(event, " truncate_from=") - 1;
	if (n->durable > n->last)
		n->durable = n->last;
	if (strstr(what, "entries")) {
		for (i = last >= TERMS && first < last - TERMS + 1 ? last - TERMS + 1 : first;
		     i <= last; i++)
			n->terms[i % TERMS] = from == n ? n->term :
					      from ? from->terms[i % TERMS] : 0;
		n->last = last;
	}
	i = number(event, " seq=");
	n->batches[i % BATCHES].seq = i;
	n->batches[i % BATCHES].last = n->last;
}

static void persisted_take(struct node *n, const char *event)
{
	uint64_t seq = number(event, " seq=");
	unsigned int i;

	for (i = 0; i < BATCHES; i++)
		if (n->batches[i].seq <= seq && n->batches[i].last > n->durable &&
		    n->batches[i].last <= n->last)
			n->durable = n->batches[i].last;
}

/* Record that a node is down, or the page would show a dead leader beside its successor. */
static void down_put(struct recording *r, uint64_t us, struct node *n, const char *how)
{
	if (*n->role || !n->told)
		put_line(r, us, "node %u %s", n->id, how);
	*n->role = '\0';
	n->told = true;
}

static void state_take(struct recording *r, uint64_t us, struct node *n, const char *event)
{
	/*
	 * Do not let the durable index go backwards.  The WAL thread can trace a completed write
	 * before the Raft core learns of it, so this event may carry an older index.
	 */
	uint64_t written = *n->role ? n->durable : 0;

	if (number(event, " stopped=")) {
		down_put(r, us, n, "ends");
		return;
	}
	if (!strstr(event, " failed=none")) {
		down_put(r, us, n, strstr(event, " failed=disk") ? "stops itself: its disk failed" :
								   "stops itself: an internal error");
		return;
	}
	n->told = true;
	word(event, " role=", n->role, sizeof(n->role));
	n->term = number(event, " term=");
	n->leader = number(event, " leader=");
	n->last = number(event, " last=");
	n->durable = MAX(number(event, " durable="), MIN(written, n->last));
	n->commit = number(event, " commit=");
}

/* A line of trace_pipe: "TASK [CPU] FLAGS SECONDS.MICROSECONDS: raft_NAME: KEY=VALUE ..." */
static void event_take(struct recording *r, const char *line)
{
	const char *event = strstr(line, ": raft_"), *time = event, *lost;
	char group[RAFT_NAME_LEN];
	struct node *n;
	uint64_t us;

	lost = strstr(line, "[LOST ");
	if (lost)
		r->lost += strtoull(lost + 6, NULL, 10);
	if (!event)
		return;
	while (time > line && time[-1] != ' ')
		time--;
	us = strtoull(time, (char **)&time, 10) * 1000000;
	us += *time == '.' ? strtoull(time + 1, NULL, 10) : 0;
	event += 2;
	word(event, " group=", group, sizeof(group));
	/* Skip events that do not belong to this group. */
	if (strcmp(group, r->group))
		return;
	n = node_get(r, number(event, " node="));
	if (!n)
		return;
	r->events++;
	if (!strncmp(event, "raft_msg:", 9)) {
		message_put(r, us, event);
		return;
	}
	if (!strncmp(event, "raft_state:", 11))
		state_take(r, us, n, event);
	else if (!strncmp(event, "raft_commit:", 12))
		n->commit = number(event, " commit=");
	else if (!strncmp(event, "raft_persist:", 13))
		persist_take(r, n, event);
	else if (!strncmp(event, "raft_persisted:", 15))
		persisted_take(n, event);
	else
		return;
	node_put(r, us, n);
}

/* The local node has stopped.  Clear all diagnoses, and reattach in case it has restarted. */
static void group_reopen(struct recording *r, uint64_t us)
{
	struct node *n;

	for (n = r->nodes; n < r->nodes + r->n_nodes; n++) {
		if (n->health)
			put_line(r, us, "node %u: state unknown", n->id);
		n->health = NULL;
	}
	memset(&r->watch, 0, sizeof(r->watch));
	if (r->fd >= 0)
		close(r->fd);
	r->fd = raft_ioc_open_for(r->group, O_RDONLY);
	if (r->fd >= 0 && raft_ioc_attach(r->fd, r->group)) {
		close(r->fd);
		r->fd = -1;
	}
}

/* Trace events do not include the members' health, so poll the status for it. */
static void health_look(struct recording *r)
{
	uint64_t now = raft_clock_ns();
	struct ctl_snapshot snap;
	struct ctl_health h;
	struct node *n;
	unsigned int i;

	if (r->fd < 0 || raft_ioc_status(r->fd, &snap.st, snap.peers)) {
		group_reopen(r, now / 1000);
		return;
	}
	ctl_watch_look(&r->watch, &snap, now);
	for (i = 0; i < snap.st.n_peers; i++) {
		ctl_health(&r->watch, i, &h);
		n = node_get(r, snap.peers[i].id);
		if (!n || (n->health && !strcmp(n->health, h.word)))
			continue;
		if (n->health || *h.why)
			put_line(r, now / 1000, "node %u: state %s%s%s", n->id, h.word,
				 *h.why ? ": " : "", h.why);
		n->health = h.word;
	}
}

/* Read trace events until the deadline or a signal. */
static int events_read(struct recording *r, int fd, uint64_t until)
{
	static char buf[1 << 16];
	struct pollfd in = { .fd = fd, .events = POLLIN };
	uint64_t looked = 0;
	size_t len = 0;
	char *line, *end;
	ssize_t n;

	while (!ended && raft_clock_ns() < until) {
		if (raft_clock_ns() - looked >= LOOK_NS) {
			health_look(r);
			/* Flush, so that a kill loses only the latest events. */
			fflush(r->page);
			looked = raft_clock_ns();
		}
		poll(&in, 1, 100);
		n = read(fd, buf + len, sizeof(buf) - 1 - len);
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return -errno;
		if (n <= 0)
			continue;
		len += n;
		buf[len] = 0;
		for (line = buf; (end = strchr(line, '\n')); line = end + 1) {
			*end = 0;
			event_take(r, line);
		}
		len -= line - buf;
		memmove(buf, line, len);
		/* Discard a line that fills the buffer: no valid event is that long. */
		if (len == sizeof(buf) - 1)
			len = 0;
	}
	return 0;
}

static int file_put(const char *dir, const char *name, const char *text)
{
	char path[PATH_MAX];
	int fd, ret = 0;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, text, strlen(text)) < 0)
		ret = -errno;
	if (fd >= 0)
		close(fd);
	if (ret)
		ctl_warn("%s: %s", path, strerror(-ret));
	return ret;
}

/* Record the initial state of the nodes, because events report only changes. */
static void begin_put(struct recording *r, const struct ctl_snapshot *snap)
{
	const struct raft_ioc_status *st = &snap->st;
	struct node *n = node_get(r, st->node_id);
	/* This is the clock that timestamps the events (trace_clock "mono"). */
	uint64_t us = raft_clock_ns() / 1000;
	const struct raft_ioc_peer *p;

	n->told = true;
	snprintf(n->role, sizeof(n->role), "%s", raft_role_text(st->role));
	n->term = st->term;
	n->leader = st->leader;
	n->last = st->last;
	n->durable = st->durable;
	n->commit = st->commit;
	put_line(r, us, "node %u election timeout %llu us", n->id,
		 (ull)st->election_timeout_ms * 1000);
	node_put(r, us, n);
	for (p = snap->peers; p < snap->peers + st->n_peers; p++) {
		n = node_get(r, p->id);
		if (n->told || (st->role == RAFT_ROLE_LEADER ? !ctl_heard(snap, p) :
							       p->id != st->leader))
			continue;
		strcpy(n->role, p->id == st->leader ? "leader" : "follower");
		n->term = st->term;
		n->leader = st->leader;
		n->last = st->role == RAFT_ROLE_LEADER ? p->match : st->commit;
		n->durable = n->last;
		n->commit = n->last < st->commit ? n->last : st->commit;
		node_put(r, us, n);
	}
}

/* Open free_buffer.  Closing it stops tracing and frees the buffer, even after SIGKILL. */
static int buffer_hold(const char *dir)
{
	char path[96];

	file_put(dir, "options/disable_on_free", "1");
	snprintf(path, sizeof(path), "%s/free_buffer", dir);
	return open(path, O_WRONLY | O_CLOEXEC);
}

static int trace(struct recording *r, const struct ctl_snapshot *snap, uint64_t time)
{
	char dir[64], path[96];
	int fd, held, ret;

	snprintf(dir, sizeof(dir), TRACING "/instances/raftctl-%d", getpid());
	if (mkdir(dir, 0700)) {
		ctl_warn("%s: %s%s", dir, strerror(errno), errno == ENOENT ?
			 "; is tracefs mounted there?" : "");
		return CTL_FAILED;
	}
	held = buffer_hold(dir);
	snprintf(path, sizeof(path), "%s/trace_pipe", dir);
	ret = file_put(dir, "trace_clock", "mono") ?: file_put(dir, "buffer_size_kb", "4096") ?:
	      file_put(dir, "events/raft/enable", "1");
	fd = ret ? -1 : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd >= 0) {
		begin_put(r, snap);
		ret = events_read(r, fd, time ? raft_clock_ns() + time : UINT64_MAX);
		put_line(r, raft_clock_ns() / 1000, "the recording ends");
		close(fd);
	} else if (!ret) {
		ret = -errno;
	}
	if (ret)
		ctl_warn("%s: %s", path, strerror(-ret));
	file_put(dir, "events/raft/enable", "0");
	if (held >= 0)
		close(held);
	if (rmdir(dir))
		ctl_warn("%s stays: %s", dir, strerror(errno));
	return ret ? CTL_FAILED : CTL_OK;
}

static int record(struct recording *r, const char *file, const struct ctl_snapshot *snap,
		  uint64_t time)
{
	char title[RAFT_NAME_LEN + 32];
	int code;

	r->page = fopen(file, "we");
	if (!r->page) {
		ctl_warn("%s: %s", file, strerror(errno));
		return CTL_FAILED;
	}
	snprintf(title, sizeof(title), "Raft group %s", r->group);
	raft_page_begin(r->page, title);
	signal_take(SIGINT);
	signal_take(SIGTERM);
	signal_take(SIGHUP);
	if (!time)
		fprintf(stderr, "recording group %s; ^C ends it\n", r->group);
	code = trace(r, snap, time);
	raft_page_end(r->page);
	if (ferror(r->page) | fclose(r->page)) {
		ctl_warn("%s: %s", file, strerror(errno));
		code = CTL_FAILED;
	}
	if (r->lost)
		ctl_warn("%" PRIu64 " events are missing: the machine was too busy", r->lost);
	if (!code)
		printf("%s: %" PRIu64 " events, %u nodes\n", file, r->events, r->n_nodes);
	return code;
}

static int ctl_record(int argc, char **argv)
{
	const char *group = NULL, *file = NULL;
	static struct recording r;
	struct ctl_snapshot snap;
	uint32_t ms = 0;
	int c, code;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == 'f')
			file = optarg;
		else if (c != 't' || ctl_ms_parse("--time", optarg, &ms))
			return CTL_USAGE;
	}
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	if (!file)
		return ctl_usage("record: expected --file PAGE, such as run.html");
	code = ctl_attach(group, O_RDONLY, &r.fd);
	if (code)
		return code;
	code = ctl_snapshot(r.fd, group, &snap);
	memcpy(r.group, snap.st.name, sizeof(r.group));
	if (!code)
		code = protect_check(file, false) ?: record(&r, file, &snap, ms * RAFT_NS_PER_MS);
	if (r.fd >= 0)
		close(r.fd);
	return code;
}

const struct ctl_command ctl_record_command = {
	.name = "record",
	.run = ctl_record,
	.args = "[NAME] --file PAGE [--time T]",
	.help = "record this machine's nodes as an HTML page",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 'f', "--file", "PAGE", "where to, such as run.html" },
		{ 't', "-t, --time", "T", "for so long, default until ^C" },
		{ 'f', "-f", "PAGE", NULL },
		{ }
	},
};
