/*
 * Reads the CA of the agents from enroll.ca_cert and enroll.ca_key.
 *
 * Tests  tests/system/enroll/enroll_secrets_test.py
 */
#ifndef COMMON_AGENTS_CA_H
#define COMMON_AGENTS_CA_H

#include "common/config/config.h"
#include "pki.h"

/* Loads libcrypto, so it must come before privsep_drop(). Returns the key,
 * which the caller owns, and fills *cert from the arena. Returns NULL, after
 * appending why, if the two cannot sign together. */
struct pki_key *agents_ca_read(const struct enroll_keys *, struct arena *,
    struct x509 *cert, struct buf *why);

#endif
