/*
 * TLS of checks by the rules of Go's client: servers with TLS 1.0 and later,
 * and the certificates that SSL_CERT_FILE and SSL_CERT_DIR name; see prober.h.
 *
 * Source  Go 1.14, crypto/tls and crypto/x509, loadSystemRoots
 */
#include <dirent.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/data/log.h"
#include "common/daemon/configuration.h"
#include "common/data/hash.h"
#include "common/tls/tls.h"
#include "common/tls/tls_library.h"
#include "common/tls/tls_text.h"
#include "prober.h"

#define SYSTEM_CERTIFICATES "/etc/ssl/certs"

static X509_STORE *trusted; /* NULL: those of the system alone */

/* Add all certificates of a file, except malformed ones. Returns their
 * number. */
static size_t
file_load(const char *path)
{
	struct stat st;
	BIO *in = NULL;
	size_t count = 0;
	bool is_over;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		in = BIO_new_file(path, "r");
	for (is_over = in == NULL; !is_over;) {
		X509 *certificate = PEM_read_bio_X509(in, NULL, NULL, NULL);

		if (certificate != NULL &&
		    X509_STORE_add_cert(trusted, certificate) == 1)
			count++;
		is_over =
		    certificate == NULL &&
		    (BIO_eof(in) || ERR_GET_REASON(ERR_peek_last_error()) ==
					PEM_R_NO_START_LINE);
		X509_free(certificate);
		ERR_clear_error();
	}
	BIO_free(in);
	return (count);
}

static size_t
folder_load(const char *path)
{
	DIR *folder = opendir(path);
	const struct dirent *entry;
	size_t count = 0;
	char file[4096];

	while (folder != NULL && (entry = readdir(folder)) != NULL)
		if (snprintf(file, sizeof(file), "%s/%s", path, entry->d_name) <
		    (int)sizeof(file))
			count += file_load(file);
	if (folder != NULL)
		closedir(folder);
	return (count);
}

/* Add the certificates in these folders, which are separated by colons. Returns
 * their number. */
static size_t
folders_load(const char *paths)
{
	char path[4096];
	size_t count = 0;

	while (*paths != '\0') {
		size_t size = strcspn(paths, ":");

		if (size > 0 && size < sizeof(path)) {
			memcpy(path, paths, size);
			path[size] = '\0';
			count += folder_load(path);
		}
		paths += size;
		paths += *paths == ':' ? 1 : 0;
	}
	return (count);
}

static bool
variable_load(const char *name, size_t (*load)(const char *))
{
	const char *value = getenv(name);

	if (value == NULL || *value == '\0')
		return (false);
	if (load(value) == 0)
		log_warn("agent",
		    "No certificates that checks can read in a variable",
		    "variable=%s value=%s", name, value);
	return (true);
}

/* SSL_CERT_FILE and SSL_CERT_DIR each replace one of the system's two sources
 * of certificates. Unless both are set, those of the system are trusted as
 * well. */
void
tls_certificates_load(void)
{
	struct buf why = { 0 };
	bool has_file, has_folders;

	if (!tls_library_load(&why))
		fatal("%s", buf_text(&why));
	trusted = X509_STORE_new();
	if (trusted == NULL)
		fatal("out of memory");
	has_file = variable_load("SSL_CERT_FILE", file_load);
	has_folders = variable_load("SSL_CERT_DIR", folders_load);
	if (has_file != has_folders)
		(void)X509_STORE_load_path(trusted, SYSTEM_CERTIFICATES);
	if (has_file || has_folders) {
		X509_STORE_set_flags(trusted,
		    X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN);
		return;
	}
	X509_STORE_free(trusted);
	trusted = NULL;
}

/* Refuse certificates signed with MD5, which can be forged but which security
 * level 0 accepts. Trusted certificates and the last of the chain are exempt,
 * because nobody relies on their signatures. */
static int
chain_verify(X509_STORE_CTX *context, void *arg)
{
	const STACK_OF(X509) * chain;
	int count, digest;
	struct probe *probe = arg;

	if (X509_verify_cert(context) <= 0) {
		if (probe->request.tls_name.size > 0 &&
		    !probe->request.check.tls_skip_verify)
			tls_text_certificate(X509_STORE_CTX_get_error(context),
			    X509_STORE_CTX_get_current_cert(context),
			    probe_text_of(probe, probe->request.tls_name),
			    &probe->tls_fault);
		return (0);
	}
	chain = X509_STORE_CTX_get0_chain(context);
	count = X509_STORE_CTX_get_num_untrusted(context);
	for (int i = 0; i < count && i < sk_X509_num(chain) - 1; i++) {
		if (X509_get_signature_info(sk_X509_value(chain, i), &digest,
			NULL, NULL, NULL) == 1 &&
		    digest != NID_md5)
			continue;
		X509_STORE_CTX_set_error(context, X509_V_ERR_CA_MD_TOO_WEAK);
		return (0);
	}
	return (1);
}

/* Returns the agent's TLS as this request has it, or NULL and `tls_fault`. */
static const struct tls *
agent_tls(struct probe *probe)
{
	static struct tls *cached;
	static uint64_t cached_hash;
	const struct probe_request *q = &probe->request;
	const struct tls_files files = tls_files_of(buf_slice(&probe->input));
	struct config_keys keys = { .tls_cipher_suites = q->tls_ciphers };
	uint64_t hash = hash_bytes(slice_hash(q->tls_ciphers), q->tls_paths) ^
			slice_hash(buf_slice(&probe->input));

	if (cached == NULL || hash != cached_hash) {
		configuration_paths_get(q->tls_paths, &keys);
		tls_free(cached);
		cached = tls_new(&keys, &files, &probe->tls_fault);
		cached_hash = hash;
	}
	return (cached);
}

static bool
agent_tls_use(struct probe *probe, SSL_CTX *context)
{
	X509_VERIFY_PARAM *rules = SSL_CTX_get0_param(context);
	const char *name = probe_text_of(probe, probe->request.tls_name);
	const struct tls *tls = agent_tls(probe);

	X509_VERIFY_PARAM_set_hostflags(rules, TLS_NAME_RULES);
	return (tls != NULL && tls_lend(tls, context) &&
		(X509_VERIFY_PARAM_set1_ip_asc(rules, name) == 1 ||
		    X509_VERIFY_PARAM_set1_host(rules, name, 0) == 1));
}

/* Note the server's alert, and replace the name that libcurl is about to send,
 * for which it has no option. */
static void
on_step(const SSL *ssl, int step, int alert)
{
	struct probe *probe = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
	union {
		const SSL *given;
		SSL *writable;
	} own = { ssl };

	if (step == SSL_CB_HANDSHAKE_START && probe->request.tls_name.size > 0)
		SSL_set_tlsext_host_name(own.writable,
		    probe_text_of(probe, probe->request.tls_name));
	if (step == SSL_CB_READ_ALERT && alert >> 8 == SSL3_AL_FATAL)
		tls_text_error(ERR_PACK(ERR_LIB_SSL, 0,
				   SSL_AD_REASON_OFFSET + (alert & 0xff)),
		    &probe->tls_fault);
}

/* OpenSSL 3 allows TLS 1.0 and 1.1, and SHA-1 in certificates, at security
 * level 0 only, and expects secure renegotiation, which old servers lack. */
static CURLcode
on_context(CURL *easy, void *context, void *arg)
{
	SSL_CTX *tls = context;
	struct probe *probe = arg;

	(void)easy;
	SSL_CTX_set_security_level(tls, 0);
	SSL_CTX_set_options(tls, SSL_OP_LEGACY_SERVER_CONNECT);
	SSL_CTX_set_cert_verify_callback(tls, chain_verify, probe);
	SSL_CTX_set_app_data(tls, probe);
	SSL_CTX_set_info_callback(tls, on_step);
	if (SSL_CTX_set_min_proto_version(tls, TLS1_VERSION) != 1)
		return (CURLE_SSL_CONNECT_ERROR);
	if (trusted != NULL)
		SSL_CTX_set1_cert_store(tls, trusted);
	if (probe->request.tls_name.size > 0 && !agent_tls_use(probe, tls))
		return (CURLE_SSL_CONNECT_ERROR);
	return (CURLE_OK);
}

void
tls_set(struct probe *probe)
{
	long verify = probe->request.check.tls_skip_verify ? 0L : 1L;
	CURL *easy = probe->easy;
	bool is_agents = probe->request.tls_name.size > 0;
	bool has_authorities =
	    is_agents &&
	    tls_files_of(buf_slice(&probe->input)).authorities.size > 0;

	curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, verify);
	curl_easy_setopt(
	    easy, CURLOPT_SSL_VERIFYHOST, is_agents ? 0 : 2 * verify);
	curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_context);
	curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, probe);
	if (trusted == NULL && !has_authorities)
		return;
	curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
	curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
}
