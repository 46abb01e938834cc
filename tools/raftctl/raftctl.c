// SPDX-License-Identifier: GPL-2.0
/*
 * raftctl.c - the table of subcommands, and help.
 */
#include "ctl.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../lib/conf.h"

static int help_run(int argc, char **argv);

#define GROUP_OPTION	"-g, --group NAME    the group; needed if there are several\n"
#define UP_OPTIONS \
	"--module FILE       raft.ko, if modprobe does not find it\n" \
	"--no-create         fail if there is no log yet\n" \
	"--fresh             this node was off longer than any lease: let it\n" \
	"                    vote at once\n" \
	"--lost-nothing      its log is new, and it never had another: let it\n" \
	"                    vote at once\n"

#define DOWN_OPTIONS \
	GROUP_OPTION \
	"--all               all groups of this network namespace\n" \
	"--no-transfer       a leader just stops\n"

static const struct ctl_command commands[] = {
	{ .help = "Set up and run a group" },
	{ "create", ctl_create, "NAME [OPTION...]",
	  "create a group with this machine as its first node",
	  "--address ADDRESS[:PORT]\n"
	  "                    default: that of the default route, port 7000\n"
	  "--log-size SIZE     default: 64M\n"
	  "--module FILE       raft.ko, if modprobe does not find it\n" },
	{ "token", ctl_token, "NAME|FILE", "print the secret token that join asks for", NULL },
	{ "join", ctl_join, "NAME|FILE HOST[:PORT] [OPTION...]",
	  "add this machine to a group, and wait until it has caught up",
	  "HOST[:PORT]         name or address of any member\n"
	  "--token-file FILE   default: ask for the token, or read it from stdin\n"
	  "--replace ID        remove this dead node first\n"
	  "--learner           replicate, but do not vote\n"
	  "--witness           vote, but store no commands\n"
	  "--address ADDRESS[:PORT]\n"
	  "                    default: that of the route to the leader\n"
	  "-n, --node N        default: an unused node id\n"
	  "-l, --log PATH      default: /var/lib/raft/NAME.log\n"
	  "--log-size SIZE     default: as on the leader\n"
	  "-t, --timeout T     default: 30s to reach the leader, then no timeout\n"
	  "--module FILE       raft.ko, if modprobe does not find it\n" },
	{ "up", ctl_up, "NAME|FILE|--all [--node N] [--log PATH]",
	  "start the group that a raft.conf(5) describes",
	  "--all               each that has a file in /etc/raft\n"
	  "-n, --node N        this node, instead of Node in the file\n"
	  "-l, --log PATH      its log, instead of Log in the file\n"
	  "--boot              for units: make a log only the first time, and do\n"
	  "                    nothing if the group is already running\n"
	  "--wait-address T    wait for this machine to get the node's address\n"
	  UP_OPTIONS },
	{ "down", ctl_stop, "[NAME|FILE|--all] [--no-transfer]",
	  "stop a group at this node; a leader hands over first",
	  DOWN_OPTIONS },
	{ "start", ctl_start, "NAME --node N [OPTION...]",
	  "start a group from options, without a file",
	  "-n, --node N        this node\n"
	  "-p, --peer ID=ADDRESS:PORT[,learner|,witness]\n"
	  "                    a member, this node included; once for each\n"
	  "-l, --log PATH      its log, default /var/lib/raft/NAME.log\n"
	  "--id ID             of the group, default a hash of NAME\n"
	  "--log-size SIZE     of a new log, default 64M\n"
	  "--bootstrap all     begin the group only when every voter has started\n"
	  "--listen ADDRESS:PORT  for a node that joins later\n"
	  "--election-timeout T, --heartbeat T, --propose-timeout T,\n"
	  "--prevote on|off, --check-quorum on|off, --max-inflight N,\n"
	  "--max-inflight-bytes SIZE, --max-batch N, --max-uncommitted SIZE,\n"
	  "--priority N, --lease-drift PART, --keys FILE\n"
	  "                    as the settings in raft.conf(5)\n"
	  UP_OPTIONS },
	{ "stop", ctl_stop, "[NAME|FILE|--all] [--no-transfer]", "the same as down",
	  DOWN_OPTIONS },
	{ "member", ctl_member, "VERB [NAME] [ARGUMENT...]",
	  "show and change the members",
	  "list [--json]\n"
	  "add ID=ADDRESS:PORT         a voter, once it has caught up\n"
	  "add-learner ID=ADDRESS:PORT\n"
	  "add-witness ID=ADDRESS:PORT  a voter without the commands\n"
	  "promote ID                  a learner to a voter\n"
	  "demote ID                   a voter to a learner\n"
	  "remove ID\n"
	  "address ID=ADDRESS:PORT     it has moved\n"
	  "change ITEM...              several at once, each of\n"
	  "       +ID=ADDRESS:PORT[,learner|,witness]  -ID\n"
	  "       ID=voter  ID=learner\n"
	  "abort                       cancel the change in progress\n"
	  GROUP_OPTION
	  "-t, --timeout T     default the propose timeout; the change goes on\n" },
	{ "transfer", ctl_transfer, "[NAME] [ID] [--timeout T]",
	  "make another node the leader, and print who leads",
	  GROUP_OPTION
	  "-t, --timeout T     default the propose timeout of the group\n" },
	{ .help = "Configure" },
	{ "checkconf", ctl_checkconf, "NAME|FILE [--node N]",
	  "check whether a group could start, without starting it",
	  "-n, --node N        as if on this node\n" },
	{ "showconf", ctl_showconf, "[NAME]",
	  "print a running group's configuration as a raft.conf(5)",
	  GROUP_OPTION },
	{ "set", ctl_set, "[NAME] KEY=VALUE...",
	  "change this node's settings until its next start",
	  GROUP_OPTION },
	{ "sync", ctl_sync, "NAME|FILE [--force]",
	  "reload the configuration file and the key file",
	  "--force             remove a key that a member still uses\n" },
	{ "genkey", ctl_genkey, "",
	  "print a new encryption key", NULL },
	{ .help = "Monitor" },
	{ "status", ctl_status, "[NAME] [--all] [--json]",
	  "show the state of one group, or of all",
	  GROUP_OPTION
	  "--all               ask the other nodes, too, by ssh\n"
	  "-j, --json          an object per group and line\n" },
	{ "top", ctl_top, "[NAME] [--interval T]",
	  "watch the health of all members",
	  GROUP_OPTION
	  "-i, --interval T    between two pages, default 1s\n" },
	{ "events", ctl_events, "[NAME] [--now] [--json]",
	  "print each change of role, term, leader or membership",
	  GROUP_OPTION
	  "--now               print only the current state\n"
	  "--timestamps        put the time in front of each line\n"
	  "-j, --json          an object per line\n" },
	{ "metrics", ctl_metrics, "[--file FILE]",
	  "print metrics for Prometheus",
	  "--file FILE         into a file, which is replaced atomically\n" },
	{ "record", ctl_record, "[NAME] --file PAGE [--time T]",
	  "record this machine's nodes as an HTML page",
	  GROUP_OPTION
	  "--file PAGE         where to, such as run.html\n"
	  "-t, --time T        for so long, default until ^C\n" },
	{ "show", ctl_show, "[NAME] [FIELD]",
	  "print values for scripts",
	  GROUP_OPTION },
	{ "dump", ctl_dump, "[NAME] [--header]",
	  "print all values of groups and peers, tab-separated",
	  GROUP_OPTION
	  "--header            first the names of the columns\n" },
	{ .help = "Write and read the log" },
	{ "propose", ctl_propose, "[-g NAME] [OPTION...] TEXT...|-",
	  "propose a command, print the index where it was applied",
	  "--                  all that follows is TEXT, whatever it looks like\n"
	  GROUP_OPTION
	  "-t, --timeout T     how long to wait for the commit\n"
	  "-                   each line of stdin is a command\n"
	  "--lines             the same\n"
	  "--keep-newline      the newline is part of the command\n"
	  "--stdin             all of stdin is one command\n"
	  "-J, --jobs N        propose N lines at a time, in no order\n"
	  "-b, --batch N       propose N lines in one call, in their order\n"
	  "-k, --keep-going    do not stop at the first line that fails\n"
	  "-q, --quiet         print no indexes\n"
	  "-j, --json          an object per command and line\n"
	  "--session ID        for one command: it is applied once, however often\n"
	  "--serial N          it is proposed with this session and number\n"
	  "--result            for one command: wait for the state machine's\n"
	  "                    answer, and print that instead of the index\n" },
	{ "tail", ctl_tail, "[NAME] [OPTION...]",
	  "print the committed commands, and wait for more",
	  GROUP_OPTION
	  "--from INDEX        begin at this index, default the oldest\n"
	  "-n, --last N        begin with the last N commands\n"
	  "--count N           stop after N commands\n"
	  "--no-follow         stop at the end of the log\n"
	  "-l, --long          with index, term, origin and serial\n"
	  "--raw               bytes as they are, nothing added\n"
	  "-j, --json          an object per command and line\n" },
	{ "read", ctl_read, "[NAME] [--lease] [--timeout T]",
	  "read barrier: wait for all acknowledged commands",
	  GROUP_OPTION
	  "-l, --lease         the leader may answer by its lease\n"
	  "-t, --timeout T     default the propose timeout of the group\n" },
	{ "session", ctl_session, "[NAME] [--timeout T]",
	  "open a session for safe retries, and print its id",
	  GROUP_OPTION
	  "-t, --timeout T     default the propose timeout of the group\n" },
	{ "applied", ctl_applied, "[NAME] INDEX [--result FILE|-]",
	  "report a state machine's applied index",
	  GROUP_OPTION
	  "--result FILE       that command's result; -: stdin\n" },
	{ "wait-leader", ctl_wait_leader, "[NAME] [--timeout T]",
	  "wait until a leader is known, print its id",
	  GROUP_OPTION
	  "-t, --timeout T     default: no timeout\n" },
	{ "wait-applied", ctl_wait_applied, "[NAME] INDEX [--timeout T]",
	  "wait until this node has applied an index",
	  GROUP_OPTION
	  "-t, --timeout T     default: no timeout\n" },
	{ .help = "Back up and recover" },
	{ "backup", ctl_backup, "NAME FILE|- [OPTION...]",
	  "write all acknowledged data of a running group to one file",
	  "-t, --timeout TIME  how long to wait for a quorum, default 10s\n"
	  "--local             without a quorum: copy this node's data, which may\n"
	  "                    lack the latest commands\n" },
	{ "restore", ctl_restore, "NAME FILE|- [OPTION...]",
	  "create a new group from a backup; the other machines then join",
	  "--address ADDRESS[:PORT]\n"
	  "                    default: that of the default route, port 7000\n"
	  "--log-size SIZE     default: as on the node that was backed up\n"
	  "--module FILE       raft.ko, if modprobe does not find it\n" },
	{ "snapshot", ctl_snap, "[NAME] --file FILE|- --index N [OPTION...]",
	  "take a snapshot and drop log entries, or copy the current one",
	  GROUP_OPTION
	  "--file FILE         the state of the state machine; -: stdin\n"
	  "--empty             an empty state: nodes that join later do not get\n"
	  "                    the earlier commands\n"
	  "--index N           last index whose command is in it; with --empty the\n"
	  "                    default is what is applied\n"
	  "--keep N            leave the last N of these entries in the log\n"
	  "--no-compact        leave all of them\n"
	  "--save FILE         copy the current one to FILE, -: stdout; print its\n"
	  "                    index\n" },
	{ "recover", ctl_recover, "NAME|FILE [OPTION...]",
	  "make a new group from a survivor, after the quorum is lost",
	  "-n, --node N        this node, instead of Node in the file\n"
	  "-l, --log PATH      its log, instead of Log in the file\n"
	  "--to PATH           the new log, default the old path and .recovered\n"
	  "--id ID             of the new group, default a random one\n"
	  "--log-size SIZE     of the new log, default as the old one\n"
	  "--yes-i-lost-the-majority\n"
	  "                    do not ask on the terminal\n" },
	{ .help = "Fail over a service" },
	{ "lead", ctl_lead, "[NAME] [OPTION...] [-- COMMAND [ARGUMENT...]]",
	  "run a command or hold an address on the leader, and on no other node",
	  GROUP_OPTION
	  "--address ADDRESS/LENGTH%INTERFACE\n"
	  "                    an IP address that moves along; once for each\n"
	  "--check COMMAND     a shell command that tests the service each second\n"
	  "--start T           time for the command to pass its check, default 60s\n"
	  "--stop T            the time to stop it where the lead is lost, default\n"
	  "                    5s; the same on all nodes\n"
	  "--signal NAME       what asks the command to end, default TERM\n"
	  "--fence             restart this machine if the command cannot be stopped\n"
	  "--cleanup           run nothing, end what a killed raftctl lead has left\n"
	  "--status            run nothing, print where it runs; exit 1 if it does not\n"
	  "-j, --json          with --status: JSON, with each node's fitness\n" },
	{ .help = "Help" },
	{ "help", help_run, "[COMMAND]", "list the commands, or one command's options", NULL },
};

#define N_COMMANDS	(sizeof(commands) / sizeof(commands[0]))

static const struct ctl_command *command_find(const char *name)
{
	size_t i;

	for (i = 0; i < N_COMMANDS; i++)
		if (commands[i].name && !strcmp(name, commands[i].name))
			return &commands[i];
	return NULL;
}

static void command_help(const struct ctl_command *c, FILE *out)
{
	const char *s, *end;

	fprintf(out, "Usage: raftctl %s %s\n%s.\n", c->name, c->args, c->help);
	if (c->options)
		putc('\n', out);
	if (c->run == ctl_set)
		raft_conf_help(out);
	for (s = c->options; s && *s; s = end + 1) {
		end = strchr(s, '\n');
		fprintf(out, "  %.*s\n", (int)(end - s), s);
	}
}

static void overview(void)
{
	size_t i;

	fputs("Usage: raftctl [COMMAND [ARGUMENT...]]\n", stdout);
	for (i = 0; i < N_COMMANDS; i++)
		if (commands[i].name)
			printf("  %-13s %s\n", commands[i].name, commands[i].help);
		else
			printf("\n%s:\n", commands[i].help);
	fputs("\nThe default is status on a terminal, otherwise show.  See also raftctl(8).\n"
	      "Exit codes: 0 done, 1 failed, 2 usage or configuration, 3 outcome unknown,\n"
	      "4 no such group or no module, 5 timed out while waiting.\n", stdout);
}

static int help_run(int argc, char **argv)
{
	const struct ctl_command *c;

	if (argc < 2) {
		overview();
		return CTL_OK;
	}
	c = command_find(argv[1]);
	if (!c)
		return ctl_usage("unknown command \"%s\"; see raftctl help",
				 argv[1]);
	command_help(c, stdout);
	return CTL_OK;
}

/**
 * ctl_help() - print the help of a command
 * @name: the command
 *
 * Return: CTL_OK.
 */
int ctl_help(const char *name)
{
	command_help(command_find(name), stdout);
	return CTL_OK;
}

/* The words of "propose" may be anybody's: it looks for itself. */
static bool wants_help(int argc, char **argv)
{
	int i;

	if (!strcmp(argv[0], "propose"))
		return false;
	for (i = 1; i < argc && strcmp(argv[i], "--"); i++)
		if (!strcmp(argv[i], "--help") || !strcmp(argv[i], "-h"))
			return true;
	return false;
}

int main(int argc, char **argv)
{
	/* For people; scripts have always had the values for them. */
	static char *status[2] = { "status", NULL };
	static char *show[2] = { "show", NULL };
	const struct ctl_command *c;

	raft_stdio_open();
	/* A line at a time, or those of several programs would mix. */
	setvbuf(stderr, NULL, _IOLBF, BUFSIZ);
	if (argc < 2)
		return ctl_flush(isatty(STDOUT_FILENO) ? ctl_status(1, status) :
							 ctl_show(1, show));
	if (!strcmp(argv[1], "--version") || !strcmp(argv[1], "-V"))
		return ctl_flush(ctl_version());
	if (!strcmp(argv[1], "--help") || !strcmp(argv[1], "-h"))
		return ctl_flush(help_run(1, argv));
	c = command_find(argv[1]);
	if (!c)
		return ctl_usage("unknown command \"%s\"; see raftctl help",
				 argv[1]);
	argc--;
	argv++;
	if (wants_help(argc, argv))
		return ctl_flush(ctl_help(c->name));
	return ctl_flush(c->run(argc, argv));
}
