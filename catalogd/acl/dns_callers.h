/*
 * Lets dnsd read with the token of a caller of DNS over gRPC, without seeing
 * that token. dnsd gets the accessor with the question, and names it in its
 * reads. These run with the caller's token as long as the question is open, and
 * are refused afterwards.
 *
 * Tests  tests/system/mesh/dataplane_dns_test.py
 */
#ifndef CATALOGD_ACL_DNS_CALLERS_H
#define CATALOGD_ACL_DNS_CALLERS_H

#include "common/ipc/ipc.h"

struct catalogd;
struct dns_caller;

/* Begin the question of an authorized Agent.DNSQuery, and replace *request by
 * the one for dnsd. Returns NULL if the agent's token is to be used. The result
 * is in the arena of the call, and must be ended before the call is. */
struct dns_caller *dns_caller_begin(
    struct catalogd *, struct call *, const void **request);
void dns_caller_end(struct dns_caller *); /* NULL is fine */
/* Returns the token of the caller for whom dnsd makes this call, or an empty
 * text. It is lent until the handler returns. */
struct slice dns_caller_token(const struct catalogd *, const struct call *);
/* Returns true, after failing the call, if dnsd makes it for a caller who has
 * no open question. */
bool dns_caller_refuse(const struct catalogd *, struct call *);

#endif
