// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * dial.c - parsing endpoints as etcdctl does, and connecting to one by TCP and TLS.
 */
#include <err.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "remote.h"
#include "text.h"

/* Explains the last failure of OpenSSL or of a socket. */
const char *io_error(void)
{
	int number = errno;
	unsigned long error = ERR_get_error();

	ERR_clear_error();
	if (ERR_SYSTEM_ERROR(error))
		return strerror(ERR_GET_REASON(error));
	if (error)
		return ERR_reason_error_string(error) ?: "TLS has failed";
	if (number == EAGAIN || number == EINPROGRESS)
		return "timed out";
	return number ? strerror(number) : "the connection was closed";
}

static void tls_prepare(struct remote *r)
{
	r->tls = SSL_CTX_new(TLS_client_method());
	if (!r->tls || SSL_CTX_set_alpn_protos(r->tls, (const unsigned char *)"\2h2", 3))
		errx(1, "TLS: %s", io_error());
	SSL_CTX_set_min_proto_version(r->tls, TLS1_2_VERSION);
	SSL_CTX_set_verify(r->tls, r->skips_verify ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, NULL);
	/* Like etcdctl, trust any certificate in the CA file, even if it is not a root. */
	X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(r->tls), X509_V_FLAG_PARTIAL_CHAIN);
	if (!r->cacert)
		SSL_CTX_set_default_verify_paths(r->tls);
	else if (!SSL_CTX_load_verify_file(r->tls, r->cacert))
		errx(2, "--%scacert %s: %s", r->prefix, r->cacert, io_error());
	if (!r->cert != !r->key)
		errx(2, "a client certificate needs both --%scert and --%skey", r->prefix,
		     r->prefix);
	if (r->cert && !SSL_CTX_use_certificate_chain_file(r->tls, r->cert))
		errx(2, "--%scert %s: %s", r->prefix, r->cert, io_error());
	if (r->key && (!SSL_CTX_use_PrivateKey_file(r->tls, r->key, SSL_FILETYPE_PEM) ||
		       !SSL_CTX_check_private_key(r->tls)))
		errx(2, "--%skey %s: %s", r->prefix, r->key, io_error());
}

static struct endpoint *endpoint_parse(struct remote *r, const char *url)
{
	struct endpoint *e = arena_get(&r->memory, sizeof(*e));
	struct bytes rest = bytes_of(url), host;
	uint64_t port;

	e->url = url;
	e->uses_tls = bytes_start(&rest, "https://") ||
		      (!bytes_start(&rest, "http://") && r->wants_tls);
	rest.len -= rest.len && rest.data[rest.len - 1] == '/';
	rest = arena_copy(&r->memory, rest.data, rest.len);
	e->authority = rest.data;
	if (!bytes_take(&rest, bytes_start(&rest, "[") ? "]:" : ":", &host) ||
	    raft_u64_parse(rest.data, &port) || !port || port > UINT16_MAX)
		errx(2, "%s \"%s\": [http[s]://]HOST:PORT is expected", r->role, url);
	e->host = host.len ? arena_copy(&r->memory, host.data, host.len).data : "localhost";
	e->port = rest.data;
	if (e->uses_tls && !r->tls)
		tls_prepare(r);
	return e;
}

/* Parses a comma-separated list of endpoints. The caller must set the TLS options of @r first. */
void endpoints_parse(struct remote *r, const char *text)
{
	char *rest = arena_print(&r->memory, "%s", text);

	while (rest) {
		rest += strspn(rest, " ");
		list_add(&r->endpoints, &r->memory, endpoint_parse(r, strsep(&rest, ",")));
	}
}

static void timeout_set(int fd, int64_t ms)
{
	struct timeval t = { ms / 1000, ms % 1000 * 1000 };

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof(t));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof(t));
}

static int tcp_connect(const struct endpoint *e, int64_t timeout_ms, const char **error)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *all;
	int fd = -1, result = getaddrinfo(e->host, e->port, &hints, &all);

	if (result) {
		*error = gai_strerror(result);
		return -1;
	}
	for (const struct addrinfo *a = all; a; a = a->ai_next) {
		fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd < 0) {
			*error = io_error();
			continue;
		}
		timeout_set(fd, timeout_ms);
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
		if (!connect(fd, a->ai_addr, a->ai_addrlen))
			break;
		*error = io_error();
		close(fd);
		fd = -1;
	}
	freeaddrinfo(all);
	return fd;
}

/* Returns NULL, or an error message. */
static const char *handshake(struct remote *r, const struct endpoint *e, BIO *bio)
{
	const char *error;
	SSL *ssl;

	BIO_get_ssl(bio, &ssl);
	if (!X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), e->host) &&
	    (!SSL_set1_host(ssl, e->host) || !SSL_set_tlsext_host_name(ssl, e->host)))
		return "invalid host name";
	errno = 0;
	if (BIO_do_handshake(bio) > 0)
		return NULL;
	error = io_error();
	if (r->skips_verify || SSL_get_verify_result(ssl) == X509_V_OK)
		return arena_print(&r->memory, "TLS handshake: %s", error);
	return arena_print(&r->memory, "its certificate: %s; check the address and --%scacert",
			   X509_verify_cert_error_string(SSL_get_verify_result(ssl)), r->prefix);
}

/* Returns a connection, or NULL after setting @error. */
BIO *dial(struct remote *r, const struct endpoint *e, const char **error)
{
	int fd = tcp_connect(e, r->dial_ms, error);
	BIO *bio, *tls;

	if (fd < 0)
		return NULL;
	bio = BIO_new_socket(fd, BIO_CLOSE);
	tls = e->uses_tls ? BIO_new_ssl(r->tls, 1) : NULL;
	if (!bio || (e->uses_tls && !tls))
		errx(1, "no memory for a connection");
	bio = BIO_push(tls, bio);
	*error = tls ? handshake(r, e, bio) : NULL;
	timeout_set(fd, r->command_ms);
	if (!*error)
		return bio;
	BIO_free_all(bio);
	return NULL;
}
