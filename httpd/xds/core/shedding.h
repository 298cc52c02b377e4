/*
 * Decides how many clients a server sends to other servers, when it has more
 * than its share of the streams, or has no leader.
 *
 * Tests  tests/httpd/shedding_test.c, tests/system/mesh/proxy_balance_test.py
 */
#ifndef HTTPD_XDS_SHEDDING_H
#define HTTPD_XDS_SHEDDING_H

#include <stddef.h>
#include <stdint.h>

/* It begins as all zeros. */
struct shedding {
	/* The trial that is under way. */
	unsigned seconds;
	size_t streams_before;
	size_t ended;
	unsigned pause; /* seconds that are left after a failed trial */
};

/* Call this once a second. Returns how many of the WatchServers `calls` to end
 * now. `share` is 0 if it is not known. */
size_t shedding_step(
    struct shedding *, size_t streams, size_t share, size_t calls);

/*
 * A server that reaches no other cannot tell whether it is cut off, or the
 * others are down. A pod has no DNS while it tries dead servers. So a few
 * clients are sent away first, and the rest only if most of these do not come
 * back.
 */
#define EVACUATION_TRIED_MAX 3

/* It begins as all zeros, and is reset to that when there is a leader. */
struct evacuation {
	/* The clients of the trial that have not come back. */
	uint64_t away[EVACUATION_TRIED_MAX];
	size_t away_count;
	size_t tried;	  /* 0 between trials */
	unsigned seconds; /* that are left of the trial, or of a pause */
};

/* Call this once a second while there is no leader. Returns how many of the
 * `calls` to end now. `others` counts the servers that a client may try. */
size_t evacuation_step(struct evacuation *, size_t calls, size_t others);
/* Call this before a step if another server is known to have a leader. Then all
 * clients are sent away, without waiting for a trial. */
void evacuation_skip_trial(struct evacuation *);
/* Report each call that is ended so, and each new call. `client` must be the
 * same number for all calls of one client. */
void evacuation_note_ended(struct evacuation *, uint64_t client);
void evacuation_note_begun(struct evacuation *, uint64_t client);

#endif
