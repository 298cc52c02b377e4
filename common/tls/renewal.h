/*
 * Decides when a certificate of the Connect CA is renewed early, because it is
 * not valid by our own clock. The signer's clock may have been wrong, or ours
 * may be. So such a certificate is used if there is no better one, and the
 * pauses between the requests for another grow to some minutes.
 *
 * Tests  tests/common/renewal_test.c,
 *        tests/system/raft/state_comparison_test.py
 */
#ifndef COMMON_RENEWAL_H
#define COMMON_RENEWAL_H

#include "common/model/mesh/ca_types.h"

#define RENEWAL_NOT_VALID                                                    \
	"the new certificate is not valid according to this agent's clock; " \
	"check the clocks of this agent and the servers"

/* The certificate in use; zeroed if there is none. */
struct renewal {
	int64_t after, before; /* its validity, in seconds since 1970 */
	struct instant end; /* of 95 % of its life, counted from its arrival */
	bool was_valid;	    /* by our clock, at the last look */
	unsigned early_count; /* of the renewals in a row that were early */
};

/* Returns true if the certificate in use is to be kept instead of a new one: it
 * is valid by both of our clocks, and the new one is not. */
bool renewal_rejects(const struct renewal *, const struct issued_cert *,
    struct instant now, struct wall);
/* Note a new certificate. Returns the time until its renewal: `usual` or less.
 */
struct duration renewal_take(struct renewal *, const struct issued_cert *,
    struct duration usual, struct instant now, struct wall);
/* Returns true, once, if the certificate was valid by our clock and no longer
 * is. */
bool renewal_has_lapsed(struct renewal *, struct wall);

#endif
