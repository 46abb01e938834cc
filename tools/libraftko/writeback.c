// SPDX-License-Identifier: GPL-2.0 OR MIT
/*
 * writeback.c - a stream that sends a large temporary file to the disk in steps.
 *
 * Once a file has enough dirty pages, the kernel writes them back in one long run. Without
 * writeback throttling, that run stalls a log on the same disk, and deposes its leader. So the
 * stream keeps its dirty pages below the kernel's threshold. A smaller file is deleted before it
 * ever reaches the disk.
 *
 * The stream slows a large save, and lacks wide characters. So it is used only for disks that
 * need it.
 */
#include "internal.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/sysmacros.h>

#include "attribute.h"

#ifdef __GLIBC__

#define STEP		(4 << 20)
#define TEXT_MAX	4096

struct writeback {
	FILE *file;
	int fd;
	off64_t checked;	/* the file offset at the last check */
	off64_t clean;		/* the file is written back up to this offset */
};

/* Is @fd on a disk with mq-deadline and no throttling, perhaps below a partition, LVM or RAID? */
bool rko_writeback_is_needed(int fd)
{
	char text[TEXT_MAX];
	bool needed = false;
	struct stat file;
	glob_t queues;

	if (fstat(fd, &file))
		return false;
	sprintf(text, "/sys/dev/block/%u:%u/{,slaves/*/,slaves/*/slaves/*/}{,../}queue",
		major(file.st_dev), minor(file.st_dev));
	if (glob(text, GLOB_BRACE, NULL, &queues))
		return false;
	for (char **queue = queues.gl_pathv; *queue && !needed; queue++) {
		rko_attribute_read(text, sizeof(text), "%s/scheduler", *queue);
		if (!strstr(text, "[mq-deadline]"))
			continue;
		rko_attribute_read(text, sizeof(text), "%s/wbt_lat_usec", *queue);
		needed = !atoi(text);
	}
	globfree(&queues);
	return needed;
}

/* The kernel's threshold for background writeback, in bytes. A sandbox may hide /proc/vmstat. */
static off64_t dirty_threshold(void)
{
	static const char name[] = "nr_dirty_background_threshold ";
	struct sysinfo system = {};
	char text[TEXT_MAX], *line;

	rko_attribute_read(text, sizeof(text), "/proc/vmstat");
	line = strstr(text, name);
	if (line)
		return atoll(line + strlen(name)) * sysconf(_SC_PAGESIZE);
	sysinfo(&system);
	return (off64_t)system.totalram * system.mem_unit / 16;
}

/* Errors are ignored, as are those of the kernel's own writeback: the file need not be durable. */
static void write_back(struct writeback *w, off64_t offset)
{
	off64_t end;

	if (offset < w->checked + STEP)
		return;
	w->checked = offset;
	end = offset - dirty_threshold() / 4 * 3;
	for (; w->clean + STEP <= end; w->clean += STEP)
		sync_file_range(w->fd, w->clean, STEP,
				SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
}

/* The Python module writes to the descriptor, and then calls ftello() to get here. */
static int stream_seek(void *cookie, off64_t *offset, int whence)
{
	struct writeback *w = cookie;

	*offset = lseek64(w->fd, *offset, whence);
	write_back(w, *offset);
	return *offset < 0 ? -1 : 0;
}

static ssize_t stream_write(void *cookie, const char *data, size_t len)
{
	struct writeback *w = cookie;
	size_t done = 0;
	ssize_t n;

	while (done < len && (n = write(w->fd, data + done, MIN(len - done, STEP))) > 0) {
		done += n;
		write_back(w, lseek64(w->fd, 0, SEEK_CUR));
	}
	/*
	 * glibc does not advance a custom stream's cached offset after a write. Mark it as unknown,
	 * or an fseek(SEEK_CUR) that flushes these bytes would count from their start.
	 */
	w->file->_offset = -1;
	return done;
}

static ssize_t stream_read(void *cookie, char *data, size_t len)
{
	struct writeback *w = cookie;

	return read(w->fd, data, len);
}

static int stream_close(void *cookie)
{
	struct writeback *w = cookie;
	int fd = w->fd;

	free(w);
	return close(fd);
}

/* Like fdopen(@fd, "w+"). */
FILE *rko_writeback_stream(int fd)
{
	const cookie_io_functions_t io = { stream_read, stream_write, stream_seek, stream_close };
	struct writeback *w = calloc(1, sizeof(*w));
	FILE *file = w ? fopencookie(w, "w+", io) : NULL;

	if (!file) {
		free(w);
		return NULL;
	}
	w->file = file;
	w->fd = fd;
	/* A state machine may call fileno(). This field is part of glibc's ABI. */
	file->_fileno = fd;
	/*
	 * glibc stores an invalid pointer here, on which freopen() would crash. With NULL,
	 * freopen() turns the stream into an ordinary one, although it leaks the few bytes of @w.
	 */
	file->_wide_data = NULL;
	return file;
}

#else

/* In other C libraries, a custom stream cannot support fileno(). */
bool rko_writeback_is_needed(int fd)
{
	(void)fd;
	return false;
}

FILE *rko_writeback_stream(int fd)
{
	return fdopen(fd, "w+");
}

#endif
