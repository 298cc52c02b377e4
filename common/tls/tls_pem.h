/*
 * Makes OpenSSL's certificates and keys from PEM (common/codec/pem.h). libssl
 * must be loaded (openssl_library.h).
 */
#ifndef COMMON_TLS_PEM_H
#define COMMON_TLS_PEM_H

#include <openssl/types.h>

#include "common/base/bytes.h"

/* Move past the next certificate; returns false if there is none. The caller
 * owns *one, which is NULL if the certificate is malformed. */
bool tls_pem_certificate(struct slice *text, X509 **one);
/* Returns the first private key; NULL if it is missing, malformed or
 * encrypted. */
EVP_PKEY *tls_pem_key(struct slice text);
/* Add all certificates but malformed ones. Each takes half a millisecond. */
void tls_pem_trust(X509_STORE *, struct slice text);

#endif
