/*
 * A queue of messages to gossip. Each message stays until it has been sent
 * often enough. Messages with the fewest transmissions go first; among those
 * the longest, and then the newest.
 *
 * Source     memberlist queue.go, TransmitLimitedQueue
 * Ownership  messages are copied in; broadcast_take() lends them to `use` for
 *            the call
 * Memory     at most `count_max` messages; beyond that, the one sent most often
 *            is dropped
 */
#ifndef GOSSIPD_BROADCAST_H
#define GOSSIPD_BROADCAST_H

#include "message.h"

struct broadcast {
	struct message message; /* its texts are in the same block */
	size_t bytes;		/* message_size() of it */
	unsigned transmits;
	uint64_t id; /* higher: newer */
	/* Lent, or NULL. The place where the member that this message is about
	 * keeps its pointer to the broadcast. A newer broadcast with the same
	 * place replaces this one. */
	struct broadcast **place;
	/* Lent, or NULL. Set to true when this was sent often enough, or
	 * dropped. */
	bool *is_done;
};

struct broadcast_queue {
	struct broadcast **items; /* owned, with the broadcasts */
	size_t count;
	size_t capacity;
	size_t count_max; /* 0: no limit */
	uint64_t last_id;
};

/* Returns how often a message is sent in a pool of this size: RetransmitMult x
 * ceil(log10(members + 1)) (memberlist util.go). */
unsigned broadcast_limit(unsigned mult, size_t members);

void broadcast_init(struct broadcast_queue *, size_t count_max);
void broadcast_deinit(struct broadcast_queue *);
void broadcast_put(struct broadcast_queue *, const struct message *,
    struct broadcast **place, bool *is_done);
/* Remove a broadcast that is out of date. */
void broadcast_drop(struct broadcast_queue *, struct broadcast *);

/*
 * Call `use` for the next messages that together fit into `room` bytes, where
 * each takes `overhead` bytes more than its size. Each counts as transmitted
 * once more, and leaves the queue after `limit` transmissions. Returns the
 * bytes used.
 */
size_t broadcast_take(struct broadcast_queue *, size_t overhead, size_t room,
    unsigned limit, void (*use)(void *arg, const struct message *), void *arg);

#endif
