// SPDX-License-Identifier: GPL-2.0
/*
 * file_nic.c - an Ethernet interface over shared files, for User-mode Linux without a network.
 *
 * "file-nic OWN FILE..." creates eth0.  It appends outgoing frames to OWN, and polls every other
 * FILE for incoming frames.
 */
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define POLL_MS		20
#define ARGS_MAX	16

/* A record never spans two pages, so hostfs writes it in one piece. */
static struct {
	int len;
	char data[2044];
} frame;

static void transmit(int tap, int own)
{
	while ((frame.len = read(tap, frame.data, sizeof(frame.data))) > 0)
		if (write(own, &frame, sizeof(frame)) != sizeof(frame))
			err(1, "write");
}

/* hostfs caches a file for as long as it is open, so reopen it each time. */
static void receive(int tap, const char *path, off_t *pos)
{
	int fd = open(path, O_RDONLY);

	for (; pread(fd, &frame, sizeof(frame), *pos) == sizeof(frame); *pos += sizeof(frame))
		if (write(tap, frame.data, frame.len) < 0)
			warn("frame dropped");
	close(fd);
}

int main(int argc, char **argv)
{
	struct ifreq request = { .ifr_name = "eth0", .ifr_flags = IFF_TAP | IFF_NO_PI };
	struct pollfd tap = { .fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK), .events = POLLIN };
	off_t pos[ARGS_MAX];
	struct stat st;
	int i, own;

	if (argc < 3 || argc > ARGS_MAX)
		errx(2, "usage: file-nic OWN FILE...");
	if (tap.fd < 0 || ioctl(tap.fd, TUNSETIFF, &request))
		err(1, "/dev/net/tun");
	for (i = 2; i < argc; i++) {
		if (stat(argv[i], &st))
			err(1, "%s", argv[i]);
		pos[i] = st.st_size;
	}
	own = open(argv[1], O_WRONLY | O_APPEND);
	if (own < 0 || daemon(1, 1))
		err(1, "%s", argv[1]);
	for (;;) {
		if (poll(&tap, 1, POLL_MS) > 0)
			transmit(tap.fd, own);
		for (i = 2; i < argc; i++)
			if (strcmp(argv[i], argv[1]))
				receive(tap.fd, argv[i], &pos[i]);
	}
}
