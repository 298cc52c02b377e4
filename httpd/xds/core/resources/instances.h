/*
 * Reduces the replies of FACT_INSTANCES. The upstreams of the instances can be
 * most of such a reply, and builds need them only for a filter that names them.
 */
#ifndef HTTPD_XDS_RESOURCES_INSTANCES_H
#define HTTPD_XDS_RESOURCES_INSTANCES_H

#include "common/base/bytes.h"

/* Returns a filter for the request, so that `later` can be applied to its
 * reply. It passes all instances, and is usually empty. */
struct slice instances_filter_for(struct slice later);
/* Remove the upstreams from a reply, unless the fact's key names them. */
void instances_reduce(struct slice key, struct buf *reply);

#endif
