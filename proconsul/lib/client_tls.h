/*
 * The command line's side of TLS: whom it trusts, what it shows, and how it
 * judges an agent's certificate. The rules and the texts are Go's.
 *
 * Source  docs/consul/tls.md 12
 */
#ifndef PROCONSUL_CLIENT_TLS_H
#define PROCONSUL_CLIENT_TLS_H

#include <openssl/types.h>

#include "common/tls/tls.h"

/* Load libssl, and the files. Without authorities, those of the system are
 * trusted. Returns NULL and *why on failure. */
MUST_CHECK struct tls *client_tls_new(
    const struct tls_files *, struct buf *why);
/* Verify an agent's chain and, unless it is NULL, its name or IP address. */
MUST_CHECK bool client_tls_verify(
    X509_STORE_CTX *, const char *name, struct buf *why);
/* Append a certificate's names of one type, GEN_DNS or GEN_IPADD, to a list
 * with commas. */
void client_tls_put_names(const X509 *, int type, struct buf *list);

#endif
