/*
 * Tells catalogd, by the notice Serf.Searched, when a server with `bootstrap`
 * has looked for its cluster. An empty server begins no new cluster before that
 * (catalogd/leader/bootstrap.c).
 *
 * The search ends when each way to join has been tried once. If the last run
 * had other servers, it goes on for a minute or until one is found, because
 * they may be starting too.
 *
 * A new server with -dev has no data to protect, and must lead before its first
 * requests fail. So it gives retry_join only a few seconds. If that is slow, it
 * tries all addresses at once, so that a silent one hides no cluster.
 *
 * Tests  tests/system/gossip/rejoin_test.py, dev_join_test.py
 */
#ifndef GOSSIPD_SEARCH_H
#define GOSSIPD_SEARCH_H

#include "retry.h"

struct search {
	const struct retry *retry; /* lent; of the LAN pool */
	struct instant begun;
	bool had_servers; /* in the last run, other than this one */
	bool has_warned;
	bool has_hurried; /* all addresses were tried at once */
	bool is_over;
	ev_timer timer;
};

/* Call this before `wan`, which may be NULL, forgets its last run. */
void search_start(
    struct search *, const struct retry *lan, const struct pool *wan);
/* Send the notice if the search is over. The members must be sent first. */
void search_tell(const struct search *);

#endif
