/*
 * Manages the keys of a whole pool: answers other members' queries about our
 * keyring, and sends such queries to all members.
 *
 * Source  docs/consul/gossip.md 10.5; serf internal_query.go, keymanager.go
 */
#ifndef GOSSIPD_KEYS_H
#define GOSSIPD_KEYS_H

#include "gossipd/pool.h"

struct serf_keyring_request;

/* Answer a query, if it is one of Serf's own (`_serf_...`); ignore all
 * others. */
void keys_asked(struct pool *, const struct gossip_asked *);
/* Serf.Keyring: answers the call when all members have replied, or after the
 * query's timeout. */
void keys_ask(
    struct pool *, struct call *, const struct serf_keyring_request *);

#endif
