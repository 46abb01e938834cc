// SPDX-License-Identifier: GPL-2.0
/*
 * show.c - raftctl show and dump: the values of a group and of its peers, for scripts.
 */
#include "status.h"

static int group_show(const char *group, void *field)
{
	struct ctl_snapshot snap;
	int code = ctl_look(group, &snap);

	if (code)
		return code;
	if (field)
		ctl_field_show(&snap, field);
	else
		ctl_fields_show(&snap);
	return CTL_OK;
}

static int group_dump(const char *group, void *arg)
{
	struct ctl_snapshot snap;
	int code = ctl_look(group, &snap);

	(void)arg;
	if (!code)
		ctl_fields_dump(&snap);
	return code;
}

static int group_option(int argc, char **argv, const char **group)
{
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c != 'g')
			return CTL_USAGE;
		*group = optarg;
	}
	return CTL_OK;
}

static int ctl_show(int argc, char **argv)
{
	const char *group = NULL;
	char *field = NULL;

	if (group_option(argc, argv, &group))
		return CTL_USAGE;
	/*
	 * Treat the last argument as FIELD if a field has that name.  If a group is also given, the
	 * last argument must be a field.
	 */
	if (optind < argc && ctl_field_exists(argv[argc - 1]))
		field = argv[argc - 1];
	if (!field && argc - optind + !!group >= 2)
		return ctl_usage("\"%s\" is no field; raftctl show lists them",
				 argv[argc - 1]);
	if (field)
		argc--;
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	if (group || field)
		return group_show(group, field);
	return ctl_each_group(group_show, NULL);
}

static int ctl_dump(int argc, char **argv)
{
	const char *group = NULL;
	bool header = false;
	int c;

	while ((c = ctl_getopt(argc, argv)) != -1) {
		if (c == 'g')
			group = optarg;
		else if (c == 'H')
			header = true;
		else
			return CTL_USAGE;
	}
	if (ctl_group_arg(argc, argv, &group))
		return CTL_USAGE;
	if (header)
		ctl_fields_dump_header();
	if (group)
		return group_dump(group, NULL);
	return ctl_each_group(group_dump, NULL);
}

const struct ctl_command ctl_show_command = {
	.name = "show",
	.run = ctl_show,
	.args = "[NAME] [FIELD]",
	.help = "print values for scripts",
	.options = (const struct ctl_option[]) { CTL_GROUP_OPTION, { } },
};

const struct ctl_command ctl_dump_command = {
	.name = "dump",
	.run = ctl_dump,
	.args = "[NAME] [--header]",
	.help = "print all values of groups and peers, tab-separated",
	.options = (const struct ctl_option[]) {
		CTL_GROUP_OPTION,
		{ 'H', "--header", NULL, "first the names of the columns" },
		{ }
	},
};
