/*
 * Fetches and caches the public keys of identity providers, from JWKSURL or by
 * OIDC discovery. All who wait for the same keys share one request.
 *
 * Time    keys are fetched again after five minutes, so that a withdrawn key
 *         stops counting. While the provider fails, they count for a day
 * Source  RFC 7517, 5; OpenID Connect Discovery 1.0, 4
 */
#ifndef CATALOGD_KEY_SET_H
#define CATALOGD_KEY_SET_H

#include "auth_config.h"
#include "common/daemon/daemon.h"
#include "oidc_text.h"

LIST_HEAD(key_sets, key_set);

struct key_wait {
	SLIST_ENTRY(key_wait) entry;
	/* If the fetch has failed, `why` is not empty and `keys` are the former
	 * ones, if any. Both are lent for the call. */
	void (*done)(void *arg, struct slice keys, struct slice why);
	void *arg;
};

/* Returns the JSON of the keys if they are recent, or an empty text. It is lent
 * until the next call. */
struct slice key_set_cached(struct key_sets *, const struct auth_config *);
/* Returns a copy of the endpoints that the last discovery has found. They are
 * empty unless there has been one. */
struct oidc_endpoints key_set_endpoints(
    struct key_sets *, const struct auth_config *, struct arena *);
/* `done` is called once, perhaps before this returns. */
void key_set_fetch(struct key_sets *, struct daemon *,
    const struct auth_config *, struct key_wait *);
/* The same for a login, which anybody may try. For five seconds after such a
 * fetch, `done` gets its result again, and the provider is left alone. */
void key_set_fetch_rarely(struct key_sets *, struct daemon *,
    const struct auth_config *, struct key_wait *);

#endif
