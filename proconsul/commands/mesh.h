/*
 * What the commands `config`, `intention` and `connect` share.
 *
 * Source  docs/consul/connect.md 14
 * Tests   tests/compat/cli_connect.py
 */
#ifndef PROCONSUL_MESH_H
#define PROCONSUL_MESH_H

#include "proconsul/lib/doc.h"

/* These return NULL or false on failure, and set run->why. */

/* Set an intention's "Source" or "Destination" to NAME or NAMESPACE/NAME. */
bool intention_set_side(
    struct run *, struct json *, const char *side, const char *target);
/* Returns the stored intention with the same two sides, or null. */
const struct json *intention_stored(struct run *, const struct json *);
/* Write an intention in place of `stored`, or as a new one if that is null. */
bool intention_store(
    struct run *, const struct json *, const struct json *stored);
/* Write a configuration entry, unless `cas` is given and is not its index.
 * Returns the answer, true or false. */
const struct json *entry_store(
    struct run *, struct slice body, const char *cas);
/* Returns the ID of the agent's only proxy for the service with this ID. */
const char *sidecar_find(struct run *, const char *service_id);

#endif
