/*
 * Keeps one copy of each resource's name for all streams of an agent, and
 * likewise of each encoded list of upstreams.
 *
 * Limits  names are told apart by a hash of 64 bits, so the seed must be secret
 * Tests   tests/httpd/delta_test.c
 */
#ifndef HTTPD_XDS_WIRE_NAMES_H
#define HTTPD_XDS_WIRE_NAMES_H

#include "common/base/bytes.h"
#include "common/base/idmap.h"

/* An empty table owns no memory. */
struct resource_names {
	struct idmap all;
	uint64_t seed; /* may change only while the table is empty */
};

struct resource_name {
	struct idmap_node node; /* its id is the hash of the text */
	size_t references;
	struct slice text;
};

uint64_t names_hash(const struct resource_names *, struct slice);
struct resource_name *names_hold(struct resource_names *, struct slice);
void names_release(struct resource_names *, struct resource_name *);

#endif
