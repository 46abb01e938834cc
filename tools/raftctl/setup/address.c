// SPDX-License-Identifier: GPL-2.0
/*
 * address.c - look up a member's address, and detect this machine's own.
 */
#include "setup.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <linux/in6.h>
#include <string.h>
#include <unistd.h>

#include "../lead/lead.h"

socklen_t setup_sockaddr(const struct raft_ioc_member *m, struct sockaddr_storage *sa)
{
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_port = htons(m->port),
				    .sin6_scope_id = m->scope_id };
	struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = htons(m->port) };

	if (m->family == AF_INET) {
		memcpy(&in.sin_addr, m->addr, sizeof(in.sin_addr));
		memcpy(sa, &in, sizeof(in));
		return sizeof(in);
	}
	memcpy(&in6.sin6_addr, m->addr, sizeof(in6.sin6_addr));
	memcpy(sa, &in6, sizeof(in6));
	return sizeof(in6);
}

struct raft_ioc_member setup_address_from(const struct sockaddr *sa, uint16_t port)
{
	struct raft_ioc_member m = { .family = sa->sa_family, .port = port };
	const struct sockaddr_in6 *in6 = (const void *)sa;
	const struct sockaddr_in *in = (const void *)sa;

	if (m.family == AF_INET) {
		memcpy(m.addr, &in->sin_addr, sizeof(in->sin_addr));
	} else {
		memcpy(m.addr, &in6->sin6_addr, sizeof(in6->sin6_addr));
		m.scope_id = in6->sin6_scope_id;
	}
	return m;
}

bool setup_address_is_loopback(const struct raft_ioc_member *m)
{
	return m->family == AF_INET ? m->addr[0] == IN_LOOPBACKNET :
				      !memcmp(m->addr, &in6addr_loopback, sizeof(m->addr));
}

bool setup_same_host(const struct raft_ioc_member *a, const struct raft_ioc_member *b)
{
	return a->family == b->family && !memcmp(a->addr, b->addr, sizeof(a->addr));
}

/*
 * Find the interface that has the address @m. A trial bind(2) would not prove that the address is
 * local, because it accepts any address if ip_nonlocal_bind is set.
 */
static bool interface_find(const struct raft_ioc_member *m, char name[IF_NAMESIZE])
{
	struct raft_ioc_member own;
	struct ifaddrs *all, *a;

	*name = '\0';
	if (getifaddrs(&all))
		return false;
	for (a = all; a; a = a->ifa_next) {
		if (!a->ifa_addr || a->ifa_addr->sa_family != m->family)
			continue;
		own = setup_address_from(a->ifa_addr, 0);
		if (setup_same_host(&own, m) && own.scope_id == m->scope_id)
			snprintf(name, IF_NAMESIZE, "%s", a->ifa_name);
	}
	freeifaddrs(all);
	return *name;
}

static bool is_floating(const struct raft_ioc_member *m, char interface[IF_NAMESIZE])
{
	return interface_find(m, interface) && ctl_address_floats(m, interface);
}

/* Is @m a floating IP address that raftctl lead has added to this machine? */
bool setup_address_floats(const struct raft_ioc_member *m)
{
	char interface[IF_NAMESIZE];

	return is_floating(m, interface);
}

/* Parse ADDRESS[:PORT], where @port is the default.  Returns 0 or a negative errno. */
static int numeric_parse(const char *text, uint16_t port, struct raft_ioc_member *m)
{
	bool bare_ipv6 = *text != '[' && strchr(text, ':') != strrchr(text, ':');
	char full[2 * RAFT_ADDR_STRLEN];
	struct raft_addr addr;
	int ret = raft_addr_parse(text, &addr);

	if (ret && ret != -ENODEV) {
		snprintf(full, sizeof(full), bare_ipv6 ? "[%s]:%u" : "%s:%u", text, port);
		ret = raft_addr_parse(full, &addr);
	}
	memset(m, 0, sizeof(*m));
	return ret ?: raft_addr_resolve(&addr, m);
}

/* Parse the value of --address, which must be an address of this machine. */
int setup_address_parse(const char *text, uint16_t port, struct raft_ioc_member *m)
{
	int fd, ret = numeric_parse(text, port, m);
	struct raft_ioc_member any_port = *m;
	char interface[IF_NAMESIZE];
	struct sockaddr_storage sa;

	if (ret == -ENODEV)
		return ctl_usage("--address is \"%s\": " CTL_NO_INTERFACE, text);
	if (ret) {
		ctl_warn("--address is \"%s\", expected an IP address of this machine, such as 192.0.2.1 or [fd00::1]:7001",
			 text);
		return CTL_USAGE;
	}
	if (is_floating(m, interface))
		return ctl_usage("--address: %s moves with raftctl lead: choose a fixed address",
				 text);
	fd = socket(m->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return setup_error(text, errno);
	any_port.port = 0;
	ret = bind(fd, (struct sockaddr *)&sa, setup_sockaddr(&any_port, &sa));
	close(fd);
	if (ret && ctl_unusable_address_tell(m))
		return CTL_USAGE;
	return ret ? ctl_usage("--address: %s is not an address of this machine", text) : CTL_OK;
}

static int name_resolve(const char *name, uint16_t port, struct setup_host *host)
{
	const unsigned int most = sizeof(host->address) / sizeof(host->address[0]);
	struct addrinfo hints = { .ai_socktype = SOCK_DGRAM }, *all, *a;
	int ret = getaddrinfo(name, NULL, &hints, &all);

	if (ret)
		return ctl_usage("cannot resolve \"%s\": %s", name, gai_strerror(ret));
	for (a = all, host->n = 0; a && host->n < most; a = a->ai_next)
		host->address[host->n++] = setup_address_from(a->ai_addr, port);
	freeaddrinfo(all);
	return CTL_OK;
}

/* Resolve HOST[:PORT], where HOST is a name or an address, and @port is the default. */
int setup_host_resolve(const char *text, uint16_t port, struct setup_host *host)
{
	int ret = numeric_parse(text, port, &host->address[0]);
	size_t len = strcspn(text, ":");
	uint64_t number = port;
	char name[NI_MAXHOST];

	host->n = 1;
	if (!ret)
		return CTL_OK;
	if (ret == -ENODEV)
		return ctl_usage("\"%s\": " CTL_NO_INTERFACE, text);
	/* The resolver would accept a mistyped address such as 10.0.1. */
	if (strspn(text, "0123456789.") >= len || len >= sizeof(name) ||
	    (text[len] && raft_u64_parse(text + len + 1, &number)) || !number || number > 65535) {
		ctl_warn("\"%s\", expected HOST[:PORT] of a member, such as node1 or 192.0.2.1:7000",
			 text);
		return CTL_USAGE;
	}
	snprintf(name, sizeof(name), "%.*s", (int)len, text);
	return name_resolve(name, number, host);
}

/* Count the fixed, routable addresses of @interface (NULL: of all), and store the last in @m. */
static unsigned int addresses_count(int family, const char *interface, struct raft_ioc_member *m)
{
	struct raft_ioc_member found;
	struct ifaddrs *all, *a;
	unsigned int n = 0;

	if (getifaddrs(&all))
		return 0;
	for (a = all; a; a = a->ifa_next) {
		if (!a->ifa_addr || a->ifa_addr->sa_family != family || !(a->ifa_flags & IFF_UP))
			continue;
		found = setup_address_from(a->ifa_addr, SETUP_PORT);
		if (found.scope_id || setup_address_is_loopback(&found) ||
		    (interface && strcmp(interface, a->ifa_name)) ||
		    ctl_address_floats(&found, a->ifa_name))
			continue;
		*m = found;
		n++;
	}
	freeifaddrs(all);
	return n;
}

/*
 * Set @m to the source address of the route to @to, with the port of @to.  If that is a floating
 * address, take the only fixed address of its interface instead.  Sends nothing.
 */
bool setup_address_towards(const struct raft_ioc_member *to, struct raft_ioc_member *m)
{
	int fd = socket(to->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int stable = IPV6_PREFER_SRC_PUBLIC;
	struct sockaddr_storage sa;
	socklen_t len = setup_sockaddr(to, &sa);
	char interface[IF_NAMESIZE];
	bool found;

	if (fd < 0)
		return false;
	/* A temporary IPv6 address would expire within days. */
	if (to->family == AF_INET6)
		setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &stable, sizeof(stable));
	found = !connect(fd, (struct sockaddr *)&sa, len) &&
		!getsockname(fd, (struct sockaddr *)&sa, &len);
	close(fd);
	if (!found)
		return false;
	*m = setup_address_from((struct sockaddr *)&sa, 0);
	if (is_floating(m, interface) && addresses_count(to->family, interface, m) != 1)
		return false;
	m->port = to->port;
	return true;
}

/*
 * Choose this machine's address: the source address of the default route or, without such a route,
 * the machine's only routable address. IPv4 is preferred to IPv6.
 */
int setup_address_detect(struct raft_ioc_member *m)
{
	/* Addresses that are reserved for documentation match only a default route. */
	static const struct raft_ioc_member remote[] = {
		{ .family = AF_INET, .port = SETUP_PORT, .addr = { 203, 0, 113, 1 } },
		{ .family = AF_INET6, .port = SETUP_PORT, .addr = { 0x20, 0x01, 0x0d, 0xb8, 1 } },
	};
	unsigned int i, n;

	for (i = 0; i < 2; i++)
		if (setup_address_towards(&remote[i], m) && !m->scope_id)
			return CTL_OK;
	n = addresses_count(AF_INET, NULL, m) ?: addresses_count(AF_INET6, NULL, m);
	if (n == 1)
		return CTL_OK;
	return ctl_usage("this machine has %s: choose an address with --address",
			 n ? "several addresses and no default route" : "only local addresses");
}
