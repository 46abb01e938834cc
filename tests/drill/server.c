// SPDX-License-Identifier: GPL-2.0
/*
 * server.c - the program of the workload "floating", and its health check.
 *
 *	drill-server DISK	echoes UDP requests, each after a read from DISK if that exists
 *	drill-server		exits with 0 once the server on this machine has answered
 */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <unistd.h>

#define PORT	7777

static void read_disk(const char *path)
{
	static _Alignas(4096) char block[4096];
	int fd = open(path, O_RDONLY | O_DIRECT);

	if (fd < 0)
		return;
	if (read(fd, block, sizeof(block)) < 0)
		warn("%s", path);
	close(fd);
}

int main(int argc, char **argv)
{
	struct sockaddr_in addr = { .sin_family = AF_INET, .sin_port = htons(PORT) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	socklen_t len = sizeof(addr);
	char byte = 0;

	if (argc < 2) {
		addr.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
		return connect(fd, (void *)&addr, len) || send(fd, &byte, 1, 0) < 0 ||
		       recv(fd, &byte, 1, 0) < 0;
	}
	if (bind(fd, (void *)&addr, len))
		err(1, "port %d", PORT);
	while (recvfrom(fd, &byte, 1, 0, (void *)&addr, &len) >= 0) {
		read_disk(argv[1]);
		sendto(fd, &byte, 1, 0, (void *)&addr, len);
	}
	err(1, "recvfrom");
}
