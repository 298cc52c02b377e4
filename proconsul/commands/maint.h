/* What `maint` shares with `deploy` and `why`. */
#ifndef PROCONSUL_MAINT_H
#define PROCONSUL_MAINT_H

#include "common/model/traffic_mark_types.h"
#include "proconsul/lib/client.h"

/* The answer of GET /v1/catalog/maintenance. */
#define TRAFFIC_MARK_LIST(F) F(LIST, listed_traffic_mark, list, "", 0, 0)

TYPE_DECLARE(traffic_mark_list, TRAFFIC_MARK_LIST, "")

/* Make the request that takes an instance out of traffic, or that puts it back
 * if `reason` is null. Without a node, the request sets the agent's maintenance
 * mode instead, and without an ID that of the whole node. */
void maint_request(struct request *, struct arena *, const char *node,
    const char *id, const char *reason);

#endif
