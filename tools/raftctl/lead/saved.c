// SPDX-License-Identifier: GPL-2.0
/*
 * saved.c - /etc/raft/NAME.lead, the saved options of a service.
 *
 * A line is "OPTION = VALUE", or only "OPTION".  Each word of the command has a line "argument =
 * WORD".  Values are shell commands and arguments, so they have neither quoting nor comments.
 *
 * A keeper reads the file only at its start, and keeps a copy in /run/raft while it runs.
 */
#include "keeper.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../disk/disk.h"

#define PLAIN	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789%+,-./:=@_"

const char *lead_saved_path(const char *name)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), CTL_SAVED_SERVICE, name);
	return path;
}

/*
 * Return the path of the file that holds the options of the running keeper.  The ExecReload line of
 * raft-lead@.service uses the same path.
 */
const char *lead_running_path(const char *name)
{
	static char path[PATH_MAX];

	snprintf(path, sizeof(path), LEAD_RUN_DIR "/%s.options", name);
	return path;
}

/* Note that a keeper runs with the saved options @text, or with none if that is NULL. */
void lead_saved_note_running(const char *name, const char *text)
{
	const char *path = lead_running_path(name);
	int err;

	unlink(path);
	err = text ? replace_file(path, text, 0600, REPLACE_NO_SYNC) : 0;
	if (err)
		ctl_warn("%s: %s", path, strerror(-err));
}

static int read_failed(const char *path, int error)
{
	const char *why = strerror(-error);

	if (error == -ENOENT)
		why = "no service is saved here: see raftctl lead --enable";
	else if (error == -EPERM)
		why = "others than root can change it: check it, then chown root and chmod 600";
	else if (error == -EINVAL)
		why = "is empty, or not UTF-8 text: raftctl lead --enable writes it anew";
	ctl_warn("%s: %s", path, why);
	return error == -EPERM || error == -EINVAL ? CTL_USAGE : CTL_FAILED;
}

static int argument_add(struct lead *l, char *word)
{
	size_t n = 0;

	while (l->command && l->command[n])
		n++;
	/* Trim only the program name: trailing blanks in arguments may be intentional. */
	if (!n && access(word, F_OK))
		ctl_saved_trim(word);
	l->command = reallocarray(l->command, n + 2, sizeof(*l->command));
	if (!l->command)
		return ctl_usage("out of memory");
	l->command[n] = word;
	l->command[n + 1] = NULL;
	return CTL_OK;
}

static int line_parse(struct lead *l, struct lead_options *opt, char *line)
{
	char *name, *rest;

	line += strspn(line, " \t");
	if (!*line || *line == '#')
		return CTL_OK;
	name = strtok_r(strsep(&line, "="), " \t", &rest);
	if (!name || strtok_r(NULL, " \t", &rest))
		return CTL_USAGE;
	if (line && *line == ' ')
		line++;
	if (line && !strcmp(name, "argument"))
		return argument_add(l, line);
	if (line)
		ctl_saved_trim(line);
	return lead_option_set(l, opt, name, line);
}

/* Load the saved options of @opt->group.  Returns an exit code. */
int lead_saved_load(struct lead *l, struct lead_options *opt)
{
	const char *path = lead_saved_path(opt->group);
	unsigned int number;
	char *text;
	int ret;

	/*
	 * Clean up with the options that the keeper actually ran with.  The file in /etc/raft may
	 * have been edited since the keeper started.
	 */
	if (opt->action == LEAD_CLEANUP && !access(lead_running_path(opt->group), F_OK))
		path = lead_running_path(opt->group);
	ret = ctl_saved_read(path, &opt->text);
	if (ret)
		return read_failed(path, ret);
	text = strdup(opt->text);
	if (!text)
		return ctl_usage("out of memory");
	for (number = 1; text; number++) {
		if (line_parse(l, opt, ctl_saved_line(&text))) {
			ctl_warn("%s:%u: expected OPTION = VALUE, as in raftctl help lead", path,
				 number);
			return CTL_USAGE;
		}
	}
	return CTL_OK;
}

static int line_write(FILE *out, const char *name, const char *value)
{
	if (value && strpbrk(value, "\r\n"))
		return ctl_usage("lead: cannot save a line break in the %s: use a script", name);
	fprintf(out, "%s%s%s\n", name, value ? " = " : "", value ?: "");
	return CTL_OK;
}

/* The unit has another PATH and another working directory, so save the command's full path. */
static int command_write(FILE *out, char **command)
{
	char file[PATH_MAX];
	int code;

	if (!lead_command_find(*command, file) || *file != '/')
		return ctl_usage("lead: --enable needs the full path of %s", *command);
	code = line_write(out, "argument", file);
	while (!code && *++command)
		code = line_write(out, "argument", *command);
	return code;
}

/* Format the file's contents into @text, which the caller frees.  Returns an exit code. */
int lead_saved_format(const struct lead *l, const struct lead_options *opt, char **text)
{
	int code = CTL_OK;
	unsigned int i;
	size_t size;
	FILE *out = open_memstream(text, &size);

	if (!out)
		return ctl_usage("out of memory");
	fputs("# Written by raftctl lead --enable: see raftctl(8).\n", out);
	for (i = 0; !code && i < opt->n_settings; i++)
		code = line_write(out, opt->settings[i].name, opt->settings[i].value);
	if (!code && l->command)
		code = command_write(out, l->command);
	return fclose(out) ? ctl_usage("out of memory") : code;
}

static void print_quoted(const char *word)
{
	const char *quote = *word && !word[strspn(word, PLAIN)] ? "" : "'";

	printf(" %s", quote);
	for (; *word; word++)
		if (*word == '\'')
			fputs("'\\''", stdout);
		else
			putchar(*word);
	fputs(quote, stdout);
}

/* Print the shell command that saves these options. */
int lead_saved_show(const struct lead *l, const struct lead_options *opt)
{
	unsigned int i;
	char *running;

	if (!ctl_saved_read(lead_running_path(opt->group), &running) && strcmp(running, opt->text))
		ctl_warn("%s has changed since the service's start: this command applies it",
			 lead_saved_path(opt->group));
	free(running);
	printf("raftctl lead %s --enable", opt->group);
	for (i = 0; i < opt->n_settings; i++) {
		printf(" --%s", opt->settings[i].name);
		if (opt->settings[i].value)
			print_quoted(opt->settings[i].value);
	}
	if (l->command)
		fputs(" --", stdout);
	for (i = 0; l->command && l->command[i]; i++)
		print_quoted(l->command[i]);
	putchar('\n');
	return CTL_OK;
}
