/* Makes a context of OpenSSL from the configuration; see tls.h. */
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "common/config/config_ciphers.h"
#include "common/data/log.h"
#include "tls.h"
#include "tls_library.h"
#include "tls_stream.h"
#include "tls_text.h"

/* Go's defaults in its order, without 3DES. */
#define CIPHERS                                                              \
	"ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20:ECDHE+AES128+SHA1:" \
	"ECDHE+AES256+SHA1:AES128-GCM-SHA256:AES256-GCM-SHA384:AES128-SHA:"  \
	"AES256-SHA"
#define CIPHERS_13                                                             \
	"TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_" \
	"SHA384"
/* Go's too. The large finite groups would let a client stall the event loop. */
#define GROUPS "X25519:P-256:P-384:P-521"

static BIO *
text_open(struct slice text)
{
	BIO *in = libssl.BIO_new_mem_buf(
	    text.size > 0 ? (const char *)text.data : "", (int)text.size);

	if (in == NULL)
		fatal("out of memory");
	return (in);
}

/* Without this, OpenSSL would ask for a password on the terminal. */
static int
no_password(char *password, int size, int is_writing, void *arg)
{
	(void)is_writing;
	(void)arg;
	if (size > 0)
		password[0] = '\0';
	return (-1);
}

/* Returns NULL at the end of the text, and sets *is_broken if that came early.
 */
static X509 *
certificate_next(BIO *in, bool *is_broken)
{
	X509 *one = libssl.PEM_read_bio_X509(in, NULL, no_password, NULL);

	*is_broken =
	    one == NULL &&
	    ERR_GET_REASON(libssl.ERR_peek_last_error()) != PEM_R_NO_START_LINE;
	return (one);
}

static bool
chain_use(struct tls *tls, struct slice text, struct buf *why)
{
	BIO *in = text_open(text);
	bool is_broken = false;
	X509 *one;

	while (!is_broken && (one = certificate_next(in, &is_broken)) != NULL) {
		struct wall end = tls_wall(libssl.X509_get0_notAfter(one));

		if (!tls->has_certificate ||
		    end.seconds < tls->certificate_end.seconds)
			tls->certificate_end = end;
		if (tls->has_certificate)
			is_broken = libssl.SSL_CTX_add1_chain_cert(
					tls->context, one) != 1;
		else
			is_broken = libssl.SSL_CTX_use_certificate(
					tls->context, one) != 1;
		tls->has_certificate = true;
		libssl.X509_free(one);
	}
	libssl.BIO_free(in);
	if (tls->has_certificate && !is_broken)
		return (true);
	buf_put_text(why, TLS_PAIR_FAILED);
	if (!is_broken && text.size > 0 &&
	    memmem(text.data, text.size, "PRIVATE KEY",
		strlen("PRIVATE KEY")) != NULL) {
		buf_put_text(why, "tls: failed to find certificate PEM data in "
				  "certificate input, but did find a private "
				  "key; PEM inputs may have been switched");
		return (false);
	}
	if (is_broken)
		tls_text_error(libssl.ERR_peek_last_error(), why);
	else
		buf_put_text(why, "tls: failed to find any PEM data");
	buf_put_text(why, " in certificate input");
	return (false);
}

static const char *
key_fault(struct slice text)
{
	static const char begin[] = "-----BEGIN ", key[] = "PRIVATE KEY-----";

	if (text.size == 0 ||
	    memmem(text.data, text.size, begin, sizeof(begin) - 1) == NULL)
		return ("failed to find any PEM data in key input");
	if (memmem(text.data, text.size, key, sizeof(key) - 1) == NULL)
		return ("found a certificate rather than a key in the PEM for "
			"the private key");
	return ("failed to parse private key");
}

static bool
key_use(const struct tls *tls, struct slice text, struct buf *why)
{
	BIO *in = text_open(text);
	EVP_PKEY *key =
	    libssl.PEM_read_bio_PrivateKey(in, NULL, no_password, NULL);
	bool is_used = key != NULL &&
		       libssl.SSL_CTX_use_PrivateKey(tls->context, key) == 1 &&
		       libssl.SSL_CTX_check_private_key(tls->context) == 1;

	if (!is_used)
		buf_printf(why, TLS_PAIR_FAILED "tls: %s",
		    key == NULL ? key_fault(text)
				: "private key does not match public key");
	libssl.EVP_PKEY_free(key);
	libssl.BIO_free(in);
	return (is_used);
}

/* Skips malformed certificates, as Go does. Returns whether any was added, and
 * raises *last to their latest end. */
static bool
store_fill(X509_STORE *store, struct slice text, struct wall *last)
{
	BIO *in = text_open(text);
	bool is_broken, has_any = false;
	X509 *one;

	libssl.X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
	while ((one = certificate_next(in, &is_broken)) != NULL ||
	       (is_broken && libssl.BIO_ctrl_pending(in) > 0)) {
		if (one != NULL &&
		    libssl.X509_STORE_add_cert(store, one) == 1) {
			struct wall end =
			    tls_wall(libssl.X509_get0_notAfter(one));

			if (end.seconds > last->seconds)
				*last = end;
			has_any = true;
		}
		libssl.X509_free(one);
	}
	libssl.BIO_free(in);
	return (has_any);
}

static void
authorities_use(struct tls *tls, const struct tls_files *files)
{
	struct wall end = { 0 };

	tls->has_authorities =
	    store_fill(libssl.SSL_CTX_get_cert_store(tls->context),
		files->authorities, &tls->authorities_end);
	if (files->connect_roots.size == 0)
		return;
	tls->connect_roots = libssl.X509_STORE_new();
	if (tls->connect_roots == NULL)
		fatal("out of memory");
	store_fill(tls->connect_roots, files->connect_roots, &end);
}

static bool
files_use(struct tls *tls, const struct config_keys *keys,
    const struct tls_files *files, struct buf *why)
{
	bool has_pair = tls_has_pair(keys) ||
			(files->certificate.size > 0 && files->key.size > 0);

	if (has_pair && (!chain_use(tls, files->certificate, why) ||
			    !key_use(tls, files->key, why)))
		return (false);
	authorities_use(tls, files);
	if (tls->has_authorities || !tls_has_authorities(keys))
		return (true);
	/* Consul prints the whole file here, which may be a private key. */
	if (keys->ca_file.size > 0)
		buf_printf(why, "Couldn't parse PEM in: %.*s",
		    SLICE_ARGS(keys->ca_file));
	else
		buf_put_text(why, "Error loading from CAPath: no CAs found");
	return (false);
}

static bool
versions_use(const struct tls *tls, SSL_CTX *context)
{
	char groups[] = GROUPS;

	/* Versions before 1.2 sign with SHA-1, which needs level 0. */
	libssl.SSL_CTX_set_security_level(
	    context, tls->min_version < TLS1_2_VERSION ? 0 : 1);
	return (libssl.SSL_CTX_set_min_proto_version(
		    context, tls->min_version) == 1 &&
		libssl.SSL_CTX_set_cipher_list(
		    context, (const char *)tls->ciphers.data) == 1 &&
		libssl.SSL_CTX_set_ciphersuites(context, CIPHERS_13) == 1 &&
		libssl.SSL_CTX_set1_groups_list(context, groups) == 1);
}

static void
keys_use(struct tls *tls, const struct config_keys *keys)
{
	struct slice names = keys->tls_cipher_suites;
	const struct config_cipher *cipher;

	tls->verifies_https =
	    keys->verify_incoming || keys->verify_incoming_https;
	tls->verifies_rpc = keys->verify_incoming || keys->verify_incoming_rpc;
	tls->min_version = tls_min_version(keys);
	while ((cipher = config_cipher_next(&names)) != NULL)
		buf_printf(&tls->ciphers, "%s:", cipher->openssl_name);
	if (tls->ciphers.size == 0)
		buf_put_text(&tls->ciphers, CIPHERS);
	buf_put_u8(&tls->ciphers, '\0');
	if (!versions_use(tls, tls->context))
		fatal("libssl lacks the versions or ciphers of TLS");
	if (keys->tls_prefer_server_cipher_suites)
		libssl.SSL_CTX_set_options(
		    tls->context, SSL_OP_CIPHER_SERVER_PREFERENCE);
}

struct tls *
tls_new(const struct config_keys *keys, const struct tls_files *files,
    struct buf *why)
{
	struct tls *tls;
	bool is_usable;

	if (!tls_library_load(why))
		return (NULL);
	tls = xcalloc(1, sizeof(*tls));
	tls->context = libssl.SSL_CTX_new(libssl.TLS_method());
	if (tls->context == NULL)
		fatal("out of memory");
	keys_use(tls, keys);
	tls_streams_prepare(tls);
	is_usable = files_use(tls, keys, files, why);
	libssl.ERR_clear_error();
	if (is_usable)
		return (tls);
	tls_free(tls);
	return (NULL);
}

void
tls_free(struct tls *tls)
{
	if (tls == NULL)
		return;
	libssl.SSL_CTX_free(tls->context);
	libssl.X509_STORE_free(tls->connect_roots);
	buf_deinit(&tls->ciphers);
	free(tls);
}

bool
tls_lend(const struct tls *tls, SSL_CTX *to)
{
	STACK_OF(X509) *chain = NULL;
	SSL_CTX *from = tls->context;

	if (!versions_use(tls, to))
		return (false);
	/* libcurl may later replace the ordinary store by one that it has
	 * cached. */
	if (tls->has_authorities &&
	    libssl.SSL_CTX_set1_verify_cert_store(
		to, libssl.SSL_CTX_get_cert_store(from)) != 1)
		return (false);
	if (!tls->has_certificate)
		return (true);
	return (libssl.SSL_CTX_get0_chain_certs(from, &chain) == 1 &&
		libssl.SSL_CTX_use_cert_and_key(to,
		    libssl.SSL_CTX_get0_certificate(from),
		    libssl.SSL_CTX_get0_privatekey(from), chain, 1) == 1);
}
