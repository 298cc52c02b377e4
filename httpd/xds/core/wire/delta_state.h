/* The records that delta.c keeps, and from which delta_responses.c decides what
 * to send. Other files need only delta.h. */
#ifndef HTTPD_XDS_WIRE_DELTA_STATE_H
#define HTTPD_XDS_WIRE_DELTA_STATE_H

#include "delta.h"

/* A resource that Envoy has, or has asked for by name. A server may have
 * millions of these records, so names and reasons are kept apart. */
struct held {
	/* Its id is that of its name, to which it holds a reference. */
	struct idmap_node node;
	uint64_t version;  /* from delta_version_hash(); 0 if Envoy lacks it */
	uint64_t nonce;	   /* of the response that had it last */
	uint32_t epoch;	   /* of the type, when its first form was sent */
	uint16_t skips;	   /* how many of its forms Envoy has just rejected */
	bool is_built : 1; /* the last build has it, or keeps it */
	bool was_sent : 1; /* on any stream, and not only as a stand-in */
	bool has_tls : 1;  /* Envoy has it in a version that had a probe */
	bool is_probe : 1; /* the form that was sent last is a probe */
};

/* Why Envoy has rejected a resource. It lasts until Envoy takes the first form.
 */
struct rejection {
	struct idmap_node node; /* with the id of the resource's record */
	struct slice name;	/* lent by that record */
	char reason[];
};

static inline struct resource_name *
held_name(const struct delta *d, const struct held *h)
{
	return (idmap_get(&d->names->all, h->node.id));
}

/* Returns NULL unless the resource is rejected. */
static inline const char *
held_reason(const struct delta_type *type, const struct held *h)
{
	const struct rejection *it = idmap_get(&type->rejected, h->node.id);

	return (it != NULL ? it->reason : NULL);
}

/* Envoy asks for all clusters and listeners, and for the others by name. It
 * drops those by itself when nothing refers to them. */
static inline bool
is_wildcard(enum xds_resource r)
{
	return (r == XDS_CLUSTERS || r == XDS_LISTENERS);
}

/* The sources are numbered: first the units, then the private clusters. */
static inline size_t
source_count(const struct delta *d)
{
	return (STREAM_UNIT_COUNT + d->cluster_count);
}

static inline struct delta_source *
source_at(struct delta *d, size_t i)
{
	return (i < STREAM_UNIT_COUNT ? &d->sources[i]
				      : &d->clusters[i - STREAM_UNIT_COUNT]);
}

/* Returns an empty result for a source without a product. */
static inline const struct build_result *
source_result(const struct delta_source *source)
{
	static const struct build_result none;

	return (source->product != NULL ? &source->product->result : &none);
}

void delta_type_assert(const struct delta *, const struct delta_type *);
uint64_t delta_version_hash(const struct delta *, struct slice); /* never 0 */
/* Returns the record of a name, or NULL. */
struct held *delta_held_find(
    const struct delta *, enum xds_resource, struct slice name);
/* The same, but adds a record that is missing. */
struct held *delta_held_get(
    struct delta *, enum xds_resource, struct slice name);
void delta_held_free(struct delta *, enum xds_resource, struct held *);
/* Have the resource sent again, beginning with its first form. */
void delta_held_forget(struct held *);

#endif
