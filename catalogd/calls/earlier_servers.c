/* Refuses what an earlier server could not load; see earlier_servers.h. */
#include <inttypes.h>

#include "catalogd/catalogd.h"
#include "common/codec/type_shape.h"
#include "earlier_servers.h"
#include "quota.h"

static bool
refuse(const struct field *excess, struct slice server, struct buf *why)
{
	if (excess == NULL)
		return (false);
	return (FAIL(why, true,
	    "%.*s would exceed its limit of %" PRIu32
	    ", which needs a release after 19.2.0 on all servers. Upgrade the "
	    "server %.*s; if it is already upgraded, try again when it is "
	    "reachable",
	    SLICE_ARGS(field_name(excess)), excess->limit, SLICE_ARGS(server)));
}

bool
earlier_servers_refuse_entry(struct catalogd *c, const struct load_risk *entry,
    const struct load_risk *open, struct buf *why)
{
	struct slice server = quota_earlier_server(c);

	return (
	    server.size > 0 &&
	    refuse(loadable_excess_after(c->state, entry, open), server, why));
}

bool
earlier_servers_refuse_restore(
    struct catalogd *c, const struct state *s, struct buf *why)
{
	struct slice server = quota_earlier_server(c);

	return (server.size > 0 && refuse(loadable_excess_of(s), server, why));
}
