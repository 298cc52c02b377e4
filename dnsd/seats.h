/*
 * Shares the sockets among the questions that are open at recursors.
 *
 * A new question always gets a seat. Half of the seats are firm: a question
 * keeps such a seat until it ends. If the spare seats are taken too, the oldest
 * question on one of them gives way. So questions that nobody answers cannot
 * keep out those that are answered quickly. Without firm seats, every question
 * to a slow recursor would give way just before its answer.
 *
 * Pure.
 *
 * Tests  tests/dnsd/roster_test.c
 */
#ifndef DNSD_SEATS_H
#define DNSD_SEATS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

enum seat_kind { SEAT_FIRM, SEAT_SPARE, SEAT_KINDS };

struct seat {
	TAILQ_ENTRY(seat) link;
	enum seat_kind kind;
	bool is_taken;
	void *owner; /* lent */
};

struct seats {
	TAILQ_HEAD(, seat) taken[SEAT_KINDS]; /* the oldest comes first */
	size_t counts[SEAT_KINDS];
	size_t count_max; /* of each kind */
};

void seats_init(struct seats *, size_t count);
/* Returns the seat that was given up for this one, or NULL. */
struct seat *seats_take(struct seats *, struct seat *);
/* Give up a seat, unless that has happened already. */
void seats_leave(struct seats *, struct seat *);
/* Returns whether all firm seats are taken. */
bool seats_are_crowded(const struct seats *);

#endif
