/*
 * Destinations outside the catalog: the services whose service-defaults entry
 * has a Destination. As in Consul, a name that has an instance is an ordinary
 * service, and its Destination has no effect.
 *
 * Time   nothing is read and nobody is woken while no entry has a Destination
 * Tests  tests/system/mesh/destinations_test.py
 */
#ifndef CATALOGD_CONNECT_DESTINATIONS_H
#define CATALOGD_CONNECT_DESTINATIONS_H

#include "catalogd/read/view.h"

/* Returns the entry of a destination, or NULL if the name is none. If the name
 * has a Destination, this raises the index of the view to that of its
 * instances. The view must watch WATCH_DESTINATIONS, or the name's WATCH_MESH.
 */
const struct config_entry *destinations_find(struct view *, struct slice name);
/* Wake the requests that the entry just applied concerns, if it has changed a
 * Destination, or an instance of a service that has one. */
void destinations_notify(struct catalogd *);

#endif
