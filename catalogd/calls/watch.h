/*
 * Blocking requests: calls that wait until the index of their reply exceeds the
 * one in the request, or until their time is up.
 *
 * A request names the things that it depends on. When a thing changes, the
 * requests that wait for it read the state again at the end of the turn, and
 * only a reply with a higher index is sent. Things are identified by a hash; a
 * collision only costs an extra read.
 *
 * Time    a change costs one lookup, and a step for each request that watches
 *         the thing. A key costs a lookup for each length of watched prefixes
 * Source  docs/consul/semantics.md 2
 * Tests   tests/catalogd/watch_test.c
 */
#ifndef CATALOGD_WATCH_H
#define CATALOGD_WATCH_H

#include <ev.h>
#include <sys/queue.h>

#include "common/base/idmap.h"
#include "common/ipc/genpage.h"
#include "common/ipc/ipc.h"

struct catalogd;
struct watch;

#define WATCH_THINGS_MAX 4 /* of a view */
/* Prefixes that differ only after so many bytes share a thing. */
#define WATCH_PREFIX_BYTES 256

/* The kinds of things: those of the generation page (enum gen_kind, below 32),
 * and these. */
enum watch_kind {
	WATCH_SERVICE_CHECKS = 32, /* rows of checks, by service name */
	WATCH_CHECK_STATE,	   /* by status, and "any" */
	WATCH_SESSION,		   /* by id */
	WATCH_NODE_SESSIONS,	   /* by node */
	WATCH_MESH,		   /* by derived_mesh_key() */
	WATCH_INGRESS,	    /* ingress gateways, by the KEY() of a service */
	WATCH_WILDCARDS,    /* the services that a gateway's "*" covers */
	WATCH_DESTINATIONS, /* all of connect/destinations.h */
	WATCH_RIGHTS,	    /* of all tokens; a second watch of a request */
	WATCH_TOKEN,	    /* by secret */
	WATCH_COORDINATES,  /* by node */
	WATCH_ADDRESS,	    /* of a node or instance; see addresses.h */
	WATCH_INSTANCE,	    /* by node and service ID; without its checks */
	WATCH_NODE_ROW,	    /* by name or ID; without services and checks */
	WATCH_VIRTUAL_IPS,  /* the owner of any virtual address or ClusterIP */
	WATCH_CALLERS,	    /* by a subject of ORDER_CALLERS */
	WATCH_TABLE,	    /* plus an enum table: any logged change of it */
};

struct thing {
	unsigned kind;
	uint64_t hash;
	struct slice prefix; /* changed keys must match; lent by the call */
};

struct thing thing_of(unsigned kind, struct slice key);
/* Returns the thing of all keys that begin with the prefix, which it borrows.
 */
struct thing thing_of_prefix(struct slice prefix);

TAILQ_HEAD(watch_queue, watch);

struct watches {
	struct idmap topics; /* the things that are watched, by their hashes */
	/* The number of watched prefixes of each length. */
	uint32_t prefix_counts[WATCH_PREFIX_BYTES + 1];
	struct watch_queue fired;
	size_t count;
	size_t idle_count; /* of them; see watch_set_idle() */
	uint64_t visits;   /* to watches, by all changes so far; for tests */
	struct instant unsettled_until; /* see watch_limit() */
	uint64_t replaced_index;
};

/* Called once, after the watch was freed. `is_over`: the request must be
 * answered even if nothing has changed. */
typedef void watch_fn(void *arg, bool is_over);

void watch_init(struct watches *);
/* Wait until one of the things changes, or the time is up. */
struct watch *watch_new(struct catalogd *, const struct thing *, size_t count,
    struct instant until, watch_fn *, void *arg);
void watch_free(struct watch *);
/* Change the time at which the wait is up. */
void watch_set_until(struct watch *, struct instant until);
/* Keep in *index the first entry that may have changed one of the things:
 * UINT64_MAX while there is none, 0 once the state was replaced. */
void watch_note_entry(struct watch *, uint64_t *index);
/* Say whether no call waits behind a watch, which rpc.queries_blocking then
 * leaves out. NULL is fine. */
void watch_set_idle(struct watch *, bool is_idle);

/* Returns whether anybody waits for the thing. */
bool watch_has(const struct catalogd *, struct thing);
/* A thing has changed. `key` is compared with the prefix of the thing. */
void watch_fire(struct catalogd *, struct thing, struct slice key);
/* A key has changed: fire the prefixes that it begins with. */
void watch_fire_prefixes(struct catalogd *, struct slice key);
void watch_fire_keys(struct catalogd *); /* any key may have changed */
void watch_fire_all(struct catalogd *);
/* The same, but all are answered, since the state was replaced. (Consul ends
 * them as well.) */
void watch_end_all(struct catalogd *);
/* The state was replaced at this entry; see watch_limit(). */
void watch_unsettle(struct catalogd *, uint64_t index);
/* Returns how long a blocking request waits, with jitter. */
struct duration watch_wait_of(const struct query_options *);
/* Returns how long a request may wait for a higher index. A caller that was
 * between two requests when the state was replaced brings an index that means
 * nothing any more. So waits are short for some seconds afterwards. */
struct duration watch_limit(
    const struct catalogd *, uint64_t index, struct duration wait);
/* Returns the time at which a request ends, once the index of its reply is
 * known. A caller that was cut off may bring a void index long after the state
 * was replaced. Such an index is higher than the reply's, and gets a short
 * wait. It is not answered at once, because some callers never lower their
 * index. */
struct instant watch_deadline(const struct catalogd *, uint64_t index,
    uint64_t reply_index, struct instant until);
/* End of turn: wake the requests whose things have changed. If that takes long,
 * the rest follows in the next turns. */
void watch_turn(struct catalogd *);

#endif
