/*
 * The CA of the agents, which each server has in enroll.ca_cert and
 * enroll.ca_key. It shares no key, state or code path with the CA of Connect
 * (catalogd/connect/ca.h).
 *
 * Threads  any, after signer_new()
 * Tests    tests/system/enroll/enroll_test.py
 */
#ifndef CATALOGD_ENROLL_SIGNER_H
#define CATALOGD_ENROLL_SIGNER_H

#include "common/config/config.h"
#include "common/model/enroll_types.h"

struct signer;

/* A certificate to make. */
struct signer_order {
	struct slice role;
	struct slice node;
	struct slice public_key; /* DER */
	struct slice address;	 /* of the machine, as a text; may be empty */
	struct slice_list hosts; /* further DNS names and IP addresses */
	struct duration life;
};

/* Returns NULL and *why if the keys are unusable. The first call must come
 * before privsep_drop(). A signer lasts as long as the process, because a
 * worker may be using it, so it keeps the one that it replaces. */
struct signer *signer_new(
    const struct config *, struct signer *replaced, struct buf *why);
/* Returns whether the signer's certificate is among those in PEM. */
bool signer_is_among(const struct signer *, struct slice pem);
/* Returns "sha256:" and the digest of the CA's certificate. */
struct slice signer_fingerprint(const struct signer *, struct arena *);
/* Returns the DER of the CA's public key. */
struct slice signer_public_key(const struct signer *);
/* Sign a certificate. Returns NULL, or else why that is not possible. */
const char *signer_sign(const struct signer *, const struct signer_order *,
    struct arena *, struct certify_reply *);

#endif
