/* SPDX-License-Identifier: GPL-2.0 */
/*
 * raft_dev.h - the user-space interfaces: /dev/raft, its ioctls, sysfs and debugfs.
 *
 * Used within dev/, and by main.c to register and unregister these interfaces.
 */
#ifndef _RAFT_DEV_H
#define _RAFT_DEV_H

#include <linux/fs.h>
#include <linux/compiler_types.h>
#include <linux/types.h>

#include "../uapi/linux/raft.h"

struct dentry;
struct file;
struct inode;
struct iov_iter;
struct kobject;
struct net;
struct raft_command;
struct raft_entry;
struct raft_group;
struct raft_group_params;
struct raft_keys;
struct raft_membership;
struct raft_proposing;
struct raft_published;
struct raft_sysfs_peer;
struct seq_file;

/* group_device.c: /dev/raft-NAME/log */
int raft_group_device_init(const struct file_operations *fops);
void raft_group_device_exit(void);
void raft_group_device_add(const char *name);
const char *raft_group_device_name(unsigned int minor);
void raft_device_check_path(const char *name, dev_t devt);

/* netns.c: the groups of a network namespace */
int raft_netns_start(struct net *net, struct raft_group_params *params);
int raft_netns_stop(struct net *net, const char *name);
struct raft_group *raft_netns_find(struct net *net, const char *name);
bool raft_netns_is_ambiguous(const struct raft_group *g);

/* file.c: an open /dev/raft */
int raft_file_open(struct file *file, const char *confined_to);
int raft_file_release(struct inode *inode, struct file *file);
int raft_file_attach(struct file *file, const char *name);
struct raft_group *raft_file_group(struct file *file);
void raft_file_show_sessions(struct file *file);
int raft_file_flush(struct file *file, fl_owner_t files);
int raft_file_declare_machine(struct file *file, u64 id);
void raft_file_note_applied(struct file *file, u64 index);
bool raft_file_acts_as_machine(struct file *file);
bool raft_file_is_machine(struct file *file);
void raft_file_note_sign(struct file *file, u32 sign);
void raft_file_note_boot(struct file *file, u64 boot);
u64 raft_file_boot(struct file *file);
struct raft_fit_report *raft_file_fit_report(struct file *file);
struct raft_verdict *raft_file_verdict(struct file *file);
struct raft_ticket *raft_file_ticket(struct file *file);
struct raft_proposing raft_file_proposing(struct file *file, struct raft_command *commands, u32 n);
int raft_file_entry(struct file *file, u64 index, struct raft_entry *e);
ssize_t raft_file_read(struct file *file, struct iov_iter *to, bool nowait, u64 *until);
void raft_file_poll_wait(struct file *file, struct poll_table_struct *wait);
void raft_file_watch(struct file *file, __poll_t events);
bool raft_file_has_record(struct file *file);
loff_t raft_file_seek(struct file *file, u64 to);
void raft_file_show(struct seq_file *m, struct file *file);

/**
 * struct raft_call - an ioctl that has passed the checks which the table in ioctl.c declares
 * @file: an open /dev/raft
 * @arg: the argument in user space
 * @ioc: the kernel's copy of the argument, a struct raft_ioc_*
 * @g: the group of @file, if the table asks for it
 */
struct raft_call {
	struct file *file;
	void __user *arg;
	void *ioc;
	struct raft_group *g;
};

/* args.c: ioctl arguments and permission checks */
int raft_args_in(void *dst, size_t size, size_t min, void __user *arg);
int raft_args_out(void __user *arg, const void *src, size_t size);
void raft_args_tell(void __user *arg, const void *src, size_t size);
int raft_args_refuse(const char *what, const char *why);
int raft_args_keys(struct raft_keys **keys, const char *what, u64 from, u32 n,
		   u32 size);
int raft_outcome_begin(const struct raft_call *call, u32 *outcome, size_t size);
bool raft_is_group_device(const struct file *file);
bool raft_may_start(const struct file *file, const struct net *net);
int raft_may_admin(const struct file *file);
int raft_may_apply(const struct raft_group *g);

/* conditions.c */
void raft_status_conditions(struct raft_ioc_status *s, struct raft_group *g,
			    const struct raft_published *pub);

/* ioctl.c and ioctl_*.c: the dispatcher, and the check and the handler of each ioctl */
long raft_ioctl(struct file *file, unsigned int cmd, unsigned long arg);
int raft_ioctl_wait_check(const void *ioc);
long raft_ioctl_wait(const struct raft_call *call);
int raft_ioctl_read_check(const void *ioc);
long raft_ioctl_read(const struct raft_call *call);
long raft_ioctl_start(const struct raft_call *call);
int raft_ioctl_status_check(const void *ioc);
long raft_ioctl_status(const struct raft_call *call);
int raft_ioctl_members_check(const void *ioc);
long raft_ioctl_members(const struct raft_call *call);
int raft_ioctl_override_check(const void *ioc);
long raft_ioctl_override(const struct raft_call *call);
int raft_ioctl_transfer_check(const void *ioc);
long raft_ioctl_transfer(const struct raft_call *call);
long raft_ioctl_set(const struct raft_call *call);
int raft_ioctl_fence_check(const void *ioc);
long raft_ioctl_fence(const struct raft_call *call);
int raft_ioctl_fit_check(const void *ioc);
long raft_ioctl_fit(const struct raft_call *call);
int raft_ioctl_disks_check(const void *ioc);
long raft_ioctl_disks(const struct raft_call *call);
int raft_ioctl_compare_check(const void *ioc);
long raft_ioctl_compare(const struct raft_call *call);
int raft_ioctl_gate_check(const void *ioc);
long raft_ioctl_gate(const struct raft_call *call);
int raft_ioctl_join_check(const void *ioc);
long raft_ioctl_join(const struct raft_call *call);
int raft_ioctl_propose_check(const void *ioc);
long raft_ioctl_propose(const struct raft_call *call);
int raft_ioctl_batch_check(const void *ioc);
long raft_ioctl_batch(const struct raft_call *call);
int raft_ioctl_session_check(const void *ioc);
long raft_ioctl_session(const struct raft_call *call);
int raft_ioctl_cancel_check(const void *ioc);
long raft_ioctl_cancel(const struct raft_call *call);
int raft_ioctl_applied_check(const void *ioc);
long raft_ioctl_applied(const struct raft_call *call);
int raft_ioctl_progress_check(const void *ioc);
long raft_ioctl_progress(const struct raft_call *call);
int raft_ioctl_snapshot_check(const void *ioc);
long raft_ioctl_snapshot(const struct raft_call *call);
int raft_ioctl_snapshot_open_check(const void *ioc);
long raft_ioctl_snapshot_open(const struct raft_call *call);

/**
 * struct raft_sysfs_peers - /sys/class/raft/<group>/peers/
 * @group: the group; the enclosing struct raft_sysfs holds the reference
 * @dir: the directory, or NULL if it could not be created
 * @peer: the members' subdirectories, unordered; unused slots are NULL
 */
struct raft_sysfs_peers {
	struct raft_group *group;
	struct kobject *dir;
	struct raft_sysfs_peer *peer[RAFT_NODES_MAX];
};

/* sysfs.c, and sysfs_peer.c for the members */
int raft_sysfs_add(struct raft_group *g);
void raft_sysfs_del(struct raft_group *g);
struct raft_published *raft_sysfs_published(struct raft_group *g);
int raft_sysfs_key(char *buf, int at, u32 id);
void raft_sysfs_born(void);
void raft_sysfs_gone(void);
void raft_sysfs_peers_add(struct raft_sysfs_peers *ps, struct raft_group *g,
			  struct kobject *parent);
void raft_sysfs_peers_follow(struct raft_sysfs_peers *ps,
			     const struct raft_membership *c);
void raft_sysfs_peers_del(struct raft_sysfs_peers *ps);

/* debugfs.c */
void raft_debugfs_add(struct raft_group *g);
void raft_debugfs_del(struct raft_group *g);

/* fault.c */
#ifdef RAFT_FAULTS
#define RAFT_FAULT_FEATURES	RAFT_FEATURE_FAULTS

void raft_fault_debugfs_add(struct raft_group *g, struct dentry *dir);
#else
#define RAFT_FAULT_FEATURES	0

static inline void raft_fault_debugfs_add(struct raft_group *g, struct dentry *dir)
{
}
#endif

/* Called by main.c at module load and unload. */
int raft_netns_init(void);
void raft_netns_exit(void);
int raft_chardev_init(void);
void raft_chardev_exit(void);
int raft_sysfs_init(void);
void raft_sysfs_exit(void);
void raft_debugfs_init(void);
void raft_debugfs_exit(void);

#endif /* _RAFT_DEV_H */
