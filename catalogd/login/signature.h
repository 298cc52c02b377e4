/*
 * Verifies the signature of a JSON Web Token with libcrypto: RS, PS and ES
 * with SHA-2, and EdDSA. A token can name neither "none" nor an HMAC, and keys
 * in its header are ignored.
 *
 * Threads  any, after signature_load()
 * Source   RFC 7517, RFC 7518, RFC 8037
 */
#ifndef CATALOGD_SIGNATURE_H
#define CATALOGD_SIGNATURE_H

#include "jwt.h"

/* Load libcrypto, which all other functions need; before privsep_drop(). */
MUST_CHECK enum err signature_load(struct buf *why);

bool signature_knows(struct slice algorithm);
/* Returns true if one of these public keys or certificates has signed. */
MUST_CHECK bool signature_by_pem(const struct jwt *, struct slice_list keys);
/* Likewise for the text of a JSON Web Key Set. */
MUST_CHECK bool signature_by_set(const struct jwt *, struct slice key_set);

bool pem_has_key(struct slice);
bool pem_has_certificate(struct slice);

#endif
