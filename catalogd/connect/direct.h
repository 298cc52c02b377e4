/*
 * The addresses of sidecars with DialedDirectly, at which a transparent proxy
 * calls one particular instance.
 *
 * An instance without an address has that of its node. If several instances in
 * the mesh have one address, it belongs to the one that was written last, even
 * if that is not dialed directly. A claim (ip_owners.h) wins over all of them.
 *
 * Time   only the instances of services with DialedDirectly are read or watched
 * Tests  tests/catalogd/inferred_test.c
 */
#ifndef CATALOGD_CONNECT_DIRECT_H
#define CATALOGD_CONNECT_DIRECT_H

#include "catalogd/core/derived.h"
#include "catalogd/read/view.h"

/* Call a function once with each such address of a service, and watch them. The
 * caller watches the central defaults and state.reassigned. */
void direct_each(
    struct view *, struct slice service, derived_text_fn *, void *arg);
/* Fire WATCH_VIRTUAL_IPS for the services whose addresses the last entry may
 * have changed: with the KEY() of each, and with the empty key. */
void direct_notify(struct catalogd *);

#endif
