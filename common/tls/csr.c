/* Keys and certificate signing requests; see csr.h. */
#include "csr.h"
#include "tls_library.h"

static bool
names_add(GENERAL_NAMES *all, int kind, const struct slice *texts, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct buf text = { 0 };
		GENERAL_NAME *name;

		buf_put_slice(&text, texts[i]);
		name = libssl.a2i_GENERAL_NAME(
		    NULL, NULL, NULL, kind, buf_text(&text), 0);
		buf_deinit(&text);
		if (name == NULL || libssl.sk_GENERAL_NAME_push(all, name) <= 0)
			return (false);
	}
	return (true);
}

static bool
alternative_names_set(X509_REQ *request, const struct csr_names *n)
{
	GENERAL_NAMES *all = libssl.GENERAL_NAMES_new();
	X509_EXTENSIONS *extensions = NULL;
	bool is_set =
	    all != NULL &&
	    names_add(all, GEN_DNS, n->dns_names.items, n->dns_names.count) &&
	    names_add(
		all, GEN_IPADD, n->ip_addresses.items, n->ip_addresses.count) &&
	    names_add(all, GEN_URI, &n->uri, 1) &&
	    libssl.X509V3_add1_i2d(&extensions, NID_subject_alt_name, all, 0,
		X509V3_ADD_DEFAULT) == 1 &&
	    libssl.X509_REQ_add_extensions(request, extensions) == 1;

	libssl.sk_X509_EXTENSION_pop_free(
	    extensions, libssl.X509_EXTENSION_free);
	libssl.GENERAL_NAMES_free(all);
	return (is_set);
}

static bool
request_fill(X509_REQ *request, const struct csr_names *n, EVP_PKEY *key)
{
	X509_NAME *subject = libssl.X509_REQ_get_subject_name(request);

	return (libssl.X509_NAME_add_entry_by_NID(subject, NID_commonName,
		    MBSTRING_UTF8, n->common_name.data,
		    (int)n->common_name.size, -1, 0) == 1 &&
		alternative_names_set(request, n) &&
		libssl.X509_REQ_set_pubkey(request, key) == 1 &&
		libssl.X509_REQ_sign(request, key, libssl.EVP_sha256()) > 0);
}

/* Move what has been written to `pem` into the buffer. */
static bool
pem_take(BIO *pem, struct buf *out)
{
	size_t size = libssl.BIO_ctrl_pending(pem);

	return (libssl.BIO_read(pem, buf_extend(out, size), (int)size) > 0);
}

bool
csr_make(
    const struct csr_names *names, struct buf *key_pem, struct buf *request_pem)
{
	EVP_PKEY *key = libssl.EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509_REQ *request = libssl.X509_REQ_new();
	BIO *pem = libssl.BIO_new(libssl.BIO_s_mem());
	bool is_made = key != NULL && request != NULL && pem != NULL &&
		       request_fill(request, names, key) &&
		       libssl.PEM_write_bio_X509_REQ(pem, request) == 1 &&
		       pem_take(pem, request_pem) &&
		       libssl.PEM_write_bio_PrivateKey_traditional(
			   pem, key, NULL, NULL, 0, NULL, NULL) == 1 &&
		       pem_take(pem, key_pem);

	libssl.BIO_free(pem);
	libssl.X509_REQ_free(request);
	libssl.EVP_PKEY_free(key);
	libssl.ERR_clear_error();
	return (is_made);
}
