/* Keeps only the instances of a service whose checks all pass, for ?passing and
 * -passingonly; and those that the service's floor keeps. */
#ifndef COMMON_PASSING_H
#define COMMON_PASSING_H

#include "rpc_types.h"

/* Returns how many are left. The last one takes the place of each that is
 * removed, so the order is Consul's. */
size_t passing_keep(struct check_service_node *, size_t count);

#endif
