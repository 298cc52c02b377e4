/* Keys, signatures and digests; see pki.h. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/openssl_library.h"
#include "common/base/xmalloc.h"
#include "common/codec/pem.h"
#include "common/codec/secret.h"
#include "pki.h"

struct pki_key {
	EVP_PKEY *pair;	 /* owned */
	uint8_t *public; /* owned; DER */
	size_t public_size;
};

enum err
pki_load(struct buf *why)
{
	if (!openssl_load_crypto(why))
		return (ERR_UNAVAILABLE);
	/* A worker may still use the library when the process exits. */
	openssl.OPENSSL_init_crypto(
	    OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_ATEXIT, NULL);
	return (ERR_OK);
}

/* --- Keys. --- */

/* Takes the pair, which may be NULL. */
static struct pki_key *
key_of_pair(EVP_PKEY *pair)
{
	int type =
	    pair == NULL ? EVP_PKEY_NONE : openssl.EVP_PKEY_get_base_id(pair);
	uint8_t *public = NULL;
	struct pki_key *key;
	int size = 0;

	if (type == EVP_PKEY_EC || type == EVP_PKEY_RSA)
		size = openssl.i2d_PUBKEY(pair, &public);
	openssl.ERR_clear_error();
	if (size <= 0) {
		openssl.EVP_PKEY_free(pair);
		return (NULL);
	}
	key = xmalloc(sizeof(*key));
	*key = (struct pki_key){ pair, public, (size_t)size };
	return (key);
}

struct pki_key *
pki_key_new(struct slice type, int64_t bits)
{
	char curve[16];

	if (slice_is(type, "rsa"))
		return (key_of_pair(openssl.EVP_PKEY_Q_keygen(
		    NULL, NULL, "RSA", (size_t)bits)));
	snprintf(curve, sizeof(curve), "P-%d", (int)bits);
	return (
	    key_of_pair(openssl.EVP_PKEY_Q_keygen(NULL, NULL, "EC", curve)));
}

struct pki_key *
pki_key_read(struct slice pem)
{
	struct pem_block block = { 0 };
	EVP_PKEY *pair = NULL;

	if (pem_next_key(&pem, &block) && !block.is_encrypted)
		pair = openssl.d2i_AutoPrivateKey(NULL,
		    &(const uint8_t *){ block.der.data }, (long)block.der.size);
	secret_wipe(&block.der);
	return (key_of_pair(pair));
}

void
pki_key_free(struct pki_key *key)
{
	if (key == NULL)
		return;
	openssl.EVP_PKEY_free(key->pair);
	openssl.OPENSSL_clear_free(key->public, key->public_size);
	free(key);
}

bool
pki_key_is_rsa(const struct pki_key *key)
{
	return (openssl.EVP_PKEY_get_base_id(key->pair) == EVP_PKEY_RSA);
}

struct slice
pki_key_pem(const struct pki_key *key, struct arena *arena)
{
	uint8_t *der = NULL;
	int size = openssl.i2d_PrivateKey(key->pair, &der);
	struct slice pem;

	assert(size > 0);
	pem =
	    x509_pem(pki_key_is_rsa(key) ? "RSA PRIVATE KEY" : "EC PRIVATE KEY",
		slice(der, (size_t)size), arena);
	openssl.OPENSSL_clear_free(der, (size_t)size);
	return (pem);
}

struct slice
pki_key_public(const struct pki_key *key)
{
	return (slice(key->public, key->public_size));
}

/* --- Signatures. --- */

static struct slice
sign(const struct pki_key *key, const char *label, struct slice body,
    struct arena *arena)
{
	size_t size = (size_t)openssl.EVP_PKEY_get_size(key->pair);
	uint8_t *signature = arena_alloc(arena, size);
	EVP_MD_CTX *context = openssl.EVP_MD_CTX_new();
	bool is_signed = context != NULL &&
			 openssl.EVP_DigestSignInit_ex(context, NULL, "SHA256",
			     NULL, NULL, key->pair, NULL) == 1 &&
			 openssl.EVP_DigestSign(context, signature, &size,
			     body.data, body.size) == 1;

	openssl.EVP_MD_CTX_free(context);
	openssl.ERR_clear_error();
	if (!is_signed)
		return (SLICE(""));
	body = x509_signed(
	    body, pki_key_is_rsa(key), slice(signature, size), arena);
	return (x509_pem(label, body, arena));
}

struct slice
pki_request(const struct pki_key *key, const struct spiffe_id *id,
    const struct slice_list *dns_names, const struct slice_list *addresses,
    struct arena *arena)
{
	struct slice uri = spiffe_uri(id, arena);
	struct x509 x = {
		.subject = x509_subject(spiffe_common_name(id, arena), arena),
		.public_key = pki_key_public(key),
		.uris = { &uri, 1 },
		.role =
		    id->kind == SPIFFE_AUTHORITY ? X509_AUTHORITY : X509_LEAF,
	};

	if (dns_names != NULL)
		x.dns_names = *dns_names;
	if (addresses != NULL)
		x.addresses = *addresses;
	return (sign(key, X509_REQUEST, x509_request_body(&x, arena), arena));
}

struct slice
pki_issue(const struct pki_key *key, const struct x509 *issuer,
    const struct x509 *x, struct arena *arena)
{
	if (!slice_equal(issuer->public_key, pki_key_public(key)))
		return (SLICE(""));
	return (
	    sign(key, X509_CERTIFICATE, x509_body(x, issuer, arena), arena));
}

struct slice
pki_digest(const char *name, struct slice bytes, struct arena *arena)
{
	uint8_t *digest = arena_alloc(arena, EVP_MAX_MD_SIZE);
	size_t size = 0;

	openssl.EVP_Q_digest(
	    NULL, name, NULL, bytes.data, bytes.size, digest, &size);
	assert(size > 0);
	return (slice(digest, size));
}
