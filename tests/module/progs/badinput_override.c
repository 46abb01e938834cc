// SPDX-License-Identifier: GPL-2.0
/*
 * badinput_override.c - invalid arguments of RAFT_IOC_OVERRIDE.
 */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "badinput.h"

#define OVERRIDE(field, val, err) FIELD(struct raft_ioc_override, field, val, err)

static const struct field_case cases[] = {
	OVERRIDE(flags, 1, -EINVAL),
	OVERRIDE(fd, -1, -EBADF),
	OVERRIDE(n_members, RAFT_NODES_MAX + 1, -EINVAL),
	OVERRIDE(n_members, 0, -EINVAL),
	OVERRIDE(members[0].id, 0, -EINVAL),
	OVERRIDE(members[0].id, 99, -ENOENT),
	OVERRIDE(members[0].flags, RAFT_MEMBER_LEARNER, -EINVAL),
	OVERRIDE(members[0].family, 0, -EINVAL),
	OVERRIDE(members[0].port, 9, -EINVAL),
	OVERRIDE(members[0].addr[0], 224, -EINVAL),
};

static void with_file(int dev, struct raft_ioc_override o, int fd, int want, const char *what)
{
	o.fd = fd;
	expect(do_ioctl(dev, RAFT_IOC_OVERRIDE, &o), want, "OVERRIDE with %s", what);
	close(fd);
}

void test_override(void)
{
	struct raft_ioc_override o, good = { .size = sizeof(good), .n_members = 1 };
	int dev = fresh_group(O_RDWR), ro = dev_open(O_RDONLY);
	struct raft_ioc_status s = { .size = sizeof(s) };

	expect(do_ioctl(dev, RAFT_IOC_STATUS, &s), 0, "STATUS");
	good.members[0] = s.listen;
	good.fd = log_new("overrides", O_RDWR, 0);
	for (unsigned int i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		o = good;
		field_set(&o, &cases[i]);
		expect(do_ioctl(dev, RAFT_IOC_OVERRIDE, &o), cases[i].want, "OVERRIDE with %s",
		       cases[i].what);
	}
	with_file(dev, good, dup(dev), -EINVAL, "the device as its file");
	with_file(dev, good, log_new("other", O_RDONLY, 0), -EINVAL, "a read-only file");
	with_file(dev, good, log_new("other", O_RDWR, LOG_BYTES), -EMEDIUMTYPE, "a log");
	expect(do_ioctl(ro, RAFT_IOC_OVERRIDE, &good), -EBADF, "OVERRIDE without write access");
	check(!lseek(good.fd, 0, SEEK_END), "nothing was stored");
	expect(do_ioctl(dev, RAFT_IOC_OVERRIDE, &good), 0, "OVERRIDE");
	expect(group_stop(dev, "io"), 0, "STOP io");
	with_file(dev, good, good.fd, -ECANCELED, "a stopped group");
	close(ro);
	close(dev);
}
