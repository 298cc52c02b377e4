/* The members and metrics of a pool, as structs for replies to catalogd. */
#ifndef GOSSIPD_VIEW_H
#define GOSSIPD_VIEW_H

#include "common/model/local_types.h"
#include "pool.h"

/* The result is lent by the member and the arena. */
void view_member(
    const struct gossip_member *, struct arena *, struct serf_member *out);
void view_members(
    const struct pool *, struct arena *, struct serf_members *out);
/* A section of `consul info`: serf_lan or serf_wan. */
void view_stats(const struct pool *, struct arena *, struct stats_section *out);
/* A section that Consul does not have: the traffic of the pool's port, and what
 * was dropped because of an unknown key, malformed bytes or a limit. */
void view_traffic(
    const struct pool *, struct arena *, struct stats_section *out);
/* The coordinate of this agent. In the WAN pool also those of all members that
 * have sent theirs; the catalog has those of the LAN. */
void view_coordinates(
    const struct pool *, struct arena *, struct coordinates *out);
void view_coordinate(
    const struct coord *, struct arena *, struct vivaldi_coord *out);

#endif
