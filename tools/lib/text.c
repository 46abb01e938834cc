// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * text.c - parses and formats durations, sizes, addresses and names; escapes terminal output.
 *
 * The parsers reject trailing garbage, signs and overflow. They never print, because only the
 * caller knows the file and line.
 */
#include "text.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define ARRAY_LEN(a)	(sizeof(a) / sizeof((a)[0]))
#define ESCAPE_LEN	4	/* of \xNN, and of the longest UTF-8 character */

struct unit {
	const char *name;
	uint64_t factor;
};

/* Parse the leading digits of @text, and point *@end after them. */
static int digits_parse(const char *text, const char **end, uint64_t *value)
{
	uint64_t v = 0;

	if (!isdigit((unsigned char)*text))
		return -EINVAL;
	for (; isdigit((unsigned char)*text); text++) {
		if (__builtin_mul_overflow(v, 10, &v) ||
		    __builtin_add_overflow(v, *text - '0', &v))
			return -ERANGE;
	}
	*end = text;
	*value = v;
	return 0;
}

/* Parse a number with an optional fraction, and a unit. The scaled value must be an integer. */
static int unit_parse(const char *text, const struct unit *units, size_t n,
		      uint64_t *value)
{
	const char *end, *fraction;
	size_t i, digits = 0;
	uint64_t part = 0;
	int ret;

	ret = digits_parse(text, &end, value);
	if (ret)
		return ret;
	fraction = end + 1;
	if (*end == '.')
		digits = strspn(fraction, "0123456789");
	if (digits)
		end = fraction + digits;
	end += strspn(end, " ");
	for (i = 0; i < n && strcmp(end, units[i].name); i++)
		;
	if (i == n)
		return -EINVAL;
	while (digits--) {
		part += (fraction[digits] - '0') * units[i].factor;
		if (part % 10)
			return -EINVAL;
		part /= 10;
	}
	if (__builtin_mul_overflow(*value, units[i].factor, value) ||
	    __builtin_add_overflow(*value, part, value))
		return -ERANGE;
	return 0;
}

/**
 * raft_u64_parse() - parse an unsigned number, in decimal or in hexadecimal with 0x
 * @text: the string to parse
 * @value: the number (out)
 *
 * Return: 0, -EINVAL if it is not a number, -ERANGE if it is too large.
 */
int raft_u64_parse(const char *text, uint64_t *value)
{
	const char *end;
	char *hex_end;
	int ret;

	if (text[0] == '0' && (text[1] == 'x' || text[1] == 'X')) {
		if (!isxdigit((unsigned char)text[2]))
			return -EINVAL;
		errno = 0;
		*value = strtoull(text + 2, &hex_end, 16);
		if (*hex_end)
			return -EINVAL;
		return errno == ERANGE ? -ERANGE : 0;
	}
	ret = digits_parse(text, &end, value);
	if (ret)
		return ret;
	return *end ? -EINVAL : 0;
}

/**
 * raft_duration_parse() - parse a decimal number followed by ns, us, ms, s or m
 * @text: the string to parse; only 0 may omit the unit
 * @ns: nanoseconds (out)
 *
 * Return: 0, -EINVAL if it is not a duration, -ERANGE if it is too long.
 */
int raft_duration_parse(const char *text, uint64_t *ns)
{
	static const struct unit units[] = {
		{ "ns", 1 },
		{ "us", 1000 },
		{ "ms", RAFT_NS_PER_MS },
		{ "s", RAFT_NS_PER_S },
		{ "m", 60 * RAFT_NS_PER_S },
	};

	if (!strcmp(text, "0")) {
		*ns = 0;
		return 0;
	}
	return unit_parse(text, units, ARRAY_LEN(units), ns);
}

/**
 * raft_size_parse() - parse an integer, optionally followed by B, K, M, G, KiB, MiB or GiB
 * @text: the string to parse
 * @bytes: bytes (out); K, M and G are powers of 1024
 *
 * Return: 0, -EINVAL if it is not a size, -ERANGE if it is too large.
 */
int raft_size_parse(const char *text, uint64_t *bytes)
{
	static const struct unit units[] = {
		{ "", 1 }, { "B", 1 },
		{ "K", 1ull << 10 }, { "KiB", 1ull << 10 },
		{ "M", 1ull << 20 }, { "MiB", 1ull << 20 },
		{ "G", 1ull << 30 }, { "GiB", 1ull << 30 },
	};

	return strchr(text, '.') ? -EINVAL : unit_parse(text, units, ARRAY_LEN(units), bytes);
}

/**
 * raft_bool_parse() - parse on, off, yes, no, true or false
 * @text: the word, case-insensitive
 * @value: the result (out)
 *
 * Return: 0, -EINVAL for any other word.
 */
int raft_bool_parse(const char *text, bool *value)
{
	static const char * const words[][2] = {
		{ "off", "on" }, { "no", "yes" }, { "false", "true" },
	};
	size_t i;
	int v;

	for (i = 0; i < ARRAY_LEN(words); i++) {
		for (v = 0; v < 2; v++) {
			if (!strcasecmp(text, words[i][v])) {
				*value = v;
				return 0;
			}
		}
	}
	return -EINVAL;
}

/**
 * raft_ppm_parse() - parse a ratio: an integer followed by ppm, or a decimal percentage
 * @text: the string to parse
 * @ppm: millionths (out)
 *
 * Return: 0, -EINVAL if it is malformed or finer than 1 ppm, -ERANGE if it is too large.
 */
int raft_ppm_parse(const char *text, uint64_t *ppm)
{
	uint64_t unit = 10000;
	const char *end;
	int ret;

	ret = digits_parse(text, &end, ppm);
	if (ret || !strcmp(end, "ppm"))
		return ret;
	if (__builtin_mul_overflow(*ppm, unit, ppm))
		return -ERANGE;
	if (*end == '.' && isdigit((unsigned char)end[1]))
		for (end++; isdigit((unsigned char)*end); end++) {
			unit /= 10;
			if (!unit && *end != '0')
				return -EINVAL;
			if (__builtin_add_overflow(*ppm, (*end - '0') * unit,
						   ppm))
				return -ERANGE;
		}
	return strcmp(end, "%") ? -EINVAL : 0;
}

static int port_parse(const char *text, uint16_t *port)
{
	uint64_t value;
	const char *end;

	if (digits_parse(text, &end, &value) || *end)
		return -EINVAL;
	if (!value || value > UINT16_MAX)
		return -ERANGE;
	*port = value;
	return 0;
}

/**
 * raft_addr_parse() - parse ADDR:PORT for IPv4, or [ADDR]:PORT for IPv6
 * @text: the string to parse. A link-local IPv6 address must be written ADDR%INTERFACE, and may
 *     then omit the brackets
 * @addr: the result (out)
 *
 * Host names are not resolved, because a cluster must not depend on DNS.
 *
 * Return: 0; -EINVAL if @text is malformed; -ERANGE if the port is not in 1 to 65535; -EDESTADDRREQ
 * for a wildcard, multicast or broadcast address; -ENODEV if a link-local address lacks an
 * interface, or any other address has one.
 */
int raft_addr_parse(const char *text, struct raft_addr *addr)
{
	char host[INET6_ADDRSTRLEN + IF_NAMESIZE + 3];
	static const uint8_t any[16];
	const char *colon = strrchr(text, ':');
	char *name = host, *scope;
	struct in6_addr in6;
	size_t len;
	int ret;

	memset(addr, 0, sizeof(*addr));
	if (!colon || (size_t)(colon - text) >= sizeof(host))
		return -EINVAL;
	len = colon - text;
	memcpy(host, text, len);
	host[len] = '\0';
	ret = port_parse(colon + 1, &addr->port);
	if (ret)
		return ret;

	if (inet_pton(AF_INET, host, addr->addr) == 1) {
		addr->family = AF_INET;
		/* Reject 0.0.0.0/8, multicast, and 240.0.0.0/4, which includes broadcast. */
		if (!addr->addr[0] || addr->addr[0] >= 224)
			return -EDESTADDRREQ;
		return 0;
	}
	scope = strchr(host, '%');
	if (*name == '[') {
		if (host[len - 1] != ']')
			return -EINVAL;
		host[len - 1] = '\0';
		name++;
	} else if (!scope) {
		/*
		 * Require brackets, because fd00::2:7000 could also be an address without a port.
		 */
		return -EINVAL;
	}
	if (scope) {
		*scope++ = '\0';
		if (!*scope || strlen(scope) >= sizeof(addr->scope))
			return -ENODEV;
		strcpy(addr->scope, scope);
	}
	if (inet_pton(AF_INET6, name, &in6) != 1)
		return -EINVAL;
	addr->family = AF_INET6;
	memcpy(addr->addr, &in6, sizeof(in6));
	if (IN6_IS_ADDR_V4MAPPED(&in6))
		return -EINVAL;
	if (!memcmp(addr->addr, any, sizeof(any)) || addr->addr[0] == 0xff)
		return -EDESTADDRREQ;
	if (IN6_IS_ADDR_LINKLOCAL(&in6) != !!*addr->scope)
		return -ENODEV;
	return 0;
}

/**
 * raft_addr_resolve() - fill the address of a member
 * @addr: a result of raft_addr_parse()
 * @member: gets family, port, address and the index of the interface (out);
 *	id and flags stay as they are
 *
 * Context: looks up interfaces in the caller's network namespace.
 * Return: 0, -ENODEV if there is no such interface here.
 */
int raft_addr_resolve(const struct raft_addr *addr,
		      struct raft_ioc_member *member)
{
	uint64_t scope_id = 0;

	if (*addr->scope) {
		scope_id = if_nametoindex(addr->scope);
		if (!scope_id &&
		    (raft_u64_parse(addr->scope, &scope_id) || !scope_id ||
		     scope_id > INT32_MAX))
			return -ENODEV;
	}
	member->family = addr->family;
	member->port = addr->port;
	member->scope_id = scope_id;
	memcpy(member->addr, addr->addr, sizeof(member->addr));
	return 0;
}

/**
 * raft_addr_format() - format an address in the syntax of raft_addr_parse()
 * @family: AF_INET or AF_INET6; any other family yields "unknown"
 * @addr: in network byte order
 * @scope_id: interface index, or 0
 * @port: in host byte order
 * @buf: the text (out)
 * @size: bytes in @buf, RAFT_ADDR_STRLEN is enough
 */
void raft_addr_format(uint16_t family, const uint8_t *addr, uint32_t scope_id,
		      uint16_t port, char *buf, size_t size)
{
	char host[INET6_ADDRSTRLEN] = "?", ifname[IF_NAMESIZE];

	if (family != AF_INET && family != AF_INET6) {
		snprintf(buf, size, "unknown");
		return;
	}
	inet_ntop(family, addr, host, sizeof(host));
	if (family != AF_INET6)
		snprintf(buf, size, "%s:%u", host, port);
	else if (!scope_id)
		snprintf(buf, size, "[%s]:%u", host, port);
	else if (if_indextoname(scope_id, ifname))
		snprintf(buf, size, "[%s%%%s]:%u", host, ifname, port);
	else
		snprintf(buf, size, "[%s%%%u]:%u", host, scope_id, port);
}

/*
 * An address in a configuration, as kmod/lib/address.c packs it: family 4 or 6, port,
 * interface index, all little-endian, then the address in network byte order.
 */
#define PACKED_IP4	4
#define PACKED_IP6	6

static void le_put(uint8_t *p, uint32_t v, unsigned int n)
{
	for (; n; n--, v >>= 8)
		*p++ = v;
}

static uint32_t le_get(const uint8_t *p, unsigned int n)
{
	uint32_t v = 0;

	while (n--)
		v = v << 8 | p[n];
	return v;
}

/**
 * raft_addr_pack() - encode an address for a configuration entry
 * @member: only family, port, scope_id and addr are used
 * @packed: the bytes (out)
 */
void raft_addr_pack(const struct raft_ioc_member *member,
		    uint8_t packed[RAFT_ADDR_PACKED])
{
	le_put(packed, member->family == AF_INET6 ? PACKED_IP6 : PACKED_IP4, 2);
	le_put(packed + 2, member->port, 2);
	le_put(packed + 4, member->scope_id, 4);
	memcpy(packed + 8, member->addr, 16);
}

/* Apply the kernel's test for a unicast address: see kmod/lib/settings.c. */
static bool unicast(const struct raft_ioc_member *m)
{
	static const uint8_t zero[16], all[4] = { 255, 255, 255, 255 };
	struct in6_addr in6;

	if (m->family == AF_INET)
		return m->addr[0] && m->addr[0] >> 4 != 14 && !m->scope_id &&
		       memcmp(m->addr, all, 4) && !memcmp(m->addr + 4, zero, 12);
	memcpy(&in6, m->addr, sizeof(in6));
	return memcmp(m->addr, zero, 16) && m->addr[0] != 0xff &&
	       !IN6_IS_ADDR_V4MAPPED(&in6) && m->scope_id <= INT32_MAX &&
	       IN6_IS_ADDR_LINKLOCAL(&in6) == !!m->scope_id;
}

/**
 * raft_addr_unpack() - decode an address from a configuration entry
 * @member: gets family, port, scope_id and addr, or zeros on error (out); keeps id and flags
 * @packed: the untrusted bytes
 *
 * Return: 0, or -EINVAL unless it is a unicast address with a port.
 */
int raft_addr_unpack(struct raft_ioc_member *member,
		     const uint8_t packed[RAFT_ADDR_PACKED])
{
	struct raft_ioc_member m = {
		.id = member->id,
		.flags = member->flags,
	};
	uint32_t family = le_get(packed, 2);

	*member = m;
	if (family != PACKED_IP4 && family != PACKED_IP6)
		return -EINVAL;
	m.family = family == PACKED_IP6 ? AF_INET6 : AF_INET;
	m.port = le_get(packed + 2, 2);
	m.scope_id = le_get(packed + 4, 4);
	memcpy(m.addr, packed + 8, 16);
	if (!m.port || !unicast(&m))
		return -EINVAL;
	*member = m;
	return 0;
}

/**
 * raft_name_valid() - check a group name
 * @name: the name
 *
 * Return: true if it has 1 to RAFT_NAME_LEN - 1 letters, digits, '-', '_' or
 * '.', and does not begin with '.'.
 */
bool raft_name_valid(const char *name)
{
	static const char letters[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	size_t len = strlen(name);

	if (!len || len >= RAFT_NAME_LEN || *name == '.')
		return false;
	return strspn(name, letters) == len;
}

/**
 * raft_name_hash() - compute the default group id, for a file without Id
 * @name: name of the group
 *
 * The id is the 64-bit FNV-1a hash of the name, or 1 if that is 0. This must never change, because
 * all nodes must compute the same id.
 *
 * Return: the group id, never 0.
 */
uint64_t raft_name_hash(const char *name)
{
	uint64_t hash = 0xcbf29ce484222325ull;

	for (; *name; name++)
		hash = (hash ^ (unsigned char)*name) * 0x100000001b3ull;
	return hash ? hash : 1;
}

/**
 * raft_role_text() - RAFT_ROLE_* as the word that sysfs uses
 * @role: the role
 *
 * Return: the word, "unknown" for a role that this tool does not know.
 */
const char *raft_role_text(uint32_t role)
{
	static const char * const names[] = {
		[RAFT_ROLE_FOLLOWER] = "follower",
		[RAFT_ROLE_PRECANDIDATE] = "precandidate",
		[RAFT_ROLE_CANDIDATE] = "candidate",
		[RAFT_ROLE_LEADER] = "leader",
		[RAFT_ROLE_LEARNER] = "learner",
		[RAFT_ROLE_WITNESS] = "witness",
	};

	return role < ARRAY_LEN(names) ? names[role] : "unknown";
}

/**
 * raft_given_up_word() - RAFT_GIVEN_UP_* as a word
 * @why: the number
 *
 * Return: a constant string.
 */
const char *raft_given_up_word(uint32_t why)
{
	switch (why) {
	case 0:
		return "none";
	case RAFT_GIVEN_UP_SILENT:
		return "silent";
	case RAFT_GIVEN_UP_SLOW:
		return "slow";
	}
	return "unknown";
}

/**
 * raft_failed_name() - RAFT_FAILED_* as a word
 * @failed: why the group failed
 *
 * Return: the word, "unknown" for a reason that this tool does not know.
 */
const char *raft_failed_name(uint32_t failed)
{
	static const char * const names[] = {
		[RAFT_FAILED_NONE] = "none",
		[RAFT_FAILED_DISK] = "disk",
		[RAFT_FAILED_INVARIANT] = "invariant",
	};

	return failed < ARRAY_LEN(names) ? names[failed] : "unknown";
}

/**
 * raft_member_role() - name a member's role in the configuration
 * @flags: RAFT_MEMBER_*
 * @joint: the configuration is joint
 *
 * Return: the word. A "joining" member becomes a voter once it has caught up or the joint
 * configuration ends. A "leaving" member is being removed.
 */
const char *raft_member_role(uint32_t flags, bool joint)
{
	if (flags & RAFT_MEMBER_GONE)
		return "leaving";
	if (flags & RAFT_MEMBER_PROMOTE)
		return "joining";
	if (flags & RAFT_MEMBER_LEARNER)
		return flags & RAFT_MEMBER_OLD ? "demoting" : "learner";
	if (joint && !(flags & RAFT_MEMBER_OLD))
		return "joining";
	return flags & RAFT_MEMBER_WITNESS ? "witness" : "voter";
}

/**
 * raft_stdio_open() - ensure that stdin, stdout and stderr are open
 *
 * Call this before opening the device or a log. Otherwise open(2) could return descriptor 1 or 2,
 * and messages would be written to that file.
 */
void raft_stdio_open(void)
{
	int fd;

	do
		fd = open("/dev/null", O_RDWR);
	while (fd >= 0 && fd <= STDERR_FILENO);
	if (fd >= 0)
		close(fd);
}

/**
 * raft_pread() - read exactly @len bytes
 * @fd: file or block device
 * @pos: byte position
 * @buf: destination (out)
 * @len: bytes
 *
 * Return: 0, -EIO at a premature end of file, or a negative errno of pread(2).
 */
int raft_pread(int fd, uint64_t pos, void *buf, size_t len)
{
	uint8_t *p = buf;
	ssize_t n;

	while (len) {
		n = pread(fd, p, len, (off_t)pos);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n ? -errno : -EIO;
		p += n;
		pos += (uint64_t)n;
		len -= (size_t)n;
	}
	return 0;
}

/* Write all @len bytes at @pos.  Returns 0 or a negative errno. */
int raft_pwrite(int fd, uint64_t pos, const void *buf, size_t len)
{
	const uint8_t *p = buf;
	ssize_t n;

	while (len) {
		n = pwrite(fd, p, len, (off_t)pos);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n ? -errno : -ENOSPC;
		p += n;
		pos += (uint64_t)n;
		len -= (size_t)n;
	}
	return 0;
}

/**
 * raft_clock_ns() - read the monotonic clock
 *
 * Return: CLOCK_MONOTONIC in ns.
 */
uint64_t raft_clock_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * RAFT_NS_PER_S + ts.tv_nsec;
}

/**
 * raft_size_format() - format a size in human-readable form
 * @bytes: the size
 * @buf: text such as "64 MiB" or "1.5 KiB" (out)
 * @size: bytes in @buf
 */
void raft_size_format(uint64_t bytes, char *buf, size_t size)
{
	static const char * const units[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	double value = bytes;
	unsigned int i = 0;

	while (value >= 1024 && i + 1 < ARRAY_LEN(units)) {
		value /= 1024;
		i++;
	}
	if (value == (uint64_t)value)
		snprintf(buf, size, "%.0f %s", value, units[i]);
	else
		snprintf(buf, size, "%.1f %s", value, units[i]);
}

/**
 * raft_duration_format() - format a duration in human-readable form
 * @ns: nanoseconds
 * @buf: text such as "12.3 ms" (out)
 * @size: bytes in @buf
 */
void raft_duration_format(uint64_t ns, char *buf, size_t size)
{
	static const char * const units[] = { "ns", "us", "ms", "s" };
	double value = ns;
	unsigned int i = 0;

	while (value >= 1000 && i + 1 < ARRAY_LEN(units)) {
		value /= 1000;
		i++;
	}
	snprintf(buf, size, "%.*f %s", value >= 100 || !i ? 0 : 1, value,
		 units[i]);
}

static bool is_continuation(const unsigned char *s, size_t len, size_t i)
{
	return i < len && (s[i] & 0xc0) == 0x80;
}

/*
 * Return the length of the UTF-8 character at @s, or 0 if it is malformed.  The limits on the
 * second byte exclude overlong forms, surrogates, and code points above U+10FFFF (RFC 3629).
 */
static inline size_t utf8_char(const unsigned char *s, size_t len)
{
	if (*s < 0xc2)
		return *s < 0x80;
	if (!is_continuation(s, len, 1))
		return 0;
	if (*s < 0xe0)
		return 2;
	if (!is_continuation(s, len, 2) || *s == (s[1] < 0xa0 ? 0xe0 : 0xed))
		return 0;
	if (*s < 0xf0)
		return 3;
	if (!is_continuation(s, len, 3) || *s == (s[1] < 0x90 ? 0xf0 : 0xf4) || *s > 0xf4)
		return 0;
	return 4;
}

/**
 * raft_utf8_valid() - validate UTF-8
 * @data: the bytes
 * @len: number of bytes
 *
 * Return: true if they are well-formed UTF-8.
 */
bool raft_utf8_valid(const void *data, size_t len)
{
	const unsigned char *s = data;
	size_t n;

	for (; len; s += n, len -= n) {
		n = utf8_char(s, len);
		if (!n)
			return false;
	}
	return true;
}

/* Are the eight bytes at @s all from 0x20 to 0x7e?  Any other byte sets a top bit below. */
static bool is_printable_word(const unsigned char *s)
{
	const uint64_t each = UINT64_MAX / 0xff;
	uint64_t word;

	memcpy(&word, s, sizeof(word));
	return !(((word - 0x20 * each) | (word + each)) & 0x80 * each);
}

/* The length of the character at @s, or 0 if it is invalid or a control character. */
static size_t printable_char(const unsigned char *s, size_t len)
{
	if (*s < 0xc2)
		return (*s >= ' ' && *s < 0x7f) || *s == '\t';
	return *s == 0xc2 && len > 1 && s[1] < 0xa0 ? 0 : utf8_char(s, len);
}

/* Copy the character at *@from to @to, or escape its first byte.  Returns the end of the output. */
static char *char_escape(char *to, const unsigned char **from, const unsigned char *end)
{
	static const char hex[] = "0123456789abcdef";
	size_t n = printable_char(*from, end - *from);
	unsigned char c = *(*from)++;

	if (!n) {
		to = mempcpy(to, "\\x", 2);
		*to++ = hex[c >> 4];
		*to++ = hex[c & 15];
		return to;
	}
	for (*to++ = c; --n;)
		*to++ = *(*from)++;
	return to;
}

/**
 * raft_text_write() - print a command safely on a terminal
 * @out: output stream
 * @data: untrusted bytes
 * @len: number of bytes
 *
 * Invalid UTF-8 and control characters (including C1, but not tab) are printed as \xNN, so that a
 * command cannot inject escape sequences.
 */
void raft_text_write(FILE *out, const void *data, size_t len)
{
	const unsigned char *s = data, *end = s + len;
	const size_t word = sizeof(uint64_t);
	char buf[BUFSIZ], *to = buf;

	/* A call of stdio costs as much as escaping ten bytes, so collect the output. */
	while (s < end) {
		size_t left = end - s;

		if (to > buf + sizeof(buf) - word * ESCAPE_LEN) {
			fwrite(buf, 1, to - buf, out);
			to = buf;
		}
		if (left >= word && is_printable_word(s)) {
			to = mempcpy(to, s, word);
			s += word;
			continue;
		}
		for (const unsigned char *stop = s + MIN(left, word); s < stop;)
			to = char_escape(to, &s, end);
	}
	fwrite(buf, 1, to - buf, out);
}
