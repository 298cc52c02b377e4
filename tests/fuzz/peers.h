/*
 * Plays the peers of a daemon, each at one end of a socket pair, and turns the
 * daemon's event loop. Each peer records all bytes in both directions.
 *
 * These steps (steps.h) act on the peer that has the step's number:
 *
 *	s  send the data
 *	z  send zeros; the first argument is their size in units of 4 KiB
 *	p  pause reading, or resume it
 *	h  close the sending half
 *	x  close
 *
 * The step t lets time pass: the square of its number, in tenths of a second.
 * The step & lets as many steps as its number says share one turn of the loop.
 */
#ifndef TESTS_FUZZ_PEERS_H
#define TESTS_FUZZ_PEERS_H

#include "steps.h"
#include "virtual_time.h"

#define PEERS_MAX 72

struct peer {
	int fd;	       /* -1 once the peer has closed */
	int daemon_fd; /* the other end */
	struct buf sent, received;
	size_t sent_size; /* how much of `sent` the socket has taken */
	bool is_paused;
	bool has_finished; /* it has closed at least its sending half */
	bool has_eof;
};

struct peers {
	struct ev_loop *loop; /* owned */
	void (*turn)(void);
	struct peer all[PEERS_MAX];
	size_t count;
	size_t filler_left;
	unsigned steps_left; /* until the loop turns */
	unsigned
	    check_count; /* watchers of ev_check, which fire in each turn */
	bool is_busy;	 /* the loop must turn again */
};

/* `turn` does the daemon's work at the end of each turn. */
void peers_init(struct peers *, void (*turn)(void));
void peers_deinit(struct peers *);
/* Returns a new peer, whose daemon_fd the caller owns, or NULL if there are too
 * many. */
struct peer *peers_add(struct peers *);
/* Append zeros. There is a limit for all calls together, to keep inputs fast.
 */
void peers_put_filler(struct peers *, size_t size, struct buf *);
/* Run one of the steps above, and ignore any other. */
void peers_step(struct peers *, struct step);
/* End the turn of any step, and settle, unless the next step shares it. */
void peers_step_end(struct peers *);
/* Turn the loop until nothing happens. A loop that spins fails an assertion. */
void peers_settle(struct peers *);
/* Let all peers read again, or close them all. Both functions then settle. */
void peers_resume(struct peers *);
void peers_close(struct peers *);

#endif
