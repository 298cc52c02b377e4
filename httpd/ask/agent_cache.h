/*
 * The agent's cache, which answers reads with ?cached on servers and clients.
 *
 * An entry is a request and its reply as they are encoded between daemons, so
 * that all views share it. Entries of services are kept up to date by a
 * blocking request that stays open; others are requested again when a client
 * finds them too old. A hit needs no other daemon.
 *
 * Stamps   a reply about services that has stamps comes from a view or from
 *	    the state of this server, which follow changes already. Its entry
 *	    then holds neither reply nor request, and only tells that later
 *	    reads are hits, to be answered like stale ones (ask_read.h)
 * Index    a blocking client waits here until the entry has a higher index
 * Errors   while servers cannot be reached, an entry keeps its reply and
 *	    answers show its age; the request is repeated after growing pauses
 * Bounds   its part of room.h, and AGENT_CACHE_ENTRIES_MAX: least recently
 *	    used entries are dropped first, and any after 3 days without use;
 *	    cache.entry_fetch_rate and entry_fetch_max_burst limit the requests
 *	    of an entry
 * Source   docs/consul/http.md 1.9; Consul's agent/cache (Get, fetch, refresh)
 *	    and agent/cache-types
 */
#ifndef HTTPD_AGENT_CACHE_H
#define HTTPD_AGENT_CACHE_H

#include "ask.h"
#include "common/config/config.h"

struct agent_cache;

struct agent_cache *agent_cache_new(struct httpd *);
/* Take the new rates after a reload. */
void agent_cache_reload(struct agent_cache *, const struct config *);
/* Returns whether the request has ?cached and http_config.use_cache allows
 * it. */
bool agent_cache_is_wanted(
    const struct request *, const struct query_options *);
/* Returns whether the reply to this request has come with stamps, and further
 * ones are expected to. `options` are those inside `request`. */
bool agent_cache_is_stamped(struct request *, enum method, void *request,
    struct query_options *options);
/* Answer from the cache, or when the entry has been fetched. `options` are
 * those inside `request`. */
void agent_cache_ask(struct request *, enum method, void *request,
    struct query_options *options, const struct view *);
/* The same for a read that does not block, by a caller that acts as a service.
 * This agent checks at every request that its token may write the service. */
void agent_cache_ask_as(struct request *, struct slice service, enum method,
    void *request, struct query_options *options, const struct view *);

#endif
