/*
 * Makes a new private key (EC P-256), and the request that asks Connect's
 * certificate authority to sign it.
 *
 * Threads  any, after tls_library_load()
 * Source   docs/consul/connect.md 3, 4; RFC 2986
 */
#ifndef COMMON_CSR_H
#define COMMON_CSR_H

#include "common/data/type.h"

struct csr_names {
	struct slice common_name; /* at most 64 bytes */
	struct slice uri;
	struct slice_list dns_names;
	struct slice_list ip_addresses; /* as texts */
};

/* Append the key and the request, both as PEM. Returns false if a name is
 * malformed; *key and *request must then be discarded. */
MUST_CHECK bool csr_make(
    const struct csr_names *, struct buf *key, struct buf *request);

#endif
