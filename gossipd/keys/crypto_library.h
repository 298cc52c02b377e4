/*
 * The functions of libcrypto that AES-GCM needs. The library is loaded only if
 * there is a key.
 *
 * Most pools are not encrypted, and libcrypto would cost each of their agents
 * 670 KiB of private memory: 410 for relocations, 260 for its initialization.
 * Loading reads files, so it must be done before the sandbox is closed: see
 * pool_keys_open().
 */
#ifndef GOSSIPD_CRYPTO_LIBRARY_H
#define GOSSIPD_CRYPTO_LIBRARY_H

#include <openssl/evp.h>

#include "common/base/bytes.h"

/* A row for each function that is used. */
/* clang-format off */
#define CRYPTO_FUNCTIONS(X)                                                    \
	X(EVP_CIPHER_CTX_new)                                                  \
	X(EVP_CIPHER_CTX_free)                                                 \
	X(EVP_CIPHER_CTX_ctrl)                                                 \
	X(EVP_CipherInit_ex)                                                   \
	X(EVP_CipherUpdate)                                                    \
	X(EVP_CipherFinal_ex)                                                  \
	X(EVP_aes_128_gcm)                                                     \
	X(EVP_aes_192_gcm)                                                     \
	X(EVP_aes_256_gcm)
/* clang-format on */

struct crypto_library {
#define X(name) __typeof__(name) *name;
	CRYPTO_FUNCTIONS(X)
#undef X
};

/* Returns NULL and sets *why if libcrypto cannot be loaded. It is never
 * unloaded. */
const struct crypto_library *crypto_library_load(struct buf *why);

#endif
