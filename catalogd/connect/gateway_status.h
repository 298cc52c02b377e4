/*
 * Derives the Status of API gateways and routes when they are read.
 *
 * The controller of consul-k8s notices a new status only by a higher
 * ModifyIndex. So a read shows the highest index of what the status depends on:
 *
 *	gateway     the coming and going of its certificates, and the tcp-routes
 *	            that compete for a port
 *	route       its gateways, and the discovery chains of its services
 *	tcp-route   also the route that has its port
 *
 * That index never falls, and is the same on all servers and in every read.
 *
 * Time   a gateway or a service is looked at once for all entries of a reply
 * Tests  tests/system/mesh/api_status_test.py
 */
#ifndef CATALOGD_GATEWAY_STATUS_H
#define CATALOGD_GATEWAY_STATUS_H

#include "catalogd/read/view.h"

/* Give the gateways and routes in the view's reply their Status and their
 * ModifyIndex, and watch what these depend on. */
void gateway_status_add(struct view *, struct indexed_config_entries *);
/* Returns the index that a compare-and-set of this entry must put into the log.
 * That is the stored ModifyIndex if the entry's own is one that a read can have
 * shown since the last write. So a new status never makes a write fail. */
uint64_t gateway_status_stored_index(const struct state *,
    struct slice datacenter, struct arena *, const struct config_entry *);

#endif
