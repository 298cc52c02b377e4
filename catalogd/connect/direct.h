/*
 * The addresses of sidecars with DialedDirectly, at which a transparent proxy
 * calls one particular instance.
 *
 * An instance without an address has that of its node. If such sidecars of
 * several of a caller's upstreams have one address, it belongs to the one that
 * was written last. A claim of one of these upstreams (ip_owners.h) wins over
 * all of them. As among the endpoints, an instance that the token may not read
 * does not count.
 *
 * Time   only the instances of services with DialedDirectly are read or watched
 * Tests  tests/catalogd/inferred_test.c
 */
#ifndef CATALOGD_CONNECT_DIRECT_H
#define CATALOGD_CONNECT_DIRECT_H

#include "catalogd/read/view.h"
#include "common/model/mesh/inferred_types.h"

/* Add these addresses to a reply that has all others, and watch them. The
 * caller watches the central defaults and state.reassigned. */
void direct_fill(struct view *, struct inferred_upstreams *);
/* Fire WATCH_VIRTUAL_IPS for the services whose addresses the last entry may
 * have changed: with the KEY() of each, and with the empty key. */
void direct_notify(struct catalogd *);

#endif
