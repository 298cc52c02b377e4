/*
 * Encodes and decodes version vectors and subscription options
 * (common/model/view_types.h). A version vector lists, for each bucket that a
 * reply depends on, the Raft index of its last change.
 *
 * Tests  tests/fuzz/view_fuzz.c
 */
#ifndef CATALOGD_VECTOR_H
#define CATALOGD_VECTOR_H

#include "common/ipc/ipc.h"
#include "common/model/outage_texts.h"

struct version_vector;
struct view_options;

#define VECTOR_MALFORMED SLICE(OUTAGE_BAD_VERSIONS " for a cached result")

/* Returns whether a number from the wire names a bucket of the state. */
bool vector_is_bucket(int64_t);
/* Append the beginning of a reply, up to the end of its version vector. The
 * caller must append the content. */
void vector_put(const struct version_vector *, struct buf *);
/* Split such a reply into its vector and its content. Returns false if it has
 * no vector, or is malformed. */
bool vector_take(struct slice reply, struct arena *, struct version_vector *,
    struct slice *content);
/* The same for the reply to Views.Check, which is a version vector alone. */
bool vector_decode(struct slice reply, struct arena *, struct version_vector *);

/* Append a reply with other values for KnownLeader and LastContact. */
void vector_put_aged(
    struct buf *out, struct slice reply, bool has_leader, struct duration age);

/* Append the request with these options. */
void view_options_put(
    const struct view_options *, struct slice request, struct buf *);
/* Returns false if the call has no view options. The call lends the digest. */
bool view_options_take(struct call *, struct view_options *);

#endif
