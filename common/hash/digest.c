/* SHA-256; see digest.h. */
#include "digest.h"

#include "common/base/openssl_library.h"
#include "common/log/log.h"

enum err
digest_load(struct buf *why)
{
	return (openssl_load_crypto(why) ? ERR_OK : ERR_UNAVAILABLE);
}

/* struct digest is libcrypto's EVP_MD_CTX. */
struct digest *
digest_new(void)
{
	EVP_MD_CTX *context = openssl.EVP_MD_CTX_new();

	if (context == NULL ||
	    openssl.EVP_DigestInit_ex(context, openssl.EVP_sha256(), NULL) != 1)
		fatal("libcrypto does not provide SHA-256");
	return ((struct digest *)context);
}

void
digest_free(struct digest *digest)
{
	if (digest != NULL)
		openssl.EVP_MD_CTX_free((EVP_MD_CTX *)digest);
}

void
digest_put(struct digest *digest, struct slice bytes)
{
	if (openssl.EVP_DigestUpdate(
		(EVP_MD_CTX *)digest, bytes.data, bytes.size) != 1)
		fatal("libcrypto failed to compute a SHA-256 hash");
}

void
digest_end(struct digest *digest, uint8_t out[DIGEST_BYTES])
{
	unsigned size;

	if (openssl.EVP_DigestFinal_ex((EVP_MD_CTX *)digest, out, &size) != 1)
		fatal("libcrypto failed to compute a SHA-256 hash");
}
