// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * tls.c - TLS by OpenSSL, with client certificates.
 *
 * A helper process rereads the certificate files every second, and sends them when they differ.
 * New connections then use them.  Files that are unusable, perhaps because only one of a pair has
 * been replaced so far, leave the previous ones in force.
 */
#include <ctype.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "net.h"

#define FILE_MAX	(16 << 20)
#define READ_STEP	16384
#define RELOAD_MS	1000
#define HANDSHAKE_MS	30000
#define DER_SEQUENCE	(V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE)

/* The contents of all files follow each other in @data. */
struct bundle {
	struct {
		int len, error;
	} file[TLS_FILES];
	struct buffer data;
};

struct config {
	SSL_CTX *context;
	struct stack_st_X509_CRL *crls;
};

static struct config current;
static struct bundle loaded;

/* --- Configuration -------------------------------------------------------- */

static const char *openssl_error(void)
{
	return ERR_reason_error_string(ERR_peek_error()) ?: "unknown error";
}

static bool pem_ended_cleanly(void)
{
	return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

static const char *certificates_load(SSL_CTX *context, BIO *in,
				     bool (*add)(SSL_CTX *context, struct x509_st *cert))
{
	bool found = false;
	X509 *cert;

	while ((cert = PEM_read_bio_X509(in, NULL, NULL, ""))) {
		found = add(context, cert);
		X509_free(cert);
		if (!found)
			return openssl_error();
	}
	return found && pem_ended_cleanly() ? NULL : "expected certificates in PEM format";
}

static bool chain_add(SSL_CTX *context, X509 *cert)
{
	if (SSL_CTX_get0_certificate(context))
		return SSL_CTX_add1_chain_cert(context, cert);
	return SSL_CTX_use_certificate(context, cert);
}

static const char *chain_load(struct config *config, BIO *in)
{
	return certificates_load(config->context, in, chain_add);
}

static const char *key_load(struct config *config, BIO *in)
{
	/* The empty passphrase prevents a prompt. */
	EVP_PKEY *key = PEM_read_bio_PrivateKey(in, NULL, NULL, "");
	bool matches;

	if (!key)
		return "expected an unencrypted private key in PEM format";
	matches = SSL_CTX_use_PrivateKey(config->context, key) &&
		  SSL_CTX_check_private_key(config->context);
	EVP_PKEY_free(key);
	return matches ? NULL : "the key does not match the certificate of --cert-file";
}

/*
 * Treat a CRL as a plain deny list, as etcd does. OpenSSL's own CRL check would refuse all clients
 * once the CRL has expired.
 */
static int revocation_check(int valid, X509_STORE_CTX *chain)
{
	X509 *cert = X509_STORE_CTX_get_current_cert(chain);
	X509_REVOKED *entry;
	int i;

	for (i = 0; valid && i < sk_X509_CRL_num(current.crls); i++) {
		if (X509_CRL_get0_by_cert(sk_X509_CRL_value(current.crls, i), &entry, cert) == 1) {
			X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REVOKED);
			return 0;
		}
	}
	return valid;
}

/*
 * Like etcd, judge a certificate's purpose only by its extended key usage. If the certificate lacks
 * that extension, OpenSSL reports every usage as allowed.
 */
static int certificate_check(int valid, X509_STORE_CTX *chain)
{
	X509 *cert = X509_STORE_CTX_get_current_cert(chain);

	if (!valid && X509_STORE_CTX_get_error(chain) == X509_V_ERR_INVALID_PURPOSE &&
	    X509_get_extended_key_usage(cert) & (XKU_SSL_CLIENT | XKU_ANYEKU)) {
		X509_STORE_CTX_set_error(chain, X509_V_OK);
		valid = 1;
	}
	return revocation_check(valid, chain);
}

/* Without key ids, only the signature tells two CAs of the same name apart. */
static int issuer_check(X509_STORE_CTX *chain, X509 *cert, X509 *issuer)
{
	bool issued;

	(void)chain;
	ERR_set_mark();
	issued = X509_check_issued(issuer, cert) == X509_V_OK &&
		 X509_verify(cert, X509_get0_pubkey(issuer)) == 1;
	ERR_pop_to_mark();
	return issued;
}

static bool authority_add(SSL_CTX *context, X509 *cert)
{
	return X509_STORE_add_cert(SSL_CTX_get_cert_store(context), cert) &&
	       SSL_CTX_add_client_CA(context, cert);
}

static const char *authorities_load(struct config *config, BIO *in)
{
	SSL_CTX_set_verify(config->context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
			   certificate_check);
	X509_STORE_set_check_issued(SSL_CTX_get_cert_store(config->context), issuer_check);
	/* An intermediate CA can be trusted without its root, as in etcd. */
	X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(config->context), X509_V_FLAG_PARTIAL_CHAIN);
	return certificates_load(config->context, in, authority_add);
}

/* Parses the list at the start of @rest, in either format, and advances @rest past it. */
static X509_CRL *crl_take(struct bytes *rest, bool is_pem)
{
	BIO *in = BIO_new_mem_buf(rest->data, rest->len);
	const unsigned char *next = (const unsigned char *)rest->data;
	X509_CRL *crl = is_pem ? PEM_read_bio_X509_CRL(in, NULL, NULL, "") :
				 d2i_X509_CRL(NULL, &next, rest->len);
	size_t len = is_pem ? rest->len - BIO_pending(in) : (size_t)((char *)next - rest->data);

	BIO_free(in);
	if (crl)
		*rest = (struct bytes){ rest->data + len, rest->len - len };
	return crl;
}

/* Skips only text between the lists, because other bytes may be a damaged list in DER format. */
static const char *crls_load(struct config *config, BIO *in)
{
	static const char expected[] = "expected a revocation list in PEM or DER format";
	struct bytes rest;

	rest.len = BIO_get_mem_data(in, &rest.data);
	while (rest.len) {
		unsigned char first = *rest.data;
		struct bytes ahead = rest;
		bool is_pem = bytes_start(&ahead, "-----BEGIN " PEM_STRING_X509_CRL "-----");
		X509_CRL *crl = is_pem || first == DER_SEQUENCE ? crl_take(&rest, is_pem) : NULL;

		if (crl && !sk_X509_CRL_push(config->crls, crl))
			errx(1, "out of memory");
		if (crl)
			continue;
		if (is_pem || (iscntrl(first) && !isspace(first)))
			return expected;
		rest = (struct bytes){ rest.data + 1, rest.len - 1 };
	}
	return sk_X509_CRL_num(config->crls) ? NULL : expected;
}

static const struct {
	const char *option;
	const char *(*load)(struct config *config, BIO *in);
} loaders[TLS_FILES] = {
	[TLS_CERT] = { "--cert-file", chain_load },
	[TLS_KEY] = { "--key-file", key_load },
	[TLS_CA] = { "--trusted-ca-file", authorities_load },
	[TLS_CRL] = { "--client-crl-file", crls_load },
};

/* Prefer HTTP/2: a proxy that also offers HTTP/1.1 can forward gRPC only over HTTP/2. */
static int alpn_select(SSL *ssl, const unsigned char **out, unsigned char *out_len,
		       const unsigned char *offered, unsigned int len, void *arg)
{
	static const unsigned char preferred[] = "\x02h2\x08http/1.1";

	(void)ssl;
	(void)arg;
	if (SSL_select_next_proto((unsigned char **)out, out_len, preferred, sizeof(preferred) - 1,
				  offered, len) != OPENSSL_NPN_NEGOTIATED)
		return SSL_TLSEXT_ERR_NOACK;
	return SSL_TLSEXT_ERR_OK;
}

/*
 * Translates --cipher-suites from IANA names to OpenSSL names. As in etcd, the name of a ChaCha20
 * suite may omit the suffix "_SHA256".
 */
static void cipher_suites_set(SSL_CTX *context)
{
	struct arena memory = {};
	const char *list = "";
	size_t i;

	for (i = 0; i < net_options.cipher_suites.n; i++) {
		const char *given = net_options.cipher_suites.at[i];
		const char *name = OPENSSL_cipher_name(given);

		if (!strcmp(name, "(NONE)") && strstr(given, "POLY1305"))
			name = OPENSSL_cipher_name(arena_print(&memory, "%s_SHA256", given));
		if (!strcmp(name, "(NONE)"))
			errx(2, "--cipher-suites: %s is not the IANA name of a suite", given);
		list = arena_print(&memory, "%s:%s", list, name);
	}
	if (!SSL_CTX_set_cipher_list(context, *list ? list : "ECDHE+AESGCM:ECDHE+CHACHA20"))
		errx(2, "--cipher-suites: none is for TLS 1.2; use --tls-min-version TLS1.3");
	arena_free(&memory);
}

static struct config config_new(void)
{
	struct config config = { SSL_CTX_new(TLS_server_method()), sk_X509_CRL_new_null() };
	SSL_CTX *context = config.context;

	if (!context || !config.crls)
		errx(1, "cannot initialize OpenSSL: %s", openssl_error());
	SSL_CTX_set_min_proto_version(context,
				      net_options.tls13_only ? TLS1_3_VERSION : TLS1_2_VERSION);
	/* A resumed session would skip the check of an expired or revoked certificate. */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_num_tickets(context, 0);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION |
			    SSL_OP_IGNORE_UNEXPECTED_EOF);
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS |
			 SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
	SSL_CTX_set_alpn_select_cb(context, alpn_select, NULL);
	cipher_suites_set(context);
	return config;
}

static void config_free(struct config *config)
{
	SSL_CTX_free(config->context);
	sk_X509_CRL_pop_free(config->crls, X509_CRL_free);
}

/* When the certificate of @config expires, in seconds since 1970.  0 if it has none. */
static time_t config_expiry(const struct config *config)
{
	struct tm end;

	if (!config->context ||
	    !ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(config->context)), &end))
		return 0;
	return timegm(&end);
}

static bool has_expired(const struct config *config)
{
	return config_expiry(config) < time(NULL);
}

/* Activates the certificates in @b, or reports why they cannot be used. */
static bool config_install(const struct bundle *b)
{
	struct config config = config_new();
	const char *data = b->data.data, *error;
	BIO *in;
	int i;

	for (i = 0; i < TLS_FILES; data += b->file[i++].len) {
		if (!net_options.tls_files[i])
			continue;
		ERR_clear_error();
		in = BIO_new_mem_buf(data, b->file[i].len);
		error = b->file[i].error ? strerror(b->file[i].error) :
					   loaders[i].load(&config, in);
		BIO_free(in);
		/* If no valid certificate is in use, an expired one must not hold up a new CRL. */
		if (!error && i == TLS_CERT && has_expired(&config) && !has_expired(&current))
			error = "the certificate has expired";
		if (error) {
			warnx("%s %s: %s%s", loaders[i].option, net_options.tls_files[i], error,
			      current.context ? "; keeping the previous certificates" : "");
			config_free(&config);
			return false;
		}
	}
	config_free(&current);
	current = config;
	if (has_expired(&current))
		warnx("--cert-file %s: the certificate has expired",
		      net_options.tls_files[TLS_CERT]);
	return true;
}

/* When the server's certificate expires, in seconds since 1970.  0 without TLS. */
double tls_expiry(void)
{
	return config_expiry(&current);
}

/* --- Reloading ------------------------------------------------------------ */

/* Returns 0 or an errno. */
static int file_append(struct buffer *b, const char *path)
{
	int error, fd = open(path, O_RDONLY | O_CLOEXEC);
	size_t limit = b->end + FILE_MAX;
	ssize_t n;

	if (fd < 0)
		return errno;
	while ((n = read(fd, buffer_room(b, READ_STEP), READ_STEP)) > 0 && b->end < limit)
		b->end += n;
	error = n < 0 ? errno : n ? EFBIG : 0;
	close(fd);
	return error;
}

static struct bundle bundle_read(void)
{
	struct bundle b = {};
	int i;

	for (i = 0; i < TLS_FILES; i++) {
		size_t start = b.data.end;

		if (net_options.tls_files[i])
			b.file[i].error = file_append(&b.data, net_options.tls_files[i]);
		b.file[i].len = b.data.end - start;
	}
	return b;
}

static void reloader_run(int socket)
{
	struct pollfd daemon = { socket, POLLIN };

	while (poll(&daemon, 1, RELOAD_MS) <= 0) {
		struct bundle b = bundle_read();

		if (memcmp(b.file, loaded.file, sizeof(b.file)) ||
		    bytes_compare(buffer_bytes(&b.data), buffer_bytes(&loaded.data))) {
			helper_send(socket, b.file, sizeof(b.file));
			helper_send(socket, b.data.data, b.data.end);
		}
		buffer_free(&loaded.data);
		loaded = b;
	}
}

static void reloader_ready(struct event_source *reloader, unsigned int events)
{
	struct bundle b = {};
	size_t i, len = 0;

	(void)events;
	helper_receive(reloader->fd, b.file, sizeof(b.file));
	for (i = 0; i < TLS_FILES; i++)
		len += b.file[i].len;
	helper_receive(reloader->fd, buffer_room(&b.data, len + 1), len);
	if (config_install(&b))
		warnx("reloaded the certificates");
	buffer_free(&b.data);
}

/* Is a file missing or empty?  It may still be written, as by an agent for secrets. */
static bool bundle_is_incomplete(const struct bundle *b)
{
	for (int i = 0; i < TLS_FILES; i++)
		if (net_options.tls_files[i] && !b->file[i].len &&
		    (!b->file[i].error || b->file[i].error == ENOENT))
			return true;
	return false;
}

void tls_init(void)
{
	static struct event_source reloader = { .ready = reloader_ready };

	loaded = bundle_read();
	if (!config_install(&loaded))
		exit(bundle_is_incomplete(&loaded) ? 1 : 2);
	helper_start(&reloader, "(certificates)", reloader_run);
	buffer_free(&loaded.data);
}

/* --- Connections ---------------------------------------------------------- */

void tls_accept(struct client *c)
{
	c->tls = SSL_new(current.context);
	if (!c->tls || !SSL_set_fd(c->tls, c->socket.fd))
		errx(1, "cannot start a TLS connection: %s", openssl_error());
	SSL_set_accept_state(c->tls);
	c->deadline = now_ms + HANDSHAKE_MS;
}

static void failure_log(struct client *c)
{
	long verdict = SSL_get_verify_result(c->tls);
	int reason = ERR_GET_REASON(ERR_peek_error());
	char text[160];

	if (verdict != X509_V_OK)
		snprintf(text, sizeof(text), "TLS: client certificate: %s",
			 X509_verify_cert_error_string(verdict));
	else if (reason == SSL_R_HTTP_REQUEST || reason == SSL_R_WRONG_VERSION_NUMBER)
		snprintf(text, sizeof(text), "plaintext on a TLS port: the client must use https://");
	else
		snprintf(text, sizeof(text), "TLS: %s", openssl_error());
	client_log(c, text);
}

/* Handles a read or a write that has transferred nothing. */
static void io_stopped(struct client *c)
{
	int error = SSL_get_error(c->tls, 0);

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
		return;
	if (error == SSL_ERROR_SSL)
		failure_log(c);
	/* An orderly close lets the client read the alert that explains a failed handshake. */
	if (error == SSL_ERROR_SSL && !c->by)
		c->closing = true;
	else
		client_abort(c, NULL);
}

/*
 * Reads only while @to has room for a whole TLS record. The rest of a partly read record would stay
 * inside OpenSSL, where epoll cannot see it.
 */
size_t tls_read(struct client *c, char *to, size_t room)
{
	size_t n, done = 0;

	ERR_clear_error();
	for (; room - done >= SSL3_RT_MAX_PLAIN_LENGTH; done += n) {
		if (!SSL_read_ex(c->tls, to + done, room - done, &n)) {
			io_stopped(c);
			break;
		}
	}
	if (!c->over_limit && SSL_is_init_finished(c->tls))
		c->deadline = 0;
	return done;
}

size_t tls_write(struct client *c, struct bytes data)
{
	size_t n, done = 0;

	ERR_clear_error();
	for (; done < data.len && done < MESSAGE_MAX; done += n) {
		if (!SSL_write_ex(c->tls, data.data + done, data.len - done, &n)) {
			io_stopped(c);
			break;
		}
	}
	return done;
}

bool tls_wants_write(const struct client *c)
{
	return SSL_want_write(c->tls);
}

void tls_shutdown(struct client *c)
{
	if (SSL_is_init_finished(c->tls))
		SSL_shutdown(c->tls);
}

void tls_free(struct client *c)
{
	SSL_free(c->tls);
}
