/* Certificates as Go's client treats them; see client_tls.h. */
#include "client_tls.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/openssl_library.h"
#include "common/tls/tls_pem.h"

/* OpenSSL reads the two variables too, but finds only files that are named
 * after a hash in SSL_CERT_DIR, and stops at a malformed block. */
static void
trust_system(SSL_CTX *context)
{
	X509_STORE *store = openssl.SSL_CTX_get_cert_store(context);
	const char *file = getenv("SSL_CERT_FILE");
	const char *folders = getenv("SSL_CERT_DIR");
	struct buf text = { 0 };

	if (file != NULL)
		tls_system_file_read(file, &text);
	if (text.size > 0)
		openssl.SSL_CTX_set_default_verify_dir(context);
	else
		openssl.SSL_CTX_set_default_verify_paths(context);
	if (folders != NULL)
		tls_system_folders_read(folders, &text);
	tls_pem_trust(store, buf_slice(&text));
	buf_deinit(&text);
	openssl.ERR_clear_error();
}

struct tls *
client_tls_new(const struct tls_files *files, struct buf *why)
{
	struct config_tls keys = { .tls_min_version = SLICE("tls12") };
	struct tls *tls;

	if (!openssl_load_ssl(why))
		return (NULL);
	if (files->certificate.size > 0) {
		keys.cert_file = SLICE("-client-cert");
		keys.key_file = SLICE("-client-key");
	}
	tls = tls_new(&keys, files, why);
	if (tls == NULL &&
	    slice_starts_with(buf_slice(why), SLICE(TLS_PAIR_FAILED)))
		buf_drop_front(why, strlen(TLS_PAIR_FAILED));
	if (tls != NULL && files->authorities.size == 0)
		trust_system(tls->context);
	return (tls);
}
