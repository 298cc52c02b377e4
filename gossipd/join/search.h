/*
 * Tells catalogd, by the notice Serf.Searched, when a server with `bootstrap`
 * has looked for its cluster. An empty server begins no new cluster before that
 * (catalogd/leader/bootstrap.c).
 *
 * The search ends when each way to join has been tried once. If the last run
 * had other servers, it goes on for a minute or until one is found, because
 * they may be starting too.
 *
 * Tests  tests/cluster/rejoin_test.py
 */
#ifndef GOSSIPD_SEARCH_H
#define GOSSIPD_SEARCH_H

#include "retry.h"

struct search {
	const struct retry *retry; /* lent; of the LAN pool */
	struct instant begun;
	bool had_servers; /* in the last run, other than this one */
	bool has_warned;
	bool is_over;
	ev_timer timer;
};

/* Call this before `wan`, which may be NULL, forgets its last run. */
void search_start(
    struct search *, const struct retry *lan, const struct pool *wan);
/* Send the notice if the search is over. The members must be sent first. */
void search_tell(const struct search *);

#endif
