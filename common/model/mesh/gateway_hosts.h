/* The part of gateway_binding_make() that sorts http-routes into the hosts of a
 * port. */
#ifndef COMMON_GATEWAY_HOSTS_H
#define COMMON_GATEWAY_HOSTS_H

#include "gateway_binding.h"

/* Fill in the hosts of a port from those of its listeners that are served. */
void gateway_hosts_bind(
    const struct gateway_inputs *, struct bound_port *, struct arena *);

#endif
