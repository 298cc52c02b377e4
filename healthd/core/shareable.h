/*
 * Decides which services and checks a server may give to the cluster, and puts
 * them into the form in which the cluster takes them. Whatever means something
 * else on another machine stays with its agent.
 *
 * Source  docs/shared-services.md
 * Tests   tests/healthd/shareable_test.c
 */
#ifndef HEALTHD_SHAREABLE_H
#define HEALTHD_SHAREABLE_H

#include "common/model/shared_types.h"
#include "local.h"

/* Returns whether any server could run a check, with the same result. */
bool shareable_check(const struct check_type *);
/* Returns whether a registration has an address other than loopback, no part in
 * the mesh that needs its agent, and only such checks. */
bool shareable_definition(const struct service_definition *, struct arena *);
/* The same for a service that the API has registered here earlier. Nothing else
 * of this agent may depend on it. */
bool shareable_service(const struct local *, const struct local_service *);

/* These fill in the service and the checks of an entry. The rows lend their
 * texts. */
void shareable_of_arrivals(
    struct arrivals *, struct arena *, struct shared_entry *);
void shareable_of_service(const struct local *, struct local_service *,
    struct arena *, struct shared_entry *);

#endif
