/* Certificates as Go's client treats them; see client_tls.h. */
#include "client_tls.h"

#include <arpa/inet.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "common/tls/tls_text.h"
#include "x509_library.h"

/* OpenSSL finds only files that are named after a hash in SSL_CERT_DIR, while
 * Go reads them all. */
static void
trust_system(SSL_CTX *context)
{
	const char *rest = getenv("SSL_CERT_DIR");

	libx509.SSL_CTX_set_default_verify_paths(context);
	while (rest != NULL && *rest != '\0') {
		size_t size = strcspn(rest, ":");
		struct buf pattern = { 0 };
		glob_t files = { 0 };

		buf_printf(&pattern, "%.*s/*", (int)size, rest);
		if (size > 0 && glob(buf_text(&pattern), 0, NULL, &files) == 0)
			for (size_t i = 0; i < files.gl_pathc; i++)
				libx509.SSL_CTX_load_verify_file(
				    context, files.gl_pathv[i]);
		globfree(&files);
		buf_deinit(&pattern);
		rest += size + (rest[size] == ':');
	}
	libssl.ERR_clear_error();
}

struct tls *
client_tls_new(const struct tls_files *files, struct buf *why)
{
	struct config_keys keys = { .tls_min_version = SLICE("tls12") };
	struct tls *tls;

	if (!x509_library_load(why))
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

static void
name_put(int type, const ASN1_STRING *name, struct buf *out)
{
	char text[INET6_ADDRSTRLEN] = "?";

	if (type == GEN_IPADD) {
		if (name->length == 4 || name->length == 16)
			inet_ntop(name->length == 4 ? AF_INET : AF_INET6,
			    name->data, text, sizeof(text));
		buf_put_text(out, text);
		return;
	}
	for (int i = 0; i < name->length; i++) {
		uint8_t c = name->data[i];

		buf_put_u8(out, c >= ' ' && c <= '~' ? c : '?');
	}
}

void
client_tls_put_names(const X509 *certificate, int type, struct buf *list)
{
	void *names = libssl.X509_get_ext_d2i(
	    certificate, NID_subject_alt_name, NULL, NULL);

	for (int i = 0; i < libssl.OPENSSL_sk_num(names); i++) {
		const GENERAL_NAME *one = libssl.OPENSSL_sk_value(names, i);

		if (one->type != type)
			continue;
		buf_put_text(list, list->size > 0 ? ", " : "");
		name_put(type,
		    type == GEN_DNS ? one->d.dNSName : one->d.iPAddress, list);
	}
	libssl.GENERAL_NAMES_free(names);
}

static void
wrong_address_put(const X509 *certificate, const char *address, struct buf *why)
{
	struct buf valid = { 0 };

	client_tls_put_names(certificate, GEN_IPADD, &valid);
	if (valid.size > 0)
		buf_printf(why, "x509: certificate is valid for %s, not %s",
		    buf_text(&valid), address);
	else
		buf_printf(why,
		    "x509: cannot validate certificate for %s because it "
		    "doesn't contain any IP SANs",
		    address);
	buf_deinit(&valid);
}

static bool
has_name(X509 *certificate, const char *name, struct buf *why)
{
	int found = libx509.X509_check_ip_asc(certificate, name, 0);
	size_t size = strlen(name);

	if (found == 0)
		wrong_address_put(certificate, name, why);
	if (found >= 0) /* the name is an IP address */
		return (found == 1);
	if (size > 1 && name[size - 1] == '.')
		size--;
	/* OpenSSL takes a leading dot for "any name below". */
	if (*name != '.' && libssl.X509_check_host(certificate, name, size,
				TLS_NAME_RULES, NULL) == 1)
		return (true);
	tls_text_certificate(
	    X509_V_ERR_HOSTNAME_MISMATCH, certificate, name, why);
	return (false);
}

bool
client_tls_verify(X509_STORE_CTX *chain, const char *name, struct buf *why)
{
	if (name != NULL &&
	    !has_name(libx509.X509_STORE_CTX_get0_cert(chain), name, why)) {
		libssl.X509_STORE_CTX_set_error(
		    chain, X509_V_ERR_HOSTNAME_MISMATCH);
		return (false);
	}
	if (libssl.X509_verify_cert(chain) == 1)
		return (true);
	tls_text_certificate(libssl.X509_STORE_CTX_get_error(chain),
	    libssl.X509_STORE_CTX_get_current_cert(chain), "", why);
	return (false);
}
