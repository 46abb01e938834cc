// SPDX-License-Identifier: GPL-2.0
/*
 * top.c - raftctl top: a live view of each group's leader, and its members' health and lag.
 *
 * It polls more often than it redraws, because measuring a member's lag needs frequent samples.  It
 * restores the terminal settings on exit, and must never modify a group.
 */
#include "status.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/ttydefaults.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#define LOOK_NS		(100 * RAFT_NS_PER_MS)
#define LINE_LEN	256

/* A watched group, with its status at the last redraw. */
struct group {
	char name[RAFT_NAME_LEN];
	int fd;			/* -1 while the group is stopped */
	struct ctl_watch watch;
	struct ctl_snapshot before;
	uint64_t drawn;		/* time of the last redraw */
	double rate;		/* commits per second; negative if unknown */
};

struct top {
	struct group *groups;
	unsigned int n;
	uint64_t interval;
	bool live;		/* redraw continuously instead of printing once */
	bool keys;		/* stdin is a terminal */
	struct termios termios;	/* restored on exit */
	unsigned int cols;
	unsigned int rows;
	unsigned int row;	/* lines printed in this redraw */
};

static volatile sig_atomic_t ended_by;

static void signal_note(int sig)
{
	if (sig != SIGWINCH)
		ended_by = sig;
}

__attribute__((format(printf, 3, 4)))
static void put_line(struct top *t, enum ctl_style look, const char *fmt, ...)
{
	char text[LINE_LEN];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (!t->live) {
		puts(text);
		return;
	}
	/* Reserve the bottom line for the clock and the key help. */
	if (++t->row >= t->rows)
		return;
	printf("%s%.*s" CTL_STYLE_END "\033[K\n", ctl_style(look), (int)t->cols, text);
}

static void head_put(struct top *t, const struct group *g)
{
	const struct raft_ioc_status *st = &g->watch.snap.st;
	char voters[CTL_VOTERS_LEN] = "no members known", rate[48] = "";
	char leader[32] = "NO LEADER", disk[32], late[32];

	if (st->leader)
		snprintf(leader, sizeof(leader), "node %u leads", st->leader);
	put_line(t, st->leader ? CTL_STRONG : CTL_BAD,
		 "group %s: %s in term %llu; seen from node %u",
		 g->name, leader, (unsigned long long)st->term, st->node_id);
	ctl_quorum(&g->watch.snap, voters, sizeof(voters));
	if (g->rate >= 0)
		snprintf(rate, sizeof(rate), ", %.0f commits/s", g->rate);
	put_line(t, CTL_PLAIN, "  commit index %" PRIu64 "%s; %s",
		 (uint64_t)st->commit, rate, voters);
	raft_duration_format(st->disk_busy_ns > st->disk_last_ns ? st->disk_busy_ns :
			     st->disk_last_ns, disk, sizeof(disk));
	raft_duration_format(st->timer_late_max_ns, late, sizeof(late));
	put_line(t, CTL_PLAIN, "  node %u: disk %s, timers up to %s late, %.0f %% of the log free",
		 st->node_id, disk, late,
		 st->log_size ? st->log_room * 100.0 / st->log_size : 0);
}

static void member_put(struct top *t, const struct group *g, const struct raft_ioc_peer *p,
		       const struct ctl_health *h)
{
	const struct raft_ioc_status *st = &g->watch.snap.st;
	bool self = p->flags & RAFT_PEER_SELF;
	char lag[24] = "-", heard[32] = "-", addr[RAFT_ADDR_STRLEN];

	if (st->role == RAFT_ROLE_LEADER)
		snprintf(lag, sizeof(lag), "%" PRIu64,
			 (uint64_t)(st->last > p->match ? st->last - p->match : 0));
	if (self)
		strcpy(heard, "here");
	else if (p->heard_ns == UINT64_MAX)
		strcpy(heard, strcmp(h->word, "-") ? "never" : "-");
	else if (strcmp(h->word, "-"))
		raft_duration_format(p->heard_ns, heard, sizeof(heard));
	raft_addr_format(p->family, p->addr, p->scope_id, p->port, addr, sizeof(addr));
	put_line(t, *h->why ? CTL_BAD : CTL_PLAIN, "  %4u  %-12s %8s %9s  %-13s  %s", p->id,
		 ctl_role(&g->watch.snap, p), lag, heard, h->word, addr);
}

/*
 * Print a member's diagnosis.  Wrap a long one, because truncation would lose the advice at its
 * end.
 */
static void why_put(struct top *t, uint32_t id, const char *why)
{
	char label[24];
	int indent = snprintf(label, sizeof(label), "  node %u: ", id);
	int len;

	for (; *why; why += len + !!why[len]) {
		len = ctl_wrap(why, (int)t->cols - indent);
		put_line(t, CTL_BAD, "%*s%.*s", indent, label, len, why);
		*label = '\0';
	}
}

static void members_put(struct top *t, const struct group *g)
{
	const struct ctl_snapshot *snap = &g->watch.snap;
	struct ctl_health state, verdicts[CTL_VERDICTS_MAX];
	unsigned int i, n = ctl_verdicts(&g->watch, verdicts);
	char path[CTL_PATH_LEN], voters[CTL_VOTERS_LEN];

	put_line(t, CTL_PLAIN, "  %4s  %-12s %8s %9s  %-13s  %s", "NODE", "ROLE", "BEHIND", "HEARD",
		 "STATE", "ADDRESS");
	for (i = 0; i < snap->st.n_peers; i++) {
		ctl_health(&g->watch, i, &state);
		member_put(t, g, &snap->peers[i], &state);
	}
	for (i = 0; i < n; i++)
		why_put(t, verdicts[i].node, verdicts[i].why);
	if (ctl_failed_voters(snap, voters, sizeof(voters)))
		put_line(t, CTL_BAD, "  %s", voters);
	for (i = 0; i < snap->st.n_peers; i++)
		if (ctl_path(&snap->peers[i], ctl_peer(&g->before, snap->peers[i].id), path))
			put_line(t, CTL_PLAIN, "  to node %u: %s", snap->peers[i].id, path);
	if (snap->st.leader && snap->st.role != RAFT_ROLE_LEADER)
		put_line(t, CTL_PLAIN,
			 "  For the health of the other members, run raftctl top on node %u.",
			 snap->st.leader);
}

static void group_put(struct top *t, struct group *g, uint64_t now)
{
	const struct raft_ioc_status *st = &g->watch.snap.st;
	uint64_t elapsed = now - g->drawn, commit = g->before.st.commit;

	if (g->fd < 0) {
		put_line(t, CTL_BAD, "group %s does not run here any more", g->name);
		return;
	}
	if (elapsed >= LOOK_NS)
		g->rate = !g->drawn || st->commit < commit ? -1 :
			  (double)(st->commit - commit) * RAFT_NS_PER_S / elapsed;
	head_put(t, g);
	if (st->n_peers)
		members_put(t, g);
	else
		put_line(t, CTL_BAD,
			 "  not a member yet: raftctl join here, or member add at a member");
	if (elapsed >= LOOK_NS) {
		g->before = g->watch.snap;
		g->drawn = now;
	}
}

/* A stopped group may restart, so try to attach at every poll. */
static void group_look(struct group *g, uint64_t now)
{
	struct ctl_snapshot snap;
	int ret = 0;

	if (g->fd < 0) {
		g->fd = raft_ioc_open_for(g->name, O_RDONLY);
		ret = g->fd < 0 ? g->fd : raft_ioc_attach(g->fd, g->name);
		memset(&g->watch, 0, sizeof(g->watch));
		memset(&g->before, 0, sizeof(g->before));
		g->drawn = 0;
	}
	if (!ret)
		ret = raft_ioc_status(g->fd, &snap.st, snap.peers);
	if (!ret) {
		ctl_watch_look(&g->watch, &snap, now);
		return;
	}
	if (g->fd >= 0)
		close(g->fd);
	g->fd = -1;
}

static void groups_look(struct top *t)
{
	unsigned int i;

	for (i = 0; i < t->n; i++)
		group_look(&t->groups[i], raft_clock_ns());
}

static void page_put(struct top *t)
{
	struct winsize size = { };
	char clock[16] = "";
	time_t now = time(NULL);
	unsigned int i;

	if (t->live) {
		ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
		t->cols = size.ws_col ? size.ws_col : 80;
		t->rows = size.ws_row ? size.ws_row : 24;
		t->row = 0;
		fputs("\033[H", stdout);
	}
	for (i = 0; i < t->n; i++) {
		if (i)
			put_line(t, CTL_PLAIN, "%s", "");
		group_put(t, &t->groups[i], raft_clock_ns());
	}
	if (!t->live)
		return;
	strftime(clock, sizeof(clock), "%H:%M:%S", localtime(&now));
	printf("\033[J\033[%u;1H%.*s", t->rows, (int)t->cols,
	       t->row >= t->rows ? "... enlarge the window to see more; q quits" : clock);
	if (t->row < t->rows && t->cols > 20)
		fputs("  q quits", stdout);
}

static void screen_take(struct top *t)
{
	struct termios raw;

	t->keys = !tcgetattr(STDIN_FILENO, &t->termios);
	if (t->keys) {
		raw = t->termios;
		raw.c_lflag &= ~(ICANON | ECHO | ISIG);
		tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
	}
	/* Switch to the alternate screen, and hide the cursor. */
	fputs("\033[?1049h\033[?25l", stdout);
}

static void screen_give_back(struct top *t)
{
	fputs("\033[?25h\033[?1049l", stdout);
	fflush(stdout);
	if (t->keys)
		tcsetattr(STDIN_FILENO, TCSADRAIN, &t->termios);
}

/* Handle a key press.  Returns false to quit. */
static bool key_take(struct top *t)
{
	char key;

	if (read(STDIN_FILENO, &key, 1) != 1)
		return false;
	if (key == CTRL('Z')) {
		screen_give_back(t);
		kill(0, SIGTSTP);
		screen_take(t);
	}
	return key != 'q' && key != 'Q' && key != CTRL('C');
}

/* Wait for the next poll.  A key press or a window resize requests a redraw at once. */
static bool look_wait(struct top *t, const sigset_t *mask, bool *now)
{
	struct timespec wait = { .tv_nsec = LOOK_NS };
	struct pollfd in = { .fd = t->keys ? STDIN_FILENO : -1, .events = POLLIN };
	int ret = ppoll(&in, 1, &wait, mask);

	*now = ret;
	return !ended_by && (ret <= 0 || key_take(t));
}

static void live_show(struct top *t)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP, SIGWINCH };
	struct sigaction note = { .sa_handler = signal_note };
	sigset_t blocked, mask;
	uint64_t next = 0;
	bool now = false;
	unsigned int i;

	sigemptyset(&blocked);
	for (i = 0; i < sizeof(signals) / sizeof(*signals); i++) {
		sigaddset(&blocked, signals[i]);
		sigaction(signals[i], &note, NULL);
	}
	sigprocmask(SIG_BLOCK, &blocked, &mask);
	screen_take(t);
	do {
		groups_look(t);
		if (!now && raft_clock_ns() < next)
			continue;
		page_put(t);
		next = raft_clock_ns() + t->interval;
	} while (ctl_written() && look_wait(t, &mask, &now));
	screen_give_back(t);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	if (ended_by) {
		signal(ended_by, SIG_DFL);
		raise(ended_by);
	}
}

/* Poll for a while before printing, because lag and rates need several samples. */
static void once_show(struct top *t)
{
	unsigned int i;
	uint64_t end;

	groups_look(t);
	end = raft_clock_ns() + t->interval;
	for (i = 0; i < t->n; i++) {
		t->groups[i].before = t->groups[i].watch.snap;
		t->groups[i].drawn = raft_clock_ns();
	}
	while (raft_clock_ns() < end) {
		usleep(LOOK_NS / 1000);
		groups_look(t);
	}
	page_put(t);
}

static int group_add(const char *name, void *arg)
{
	struct top *t = arg;
	struct group *g;
	int code, fd;

	code = ctl_attach(name, O_RDONLY, &fd);
	if (code)
		return code;
	g = realloc(t->groups, (t->n + 1) * sizeof(*g));
	if (!g) {
		close(fd);
		ctl_warn("out of memory");
		return CTL_FAILED;
	}
	t->groups = g;
	g += t->n++;
	memset(g, 0, sizeof(*g));
	snprintf(g->name, sizeof(g->name), "%s", name);
	g->fd = fd;
	g->rate = -1;
	return CTL_OK;
}

static int options_read(int argc, char **argv, const char **group, struct top *t)
{
	uint32_t ms = 1000;
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			*group = optarg;
		else if (c != 'i' || ctl_ms_parse("--interval", optarg, &ms))
			return CTL_USAGE;
	}
	t->interval = ms * RAFT_NS_PER_MS;
	return ctl_group_arg(argc, argv, group);
}

/* If stdout is not a terminal that can move the cursor, print the page once and exit. */
static int ctl_top(int argc, char **argv)
{
	const char *group = NULL;
	struct top t = { };
	unsigned int i;
	int code;

	if (options_read(argc, argv, &group, &t))
		return CTL_USAGE;
	code = group ? group_add(group, &t) : ctl_each_group(group_add, &t);
	if (code)
		return code;
	if (!t.n) {
		ctl_no_groups_print();
		return CTL_OK;
	}
	t.live = ctl_terminal();
	if (t.live)
		live_show(&t);
	else
		once_show(&t);
	for (i = 0; i < t.n; i++)
		if (t.groups[i].fd >= 0)
			close(t.groups[i].fd);
	free(t.groups);
	return CTL_OK;
}

const struct ctl_command ctl_top_command = {
	.name = "top",
	.run = ctl_top,
	.args = "[NAME] [--interval T]",
	.help = "watch the health of all members",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 'i', "-i, --interval", "T", "between two pages, default 1s" },
		{ }
	},
};
