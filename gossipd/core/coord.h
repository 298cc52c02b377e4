/*
 * Vivaldi network coordinates as Serf computes them: the distance between two
 * members estimates the round-trip time between them.
 *
 * Source  docs/consul/gossip.md 11; Dabek et al., Vivaldi; Ledlie et al.,
 *         Network Coordinates in the Wild (filter, gravity, adjustment)
 * Units   seconds
 */
#ifndef GOSSIPD_COORD_H
#define GOSSIPD_COORD_H

#include "message.h"

#define COORD_WINDOW 20 /* samples of the adjustment */
#define COORD_FILTER 3	/* round trips of a member, for their median */

/* The recent round-trip times and the coordinate of another member. */
struct coord_peer {
	double rtts[COORD_FILTER]; /* oldest first */
	unsigned rtt_count;
	struct coord coord; /* the last one it sent */
};

struct coord_self {
	struct coord coord;
	double samples[COORD_WINDOW];
	unsigned next_sample;
	uint64_t resets; /* how often `coord` was reset for not being finite */
};

void coord_init(struct coord_self *);
bool coord_is_finite(const struct coord *);
/* Returns the estimated round-trip time, cut to whole nanoseconds like Go's
 * Duration. */
double coord_distance(const struct coord *, const struct coord *);
/* Updates our coordinate from a ping whose ack took `rtt` and gave `where` as
 * the coordinate of `peer`. Returns false, and changes nothing, if either value
 * is out of range. `random` chooses a direction if both members are at the same
 * place. */
bool coord_update(struct coord_self *, struct coord_peer *peer,
    const struct coord *where, struct duration rtt, uint64_t *random);

#endif
