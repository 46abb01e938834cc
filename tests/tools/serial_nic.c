// SPDX-License-Identifier: GPL-2.0
/*
 * serial_nic.c - an Ethernet interface over a serial line, for User-mode Linux without a network.
 *
 * serial-nic LETTER TTY creates eth0.  Each frame is one line: LETTER, then the frame in base64.
 * The host repeats each line to all guests, and a guest ignores the lines with its own letter.
 */
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define BASE64	sodium_base64_VARIANT_ORIGINAL

static unsigned char frame[2048];
static char line[4096];

static void transmit(int tap, int tty, char self)
{
	ssize_t len;

	while ((len = read(tap, frame, sizeof(frame))) > 0)
		dprintf(tty, "%c%s\n", self,
			sodium_bin2base64(line, sizeof(line), frame, len, BASE64));
}

static void receive(int tap, FILE *tty, char self)
{
	size_t len;

	while (fgets(line, sizeof(line), tty))
		if (*line != self &&
		    !sodium_base642bin(frame, sizeof(frame), line + 1, strlen(line + 1), "\n", &len,
				       NULL, BASE64) && write(tap, frame, len) < 0)
			warn("frame dropped");
}

int main(int argc, char **argv)
{
	struct ifreq request = { .ifr_name = "eth0", .ifr_flags = IFF_TAP | IFF_NO_PI };
	struct termios raw;
	int tap, tty;

	if (argc != 3)
		errx(2, "usage: serial-nic LETTER TTY");
	tap = open("/dev/net/tun", O_RDWR);
	if (tap < 0 || ioctl(tap, TUNSETIFF, &request))
		err(1, "/dev/net/tun");
	tty = open(argv[2], O_RDWR | O_NOCTTY);
	if (tty < 0 || tcgetattr(tty, &raw))
		err(1, "%s", argv[2]);
	cfmakeraw(&raw);
	if (tcsetattr(tty, TCSANOW, &raw) || daemon(1, 1))
		err(1, "%s", argv[2]);
	if (fork())
		transmit(tap, tty, *argv[1]);
	else
		receive(tap, fdopen(tty, "r"), *argv[1]);
	return 1;
}
