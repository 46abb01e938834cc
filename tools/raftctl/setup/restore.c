// SPDX-License-Identifier: GPL-2.0
/*
 * restore.c - raftctl restore NAME FILE: create a group, and fill its storage from a backup.
 */
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

struct source {
	const char *name;
	struct backup_reader reader;
};

static int write_files(const struct create_files *files, const struct raft_logfile *log,
		       struct backup_reader *reader)
{
	int snapshot = open(files->snapshot[0], O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	struct log_writer writer;
	int err;

	if (snapshot < 0)
		return -errno;
	err = log_writer_begin(&writer, log, files->conf->group_id, &files->self) ?:
	      restore_log(reader, &writer, snapshot) ?: raft_logfile_dir_sync(files->snapshot[0]);
	log_writer_free(&writer);
	close(snapshot);
	return err;
}

static void explain_storage_error(const struct create_files *files,
				  const struct backup_info *info, int error)
{
	char log[32], snapshot[32];

	ctl_warn("%s: %s; nothing was restored", files->log,
		 error == -EILSEQ ? "the disk did not keep the data" : strerror(-error));
	if (error != -ENOSPC && error != -EDQUOT)
		return;
	raft_size_format(files->conf->log_size, log, sizeof(log));
	raft_size_format(info->snapshot_bytes, snapshot, sizeof(snapshot));
	ctl_warn("the log needs %s (see --log-size), and the snapshot %s", log, snapshot);
}

static int fill_storage(const struct create_files *files, void *arg)
{
	struct source *source = arg;
	struct raft_logfile log;
	int err = raft_logfile_open(&log, files->log, files->conf->log_size);

	if (!err) {
		err = log.made ? write_files(files, &log, &source->reader) : -EEXIST;
		close(log.fd);
	}
	if (!err)
		return CTL_OK;
	if (*source->reader.why)
		ctl_warn("%s: %s; nothing was restored", source->name, source->reader.why);
	else
		explain_storage_error(files, &source->reader.info, err);
	return CTL_FAILED;
}

static int open_source(struct source *source, const char *path)
{
	bool is_stdin = !strcmp(path, "-");

	if (is_stdin && isatty(STDIN_FILENO))
		return ctl_usage("restore: stdin is a terminal, expected a file or a pipe");
	source->name = is_stdin ? "stdin" : path;
	source->reader.in = is_stdin ? stdin : fopen(path, "re");
	if (source->reader.in && !backup_read_header(&source->reader))
		return CTL_OK;
	ctl_warn("%s: %s", source->name, source->reader.in ? source->reader.why : strerror(errno));
	return CTL_FAILED;
}

static int restore(struct create_options *opt, const struct backup_info *info)
{
	u64 entries = info->last - info->snapshot_index;
	u64 needed = log_writer_size(entries, info->command_bytes);
	/* Joining nodes inherit the size, and their smaller writes need more padding. */
	u64 ample = log_writer_size(2 * entries, 2 * info->command_bytes);
	char source[80];

	if (opt->log_size && opt->log_size < needed)
		return ctl_usage("--log-size is too small for this backup, expected at least %juM",
				 (uintmax_t)needed >> 20);
	if (!opt->log_size)
		opt->log_size = max(ample, raft_disk_round_up(info->log_size, RAFT_DISK_SLOT));
	opt->retain_entries = info->retain_entries;
	opt->retain_bytes = info->retain_bytes;
	snprintf(source, sizeof(source), "a backup of group 0x%016jx up to index %ju",
		 (uintmax_t)info->group_id, (uintmax_t)info->last);
	opt->source = source;
	fputs("Backup of ", stdout);
	backup_describe(stdout, info);
	puts(".");
	return create_group(opt);
}

static int ctl_restore(int argc, char **argv)
{
	static const struct option options[] = {
		{ "address", required_argument, NULL, 'a' },
		{ "log-size", required_argument, NULL, 's' },
		{ "module", required_argument, NULL, 'm' },
		{ "force", no_argument, NULL, 'f' },
		{ }
	};
	struct source source = { };
	struct create_options opt = { .fill = fill_storage, .arg = &source };
	int c;

	while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (c == 'a')
			opt.address = optarg;
		else if (c == 'm')
			opt.module = optarg;
		else if (c == 'f')
			opt.force = true;
		else if (c != 's' || setup_log_size_parse(optarg, &opt.log_size))
			return CTL_USAGE;
	}
	if (argc - optind != 2)
		return ctl_usage("restore: expected NAME and FILE");
	opt.name = argv[optind];
	return open_source(&source, argv[optind + 1]) ?: restore(&opt, &source.reader.info);
}

const struct ctl_command ctl_restore_command = {
	.name = "restore",
	.run = ctl_restore,
	.args = "NAME FILE|- [OPTION...]",
	.help = "create a new group from a backup; the other machines then join",
	.options =
		"--address ADDRESS[:PORT]\n"
		"                    default: that of the default route, port 7000\n"
		"--log-size SIZE     default: as on the node that was backed up\n"
		CREATE_FORCE_OPTION
		"--module FILE       raft.ko, if modprobe does not find it\n",
};
