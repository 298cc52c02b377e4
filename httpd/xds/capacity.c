/* Bounds the streams of xDS by memory; see capacity.h. */
#include <inttypes.h>
#include <stdlib.h>

#include "capacity.h"
#include "common/base/idmap.h"
#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "common/metrics/metrics.h"
#include "common/metrics/metrics_heap.h"
#include "httpd/conn/conn.h"

#define LIMIT_NAME    "memory for Envoy proxies"
#define RESERVE_SHARE 8
#define WAIT_MAX      SECONDS(5) /* for a configuration, if memory is short */
/* Measuring walks the heap, so a result serves for some time and streams. */
#define MEASURE_AFTER	      SECONDS(1)
#define MEASURE_AFTER_STREAMS 32

struct stream_caller {
	struct idmap_node node; /* by the hash of its token or address */
	size_t streams;
};

struct capacity_slot {
	TAILQ_ENTRY(capacity_slot) link; /* while is_starting */
	struct stream_caller *caller;	 /* freed with its last slot */
	struct grpc_call *call;		 /* lent */
	struct instant taken;
	bool is_starting;
};

struct capacity {
	struct memory_limit memory;
	struct idmap callers;
	uint64_t seed;
	TAILQ_HEAD(, capacity_slot) starting; /* the oldest first */
	size_t slots;
	struct instant measured;
	size_t taken_since; /* slots, since the heap was measured */
	struct limit_warning refusing;
};

struct capacity *
capacity_new(struct memory_limit memory)
{
	struct capacity *c = xcalloc(1, sizeof(*c));

	c->memory = memory;
	c->seed = hash_seed();
	idmap_init(&c->callers);
	TAILQ_INIT(&c->starting);
	return (c);
}

static size_t
heap_size(struct capacity *c)
{
	struct instant now = instant_now();

	if (c->taken_since >= MEASURE_AFTER_STREAMS ||
	    instant_since(now, c->measured).ns > MEASURE_AFTER.ns) {
		metrics_heap_measure();
		c->measured = now;
		c->taken_since = 0;
	}
	return (metrics_heap().allocated);
}

static void
call_refuse(struct httpd *h, struct grpc_call *call, const char *why)
{
	struct capacity *c = h->xds.capacity;

	grpc_end(call, GRPC_RESOURCE_EXHAUSTED,
	    "the " LIMIT_NAME " is %s: httpd may use at most half of %" PRIu64
	    " MiB (%s)",
	    why, c->memory.bytes >> 20, c->memory.source);
	metrics_add(METRIC_xds_refused, 1);
	limit_warning_note(&c->refusing, h->daemon->loop, LIMIT_NAME);
}

static void
starting_leave(struct httpd *h, struct capacity_slot *slot)
{
	if (!slot->is_starting)
		return;
	slot->is_starting = false;
	TAILQ_REMOVE(&h->xds.capacity->starting, slot, link);
	h->xds.starting--;
}

/* Anybody can open streams that wait for a proxy which does not exist. */
static void
overdue_end(struct httpd *h)
{
	struct instant now = instant_now();
	struct capacity_slot *slot;

	while ((slot = TAILQ_FIRST(&h->xds.capacity->starting)) != NULL &&
	       instant_since(now, slot->taken).ns > WAIT_MAX.ns) {
		starting_leave(h, slot);
		call_refuse(h, slot->call,
		    "nearly full, so streams that still wait for their "
		    "configuration are closed");
	}
}

/* Returns why a caller with so many streams gets no further one, or NULL. */
static const char *
room_make(struct httpd *h, size_t streams)
{
	struct capacity *c = h->xds.capacity;
	uint64_t most = c->memory.bytes / 2;
	size_t size;

	if (c->slots < CAPACITY_FEW_STREAMS)
		return (NULL);
	size = heap_size(c);
	if (size <= most - most / RESERVE_SHARE)
		return (NULL);
	overdue_end(h);
	if (size > most)
		return ("full");
	if (streams >= CAPACITY_FEW_STREAMS)
		return ("nearly full, so clients that already have many "
			"streams cannot open more");
	return (NULL);
}

struct capacity_slot *
capacity_take(struct httpd *h, struct grpc_call *call, struct slice token)
{
	struct capacity *c = h->xds.capacity;
	uint64_t id = hash_bytes(
	    c->seed, token.size > 0 ? token : conn_address(grpc_carrier(call)));
	struct stream_caller *caller = idmap_get(&c->callers, id);
	const char *why = room_make(h, caller != NULL ? caller->streams : 0);
	struct capacity_slot *slot;

	if (why != NULL) {
		call_refuse(h, call, why);
		return (NULL);
	}
	if (caller == NULL) {
		caller = xcalloc(1, sizeof(*caller));
		caller->node.id = id;
		idmap_put(&c->callers, &caller->node);
	}
	slot = xcalloc(1, sizeof(*slot));
	slot->caller = caller;
	slot->call = call;
	slot->taken = instant_now();
	slot->is_starting = true;
	TAILQ_INSERT_TAIL(&c->starting, slot, link);
	h->xds.starting++;
	caller->streams++;
	c->slots++;
	c->taken_since++;
	return (slot);
}

void
capacity_note_served(struct httpd *h, struct capacity_slot *slot)
{
	starting_leave(h, slot);
}

void
capacity_release(struct httpd *h, struct capacity_slot *slot)
{
	struct capacity *c = h->xds.capacity;

	if (slot == NULL)
		return;
	starting_leave(h, slot);
	if (--slot->caller->streams == 0)
		free(idmap_take(&c->callers, slot->caller->node.id));
	c->slots--;
	free(slot);
}
