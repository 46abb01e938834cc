// SPDX-License-Identifier: GPL-2.0
/*
 * conf.c - the text of the configuration that create and join write.
 *
 * The file has Node and Listen, but no [Peer].  The members are only in the log, so a node that has
 * lost its log waits for its group, and can never begin a second one.
 */
#include "setup.h"

#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HEADER	"# Written by raftctl for this machine only. You can add settings: see raft.conf(5).\n"
#define BLANKS	" \t\v\f\r"

bool setup_conf_is_generated(const char *text)
{
	return strstr(text, HEADER);
}

static bool starts_with(const char *line, const char *word)
{
	line += strspn(line, BLANKS);
	return !strncasecmp(line, word, strlen(word)) && strchr(BLANKS "=]", line[strlen(word)]);
}

static void node_print(FILE *out, const struct setup_conf *c)
{
	bool whole_mib = !(c->log_size % (1 << 20));
	char address[RAFT_ADDR_STRLEN];
	const char *s;

	fprintf(out, "Node = %u\nListen = %s\n", c->self.id, ctl_address_text(&c->self, address));
	if (c->log_size)
		fprintf(out, "LogSize = %llu%c\n",
			(unsigned long long)c->log_size >> (whole_mib ? 20 : 10),
			whole_mib ? 'M' : 'K');
	if (!c->log)
		return;
	fputs("Log = ", out);
	for (s = c->log; *s; s++)
		fprintf(out, "%s%c", *s == '%' ? "%" : "", *s);
	putc('\n', out);
}

static void settings_print(FILE *out, const struct setup_conf *c)
{
	struct raft_conf wanted = { .settings = c->settings }, defaults = { };

	raft_conf_defaults(&wanted);
	raft_conf_defaults(&defaults);
	defaults.settings.heartbeat_ms = raft_conf_default_heartbeat(&wanted);
	raft_conf_write(out, &wanted, raft_conf_differ(&wanted, &defaults));
}

static void inherited_print(FILE *out, const struct raft_conf *conf)
{
	if (*conf->log)
		fprintf(out, "Log = %s\n", conf->log);
	if (*conf->snapshots)
		fprintf(out, "Snapshots = %s\n", conf->snapshots);
	raft_conf_write(out, conf, conf->set);
}

static bool is_overridden(const struct setup_conf *c, const char *line)
{
	return starts_with(line, "Node") || starts_with(line, "Listen") ||
	       starts_with(line, "Bootstrap") || (c->log && starts_with(line, "Log")) ||
	       (c->log_size && starts_with(line, "LogSize"));
}

/* Copy a valid configuration.  Lines that no longer apply become comments, so nothing is lost. */
static void base_print(FILE *out, const struct setup_conf *c)
{
	const char *line = c->base, *word;
	bool in_peer = false;
	int len;

	for (; *line; line += len + !!line[len]) {
		len = strcspn(line, "\n");
		word = line + strspn(line, BLANKS);
		if (*word == '[')
			in_peer = starts_with(word + 1, "Peer");
		if (!strchr("#\n", *word) && (in_peer || is_overridden(c, word)))
			fputs("# ", out);
		fprintf(out, "%.*s\n", len, line);
		if (*word == '[' && !in_peer)
			node_print(out, c);
	}
}

/*
 * Search /etc/raft for a configuration of @group_id and @node (0: any node) that is not named
 * @name. If there is one, return true and set @path.
 */
bool setup_conf_find_other(const char *name, uint64_t group_id, uint32_t node, char path[PATH_MAX])
{
	FILE *quiet = fopen("/dev/null", "we"), *err = quiet ?: stderr;
	struct raft_conf other;
	glob_t files = { };
	bool found = false;

	glob(RAFT_CONF_DIR "/*.conf", 0, NULL, &files);
	for (size_t i = 0; !found && i < files.gl_pathc; i++) {
		snprintf(path, PATH_MAX, "%s", files.gl_pathv[i]);
		found = !raft_conf_load(&other, path, 0, err) && other.group_id == group_id &&
			strcmp(other.name, name) &&
			(!node || (!raft_conf_node(&other, err) && other.node == node));
	}
	globfree(&files);
	if (quiet)
		fclose(quiet);
	return found;
}

/*
 * Fail if this node is already configured under another name. A join token has the group's id but
 * not its name, so a machine could join twice. The node would then have two logs, and the next boot
 * might start the older log.
 */
static int duplicate_check(const struct raft_conf *conf)
{
	char path[PATH_MAX], name[RAFT_NAME_LEN];

	if (!setup_conf_find_other(conf->name, conf->group_id, conf->node, path))
		return CTL_OK;
	ctl_warn("%s: this machine is already node %u of that group, in %s.  Use that name, or discard that node",
		 conf->name, conf->node, path);
	if (!raft_conf_name(path, name))
		ctl_discard_advise(name, path);
	return CTL_FAILED;
}

/*
 * Generate the @text for @path and parse it into @conf.  Fails if another file describes the same
 * node.  The caller always frees @text.
 */
int setup_conf_build(const struct setup_conf *c, const char *path, struct raft_conf *conf,
		     char **text)
{
	char keys[PATH_MAX], log[PATH_MAX], *edited;
	size_t len;
	FILE *out;

	*text = NULL;
	out = open_memstream(text, &len);
	if (!out)
		return setup_error(path, ENOMEM);
	if (!c->base || !setup_conf_is_generated(c->base))
		fputs(HEADER, out);
	if (c->source)
		fprintf(out, "# Created from %.*s\n", (int)strcspn(c->source, "\n"), c->source);
	if (c->base) {
		base_print(out, c);
	} else {
		fprintf(out, "[Group]\nId = 0x%016llx\nKeys = %s\n",
			(unsigned long long)c->group_id, setup_path(c->name, ".key", keys));
		node_print(out, c);
		if (c->inherited)
			inherited_print(out, c->inherited);
		else
			settings_print(out, c);
	}
	if (fclose(out))
		return setup_error(path, ENOMEM);
	raft_conf_init(conf, c->name);
	if (raft_conf_parse(conf, path, *text, len, 0, stderr))
		return CTL_USAGE;
	if (!raft_conf_log(conf, conf->node, log, PATH_MAX) &&
	    device_snapshots_default(conf, log)) {
		edited = raft_conf_edit(*text, NULL, "Snapshots", conf->snapshots);
		free(*text);
		*text = edited;
	}
	return *text ? duplicate_check(conf) : setup_error(path, ENOMEM);
}
