/* The members and metrics of a pool, as structs for replies to catalogd. */
#ifndef GOSSIPD_POOL_REPORT_H
#define GOSSIPD_POOL_REPORT_H

#include "pool.h"

struct serf_member;
struct serf_members;
struct stats_section;

/* The result is lent by the member and the arena. */
void pool_report_member(
    const struct gossip_member *, struct arena *, struct serf_member *out);
void pool_report_members(
    const struct pool *, struct arena *, struct serf_members *out);
/* A section of `consul info`: serf_lan or serf_wan. */
void pool_report_stats(
    const struct pool *, struct arena *, struct stats_section *out);
/* A section that Consul does not have: the traffic of the pool's port, and what
 * was dropped because of an unknown key, malformed bytes or a limit. */
void pool_report_traffic(
    const struct pool *, struct arena *, struct stats_section *out);
/* The coordinate of this agent. In the WAN pool also those of all members that
 * have sent theirs; the catalog has those of the LAN. */
void pool_report_coordinates(
    const struct pool *, struct arena *, struct coordinates *out);
void pool_report_coordinate(
    const struct coord *, struct arena *, struct vivaldi_coord *out);

#endif
