/*
 * The instances through which a service is reached in the mesh: its proxies,
 * its native instances and its gateways.
 *
 * Index   unlike Consul's, it also rises when the last instance of one of
 *         several names goes, so that a blocked request notices
 * Source  docs/consul/connect.md 11
 * Tests   tests/compat/gateways.py
 */
#ifndef CATALOGD_CONNECT_MESH_H
#define CATALOGD_CONNECT_MESH_H

#include "catalogd/read/view.h"

struct mesh_instances {
	const struct service_row **items; /* in the arena of the view */
	size_t count;
	size_t room;
};

/* Returns the instances for a request with Connect or Ingress, and sets the
 * index of the view and what it depends on. A caller that may not read the
 * service gets none. `with_floor` says that the reply will show floors. */
struct mesh_instances mesh_find(
    struct view *, const struct service_specific_request *, bool with_floor);
/* Wake the requests that the entry just applied concerns. */
void mesh_notify(struct catalogd *);

#endif
