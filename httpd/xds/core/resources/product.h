/*
 * A product is the result of a build, shared by all streams that need it.
 *
 * Its resources never change. It refers to the products that have the endpoints
 * of its clusters, and these are replaced without a new build.
 *
 * Threads  a worker may read `result` while the event loop holds a reference
 * Tests    tests/httpd/delta_test.c
 */
#ifndef HTTPD_XDS_RESOURCES_PRODUCT_H
#define HTTPD_XDS_RESOURCES_PRODUCT_H

#include "build.h"

struct product_slot {
	struct product *endpoints; /* a reference, or NULL for another fact */
	uint64_t revision;	   /* at which the slot has changed last */
};

/* A resource or a reference, as streams compare it; see wire/delta.h. */
struct product_entry {
	uint64_t name_hash, version_hash; /* of a resource */
	uint32_t
	    place; /* the offset of a resource, or the slot of a reference */
	/* That of its field, or XDS_PROBE if a probe follows. 0 ends the
	 * entries of a type. */
	uint32_t number;
};

struct product {
	unsigned references;
	struct build_result result; /* without `missing` */
	uint64_t revision;	    /* rises when a slot changes */
	/* Owned. They are made for the first stream that needs them. */
	struct product_entry *entries[XDS_RESOURCE_COUNT];
	size_t slot_count;
	struct product_slot slots[]; /* one for each fact of the build */
};

/* Take over the result of a build that had these facts, and leave it empty. The
 * caller owns a reference. */
struct product *product_new(
    struct build_result *, const struct build_fact *, size_t fact_count);
struct product *product_hold(struct product *); /* NULL is fine */
void product_release(struct product *);		/* likewise */
/* Put newer endpoints into a slot. Returns false, and changes nothing, if they
 * need another cluster or other warnings, and so a new build. */
bool product_replace(struct product *, size_t slot, struct product *endpoints);

#endif
