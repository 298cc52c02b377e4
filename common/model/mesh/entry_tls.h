/*
 * TLS versions and cipher suites, as the mesh entry and gateways limit
 * them. The checks return the first mistake, which begins with the name of its
 * field, or an empty text.
 *
 * Tests  tests/envoy/gateways_test.py, tests/system/mesh/newer_entries_test.py
 */
#ifndef COMMON_ENTRY_TLS_H
#define COMMON_ENTRY_TLS_H

#include "entry_types.h"

/* Returns whether Envoy knows a version. Its names are Consul's. */
bool entry_tls_is_version(struct slice);
/* Returns Envoy's name of a suite, or NULL. */
const char *entry_tls_cipher(struct slice);

/* Returns the TLS of a listener, with its gateway's where it has none. */
struct gateway_tls_config entry_tls_of_listener(
    const struct config_entry *, const struct ingress_listener *);
struct tls_limits entry_tls_of_api_listener(
    const struct config_entry *, const struct gateway_listener *);
/* Return the limits for each direction. The mesh entry may be NULL. */
struct tls_limits entry_tls_incoming(const struct config_entry *mesh);
struct tls_limits entry_tls_outgoing(const struct config_entry *mesh);

struct slice entry_tls_ingress_mistake(
    const struct config_entry *, struct arena *);
struct slice entry_tls_api_mistake(const struct config_entry *,
    const struct gateway_listener *, struct arena *);
/* It is also a mistake if the two directions could agree on no connection. */
struct slice entry_tls_mesh_mistake(
    const struct config_entry *, struct arena *);

#endif
