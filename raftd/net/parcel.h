/*
 * Parcels: the large replies to other agents, from catalogd's offer until their
 * last bytes are sent. raftd fetches an offer only while there is room for it
 * (common/config/transit_room.h), and no recipient gets more than the share and
 * one reply.
 *
 * Stalls  a recipient that takes no bytes loses its parcels: after
 *	   PARCEL_CROWDED_S if another agent waits for the reserve, and after
 *	   PARCEL_STALLED_S if only its own further replies wait
 * Tests   tests/system/http/large_reads_test.py
 */
#ifndef RAFTD_PARCEL_H
#define RAFTD_PARCEL_H

#include "link.h"
#include "raftd/wire/yamux.h"

#define PARCEL_CROWDED_S 5
/* A client may wait 10 s for an HTTP caller that does not read. */
#define PARCEL_STALLED_S 15

struct net;

/* The connection of another agent. */
struct recipient {
	struct link *link;	 /* lent */
	size_t count;		 /* of its parcels */
	size_t sending_count;	 /* of those that catalogd has answered */
	struct instant moved_at; /* when it last took bytes of these */
	bool was_shed; /* it has lost parcels, and taken no bytes since */
};

struct parcel {
	TAILQ_ENTRY(parcel) entry;
	struct parcel **holder;	   /* lent; set to NULL when the parcel ends */
	struct recipient *to;	   /* lent */
	struct mux_stream *stream; /* lent; NULL: the connection itself */
	size_t size;		   /* 0 until it is admitted */
	size_t unsent;
	struct instant admitted_at;
	bool is_sending;
	bool lacks_reserve; /* it waits, and others hold the full reserve */
};

TAILQ_HEAD(parcels, parcel);

/* Make a parcel in *holder. */
void parcel_open(struct net *, struct parcel **holder, struct recipient *,
    struct mux_stream *);
/* Returns whether to fetch the parcel's reply now. */
bool parcel_admit(struct net *, struct parcel *, size_t size);
/* The call has ended, so the parcel lasts while bytes wait to be sent. This and
 * the next function take NULL. */
void parcel_send(struct parcel *);
void parcel_free(struct net *, struct parcel *);
/* Returns one of the recipient's parcels, or NULL. */
struct parcel *parcel_find(struct net *, const struct recipient *);
/* End of turn: free the parcels that have been sent. Returns a recipient that
 * must lose its parcels, or NULL. */
struct recipient *parcels_turn(struct net *);

#endif
