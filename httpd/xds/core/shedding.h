/*
 * Decides how many clients a server sends to other servers, when it has more
 * than its share of the streams.
 *
 * Tests  tests/httpd/shedding_test.c, tests/cluster/spread_test.py
 */
#ifndef HTTPD_XDS_SHEDDING_H
#define HTTPD_XDS_SHEDDING_H

#include <stddef.h>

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

#endif
