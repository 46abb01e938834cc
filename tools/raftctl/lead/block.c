// SPDX-License-Identifier: GPL-2.0
/*
 * block.c - asks the kernel about a block device, and empties its cache.
 */
#include "node.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "attribute.h"

#define ATTRIBUTE_MAX	1024

/* Read a file of @dev in sysfs.  @text is empty if that fails. */
static char *block_read(dev_t dev, const char *file, char text[ATTRIBUTE_MAX])
{
	rko_attribute_read(text, ATTRIBUTE_MAX, "/sys/dev/block/%u:%u/%s", major(dev), minor(dev),
			   file);
	return text;
}

/* Return the rest of the line that follows @key in @text, or "".  Cuts @text off there. */
static char *value_of(char *text, const char *key)
{
	char *value = strstr(text, key);

	value = value ? value + strlen(key) : strchr(text, '\0');
	value[strcspn(value, "\n")] = '\0';
	return value;
}

/* Return a number that changes when @dev becomes another disk, or 0 if there is no such device. */
uint64_t lead_block_sequence(dev_t dev)
{
	char text[ATTRIBUTE_MAX];

	return strtoull(value_of(block_read(dev, "uevent", text), "\nDISKSEQ="), NULL, 10);
}

static char *device_path(dev_t dev, char path[NAME_MAX])
{
	char text[ATTRIBUTE_MAX];

	snprintf(path, NAME_MAX, "/dev/%s",
		 value_of(block_read(dev, "uevent", text), "\nDEVNAME="));
	return path;
}

/* The path by which an operator knows @dev. */
void lead_block_name(dev_t dev, char name[NAME_MAX])
{
	char text[ATTRIBUTE_MAX];

	if (*block_read(dev, "dm/name", text))
		snprintf(name, NAME_MAX, "/dev/mapper/%.*s", (int)strcspn(text, "\n"), text);
	else
		device_path(dev, name);
}

/* Has open() failed for a reason that says nothing about the disk? */
static bool lacks_resources(void)
{
	return errno == ENOMEM || errno == ENFILE;
}

/*
 * Is @dev mounted in any namespace, or still being unmounted?  An exclusive open then fails at
 * once, even if the disk hangs.  A lack of resources proves nothing, so it counts as mounted.
 */
bool lead_block_is_claimed(dev_t dev)
{
	char path[NAME_MAX];
	int fd = open(device_path(dev, path), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return errno == EBUSY || lacks_resources();
	close(fd);
	return false;
}

/*
 * Does the kernel count a write to @dev as in flight?  "inflight" tells writes from reads, but may
 * omit requests that wait for a path to the storage.  "stat" has those too, without a direction.
 */
bool lead_block_is_writing(dev_t dev)
{
	static const char ninth_field[] = "%*s %*s %*s %*s %*s %*s %*s %*s %u";
	unsigned int all, reads, writes;
	char text[ATTRIBUTE_MAX];

	if (sscanf(block_read(dev, "stat", text), ninth_field, &all) != 1 ||
	    sscanf(block_read(dev, "inflight", text), "%u %u", &reads, &writes) != 2)
		return false;
	return writes || all > reads;
}

/*
 * Write the dirty pages of @dev, wait for them, and drop all its pages.  fsync() would also send a
 * flush, and so block on a disk that hangs but has nothing to write.  A write that fails is not
 * repeated, so it counts as done.  Returns false if the caller must try again.
 */
bool lead_block_empty_cache(dev_t dev)
{
	char path[NAME_MAX];
	int fd = open(device_path(dev, path), O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return !lacks_resources();
	sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
			SYNC_FILE_RANGE_WAIT_AFTER);
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	close(fd);
	return true;
}
