/*
 * The budget: one limit for the memory that open requests hold, in all and for
 * each client address (limits.http_request_memory).
 *
 * Each socket has an account, which its streams of HTTP/2 and calls of gRPC
 * share. The first HTTP_ALLOWANCE_BYTES of an account are not counted, so a
 * small request is served whatever others hold, even from the same address.
 *
 * Order  a holder asks for room before it grows, and refuses its request if
 *        there is none. An answer cannot be refused, so it may overdraw
 * Tests  tests/system/http/budget_test.py
 */
#ifndef HTTPD_BUDGET_H
#define HTTPD_BUDGET_H

#include "common/base/bytes.h"
#include "common/daemon/limit_warning.h"

#define BUDGET_KEY "limits.http_request_memory"
/* At this much of a limit, room that was granted before counts no more. */
#define BUDGET_OVERDRAWN_PERCENT 125

struct budget {
	size_t held;
	size_t total_max;
	size_t client_max;
	size_t decoded_max;   /* of one request, while its handler runs */
	size_t request_max;   /* of one request, while it waits */
	struct ev_loop *loop; /* lent */
	struct limit_warning refusing;
};

struct account {
	struct budget *budget; /* lent */
	size_t *client_held;   /* lent; counts all accounts of one address */
	size_t held;
};

/* Set the limits. They grow if the configuration allows values or transactions
 * of `body_max` bytes, and that is more than by default. */
void budget_set(struct budget *, size_t configured, size_t body_max);

/* Change one holder's *part of the account to `size`. */
void account_charge(struct account *, size_t *part, size_t size);
/* Returns how many more bytes the account may hold. */
size_t account_room(const struct account *);
/* Returns whether the account counts against a limit of which more than
 * `percent` are used. */
bool account_is_above(const struct account *, unsigned percent);
/* Append the text for a request that has found no room, and warn of it. */
void account_put_refusal(const struct account *, struct buf *);

#endif
