// SPDX-License-Identifier: GPL-2.0
/*
 * start.c - raftctl start: starts a group from options, without a configuration file.
 *
 * The options are converted to raft.conf(5) text, so that they have the same validation and
 * meaning.
 */
#include "group.h"

#include <stdlib.h>
#include <string.h>

#define OPT_KEY	CTL_OPT_OWN	/* OPT_KEY + i selects keys[i] */

static const char * const keys[] = {
	"Node", "Id", "LogSize", "Keys", "Bootstrap", "Listen", "ElectionTimeout", "Heartbeat",
	"ProposeTimeout", "PreVote", "CheckQuorum", "MaxInflight", "MaxInflightBytes", "MaxBatch",
	"MaxUncommitted", "Priority", "LeaseDrift",
};

/* Convert ID=ADDRESS:PORT[,learner|,witness] to a [Peer] section. */
static int peer_write(FILE *out, const char *arg)
{
	const char *addr = strchr(arg, '=');
	const char *comma = strchr(arg, ',');

	if (!addr || (comma && strcmp(comma, ",learner") &&
		      strcmp(comma, ",witness")))
		return ctl_usage("--peer is \"%s\", expected ID=ADDRESS:PORT[,learner|,witness]",
				 arg);
	fprintf(out, "[Peer]\nId = %.*s\nAddress = %.*s\n", (int)(addr - arg),
		arg, comma ? (int)(comma - addr - 1) : (int)strlen(addr + 1),
		addr + 1);
	if (comma)
		fprintf(out, "%s = yes\n",
			comma[1] == 'l' ? "Learner" : "Witness");
	return CTL_OK;
}

static int options_read(int argc, char **argv, struct ctl_up_options *opt,
			FILE *group, FILE *peers)
{
	int c;

	fputs("[Group]\n", group);
	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'n')
			c = OPT_KEY;
		if (c == '?')
			return CTL_USAGE;
		if (optarg && strpbrk(optarg, "\n#"))
			return ctl_usage("start: \"%s\" has a newline or '#' in it",
					 optarg);
		if (c >= OPT_KEY)
			fprintf(group, "%s = %s\n", keys[c - OPT_KEY], optarg);
		else if (c == 'p' && peer_write(peers, optarg))
			return CTL_USAGE;
		else if (c == 'l')
			opt->log = optarg;
		else if (c == CTL_OPT_MODULE)
			opt->module = optarg;
		else if (c == CTL_OPT_NO_CREATE)
			opt->no_create = true;
		else if (c == CTL_OPT_FRESH)
			opt->fresh = true;
		else if (c == CTL_OPT_LOST_NOTHING)
			opt->lost_nothing = true;
	}
	if (optind + 1 != argc)
		return ctl_usage("start: expected one NAME");
	if (!raft_name_valid(argv[optind]))
		return ctl_usage("start: \"%s\" is not a valid group name", argv[optind]);
	return CTL_OK;
}

static int ctl_start(int argc, char **argv)
{
	char *text = NULL, *peers_text = NULL;
	struct ctl_up_options opt = { };
	struct raft_conf conf;
	FILE *group, *peers;
	size_t len, n;
	int ret;

	group = open_memstream(&text, &len);
	peers = open_memstream(&peers_text, &n);
	if (!group || !peers) {
		ctl_warn("out of memory");
		return CTL_FAILED;
	}
	ret = options_read(argc, argv, &opt, group, peers);
	fclose(peers);
	fputs(peers_text, group);
	fclose(group);
	if (ret)
		goto out;
	raft_conf_init(&conf, argv[optind]);
	conf.from_arguments = true;
	if (raft_conf_parse(&conf, "raftctl: start", text, len, 0, stderr))
		ret = CTL_USAGE;
	else if (!conf.node && (conf.listen_line || !conf.n_peers))
		ret = ctl_usage("start: expected --node N; for a group's file, use raftctl up %s",
				conf.name);
	else
		ret = raft_conf_node(&conf, stderr) ? CTL_USAGE : ctl_up_conf(&conf, &opt);
out:
	free(peers_text);
	free(text);
	return ret;
}

const struct ctl_command ctl_start_command = {
	.name = "start",
	.run = ctl_start,
	.args = "NAME --node N --keys FILE [OPTION...]",
	.help = "start a group from options, without a file",
	.options = (const struct ctl_option[]) {
		{ 'n', "-n, --node", "N", "this node" },
		{ 'p', "-p, --peer", "ID=ADDRESS:PORT[,learner|,witness]",
		  "a member, this node included; once for each" },
		{ 'l', "-l, --log", "PATH", "its log, default /var/lib/raft/NAME.log" },
		{ OPT_KEY + 1, "--id", "ID", "of the group, default a hash of NAME" },
		{ OPT_KEY + 2, "--log-size", "SIZE", "of a new log, default 64M" },
		{ OPT_KEY + 3, "--keys", "FILE", "the group's keys, as from genkey" },
		{ OPT_KEY + 4, "--bootstrap", "all|majority",
		  "the voters that begin a new group, default all" },
		{ OPT_KEY + 5, "--listen", "ADDRESS:PORT", "for a node that joins later" },
		{ OPT_KEY + 6, "--election-timeout", "T", CTL_AS_NEXT },
		{ OPT_KEY + 7, "--heartbeat", "T", CTL_AS_NEXT },
		{ OPT_KEY + 8, "--propose-timeout", "T", CTL_AS_NEXT },
		{ OPT_KEY + 9, "--prevote", "on|off", CTL_AS_NEXT },
		{ OPT_KEY + 10, "--check-quorum", "on|off", CTL_AS_NEXT },
		{ OPT_KEY + 11, "--max-inflight", "N", CTL_AS_NEXT },
		{ OPT_KEY + 12, "--max-inflight-bytes", "SIZE", CTL_AS_NEXT },
		{ OPT_KEY + 13, "--max-batch", "N", CTL_AS_NEXT },
		{ OPT_KEY + 14, "--max-uncommitted", "SIZE", CTL_AS_NEXT },
		{ OPT_KEY + 15, "--priority", "N", CTL_AS_NEXT },
		{ OPT_KEY + 16, "--lease-drift", "PART", "as the settings in raft.conf(5)" },
		CTL_UP_OPTIONS,
		{ }
	},
};
