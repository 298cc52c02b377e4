/*
 * Decides which of the long replies that other agents send may go on. The
 * others get no credit (yamux.h), so their bytes stay at the sender.
 *
 * A reply's size is known only at its end. All replies go on while they fit
 * into raftd's share (common/config/transit_room.h), and those that may still
 * be medium while they fit into half the reserve. Beyond that one reply leads,
 * and the next one does once catalogd has fetched it. A slow leader gives way
 * to a reply from another agent.
 *
 * Small replies wait behind all bytes for which there is credit. So a window
 * grows only as far as the speed and the distance of the link need it.
 *
 * Tests  tests/system/http/large_reads_test.py
 */
#ifndef RAFTD_INTAKE_H
#define RAFTD_INTAKE_H

#include <sys/queue.h>

#include "common/base/clock.h"
#include "raftd/wire/yamux.h"

/* A stream has at least this credit when its reply begins. */
#define INTAKE_FROM_BYTES (MUX_WINDOW / 2)

struct mux_link;
struct net;

/* A reply of at least INTAKE_FROM_BYTES that is not complete. */
struct intake {
	TAILQ_ENTRY(intake) entry;
	struct mux_link *mux;	   /* lent */
	struct mux_stream *stream; /* lent */
	size_t size;		   /* so far */
	struct instant begun;	   /* when its first bytes came */
	struct duration round_trip;
	bool is_owed; /* bytes have come since the last credit */
};

struct intakes {
	TAILQ_HEAD(, intake) list; /* in the order of their turns */
	struct intake *leader;	   /* or NULL */
	struct instant led_since;
};

struct intake *intake_new(
    struct net *, struct mux_link *, struct mux_stream *, struct instant begun);
void intake_free(struct net *, struct intake *);
/* End of turn: give credit to the replies that may go on. */
void intakes_turn(struct net *);

#endif
