/*
 * What the files share that give the core its events and carry out its effects
 * (core/host.h). They decide only what fits into memory.
 *
 *	reads.c      calls of httpd, dnsd and healthd; confirmations
 *	cache.c      the bytes, calls and timers of views, and their limits
 *	upstream.c   heartbeats, the list of servers, and the generation page
 *	forwarded.c  vectors of forwarded calls, and the stamps of answers
 */
#ifndef CATALOGD_FOLLOWER_H
#define CATALOGD_FOLLOWER_H

#include <ev.h>

#include "catalogd/core/tree.h"
#include "client.h"
#include "catalogd/follow/core/host.h"
#include "mirror.h"

/* Names that do not exist push out only each other. Of the other classes, the
 * largest makes room. */
enum lru_class {
	LRU_CATALOG = REALM_CATALOG,
	LRU_KEYS = REALM_KEYS,
	LRU_LISTS, /* large ones, of either realm */
	LRU_EMPTY, /* also views that are bypassed */
	LRU_LOADING,
	LRU_COUNT,
};

struct cache_entry {
	struct link link; /* by `name` */
	struct buf name;  /* see followed_put_name() */
	struct cached_view view;
	struct follower *owner; /* lent */
	TAILQ_ENTRY(cache_entry) entry;
	enum lru_class class;
	size_t bytes; /* as counted in its class */
	uint64_t read_count;
	uint32_t bucket; /* raised when a reply changes or ends */
	struct mirror copy;
	struct buf forwarded; /* see forwarded_keep() */
	ev_timer timer;
};

struct lru {
	TAILQ_HEAD(, cache_entry) list; /* the least recently used first */
	size_t count, bytes;
};

struct follower {
	struct follow core;
	struct catalogd *owner; /* lent */
	struct tree entries;
	struct lru lru[LRU_COUNT];
	size_t bytes_max;
	/* Owned; hashes of names whose first reply was empty, or NULL. */
	uint32_t *missed;
	struct cache_entry *grown; /* in this event; it may need room */
	struct buf name;	   /* for looking an entry up */
	struct buf address;	   /* of the upstream server */
	ev_timer timer;		   /* for UPSTREAM_TIMER */
	bool shows_leader, shows_unreachable; /* as last published */
	uint64_t news, writes; /* of `servers` and `seen`, at the last turn */
};

static inline struct follower *
follower_of(struct follow *f)
{
	return ((struct follower *)f);
}

static inline struct cache_entry *
cache_entry_of(struct cached_view *v)
{
	return ((void *)((char *)v - offsetof(struct cache_entry, view)));
}

/* --- cache.c --- */
void cache_init(struct follower *);
/* Returns the entry of a request, or NULL. */
struct cache_entry *cache_find(
    struct follower *, enum method, const void *request);
/* Begin to follow a request that has no entry. */
struct cache_entry *cache_add(
    struct follower *, enum method, const void *request);
void cache_use(struct cache_entry *);
/* Keep a forwarded reply beside the view. The entry may end. */
void cache_keep_forwarded(struct cache_entry *, struct slice reply);

/* --- upstream.c --- */
/* Call the upstream server; otherwise as peer_ask_bytes(). */
uint64_t upstream_ask(struct follower *, enum method, struct slice body,
    struct duration deadline, answer_fn *done, void *arg);
/* A call has failed. If the way to the server is to blame, tell the core and
 * return true. All calls there have then ended. */
bool upstream_blame(struct follower *, const struct answer *);
void upstream_tell(struct follower *, enum upstream_event);

/* --- forwarded.c --- */
enum read_mode read_mode_of(const struct query_options *);
/* Stamp the answer that a version vector was for. */
void forwarded_stamp(
    struct catalogd *, struct call *, const struct version_vector *);

#endif
