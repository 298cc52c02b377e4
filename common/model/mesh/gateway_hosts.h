/* The part of api_bind() that sorts http-routes into the hosts of a port. */
#ifndef COMMON_GATEWAY_HOSTS_H
#define COMMON_GATEWAY_HOSTS_H

#include "gateway_binding.h"

/* Fill in the hosts of a port from those of its listeners that are served. */
void api_hosts_bind(
    const struct api_inputs *, struct bound_port *, struct arena *);

#endif
