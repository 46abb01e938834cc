// SPDX-License-Identifier: GPL-2.0
/*
 * group_device.c - /dev/raft-NAME/log: a device that gives access to one group only.
 *
 * A device belongs to a name, and holds no reference to a group.  It lasts from the name's first
 * start until the module is unloaded, so its owner and mode survive a restart of the group.
 *
 * devtmpfs creates and removes the directory together with the device node.  A shell redirection
 * therefore fails while there is no device, instead of creating a regular file.  devtmpfs has no
 * namespaces, so only the groups of the initial network namespace get a device.
 *
 * The devices have their own class, because tools and udev rules take each device of the class
 * "raft" for a running group.  All names derive from the module's name, so that the upgrade tests
 * can load a renamed copy of the module beside this one.
 */
#include <linux/device.h>
#include <linux/fs.h>
#include <linux/idr.h>
#include <linux/jhash.h>
#include <linux/mutex.h>
#include <linux/namei.h>

#include "compat.h"
#include "raft_dev.h"

#define GROUP_DEVICE_CLASS	KBUILD_MODNAME "_log"
#define GROUP_DEVICE_PATH	KBUILD_MODNAME "-%s/log"
#define GROUP_DEVICE_MINORS	(MINORMASK + 1)
#define GROUP_DEVICE_HASHES	1000000	/* The higher minors are left for collisions. */

static DEFINE_MUTEX(group_devices_lock);
static DEFINE_IDR(group_devices);	/* [group_devices_lock] struct device, by minor */
static int group_device_major;

static char *group_device_path(raft_devnode_device dev, umode_t *mode)
{
	return kasprintf(GFP_KERNEL, GROUP_DEVICE_PATH, dev_name(dev));
}

static struct class group_device_class = {
	.name = GROUP_DEVICE_CLASS,
	.devnode = group_device_path,
};

/* Warn if another file is in the way of the device @devt, because devtmpfs replaces no file. */
void raft_device_check_path(const char *name, dev_t devt)
{
	struct path path;
	int err = kern_path(name, LOOKUP_FOLLOW, &path);
	/* A missing device node is fine: it may be created later, or under another path. */
	bool blocked = err == -ENOTDIR;

	if (!err) {
		const struct inode *inode = d_backing_inode(path.dentry);

		blocked = !S_ISCHR(inode->i_mode) || inode->i_rdev != devt;
		path_put(&path);
	}
	if (blocked)
		pr_warn("%s is not this device, so commands written there are lost: move it away, and load the module again\n",
			name);
}

static struct device *group_device_find_or_create(const char *name)
{
	/*
	 * A container keeps its device number when the module is reloaded.  With minors in the
	 * order of the starts, that number could then belong to another group.
	 */
	u32 hash = jhash(name, strlen(name), 0) % GROUP_DEVICE_HASHES;
	struct device *dev;
	int minor;

	lockdep_assert_held(&group_devices_lock);

	idr_for_each_entry(&group_devices, dev, minor)
		if (!strcmp(dev_name(dev), name))
			return dev;
	minor = idr_alloc(&group_devices, NULL, hash, GROUP_DEVICE_MINORS, GFP_KERNEL);
	if (minor < 0)
		return ERR_PTR(minor);
	dev = device_create(&group_device_class, NULL, MKDEV(group_device_major, minor), NULL,
			    "%s", name);
	if (IS_ERR(dev))
		idr_remove(&group_devices, minor);
	else
		idr_replace(&group_devices, dev, minor);
	return dev;
}

/* Create the device of the group @name, unless it exists.  A group can run without its device. */
void raft_group_device_add(const char *name)
{
	char path[sizeof("/dev/" GROUP_DEVICE_PATH) + RAFT_NAME_LEN];
	struct device *dev;

	mutex_lock(&group_devices_lock);
	dev = group_device_find_or_create(name);
	mutex_unlock(&group_devices_lock);
	snprintf(path, sizeof(path), "/dev/" GROUP_DEVICE_PATH, name);
	if (IS_ERR(dev))
		pr_warn("%s could not be created (%pe): restart the group\n", path, dev);
	else
		raft_device_check_path(path, dev->devt);
}

/* Return the group name of the device @minor, or NULL.  The name lasts as long as the module. */
const char *raft_group_device_name(unsigned int minor)
{
	struct device *dev;

	mutex_lock(&group_devices_lock);
	dev = idr_find(&group_devices, minor);
	mutex_unlock(&group_devices_lock);
	return dev ? dev_name(dev) : NULL;
}

int raft_group_device_init(const struct file_operations *fops)
{
	int err = class_register(&group_device_class);

	if (err)
		return err;
	group_device_major = __register_chrdev(0, 0, GROUP_DEVICE_MINORS, GROUP_DEVICE_CLASS, fops);
	if (group_device_major >= 0)
		return 0;
	class_unregister(&group_device_class);
	return group_device_major;
}

/* Needs no lock, because opening a device and starting a group both pin the module. */
void raft_group_device_exit(void)
{
	struct device *dev;
	int minor;

	__unregister_chrdev(group_device_major, 0, GROUP_DEVICE_MINORS, GROUP_DEVICE_CLASS);
	idr_for_each_entry(&group_devices, dev, minor)
		device_unregister(dev);
	idr_destroy(&group_devices);
	class_unregister(&group_device_class);
}
