/*
 * The incremental protocol of xDS: knows which resources an Envoy has, and
 * sends only those that differ from the last build.
 *
 * Order   a resource is sent before any that refers to it. Listeners and routes
 *         wait until Envoy has acknowledged the clusters, which it does when
 *         they can take traffic. A cluster is removed last
 * Parts   what a build could not make is neither changed nor removed
 * Resume  an Envoy that brings clusters from an earlier stream gets only
 *         secrets and filters until a build is whole
 * Faults  the resources of a rejected response are sent again singly. If one is
 *         rejected alone, its fallbacks (build.h) follow in their order. It is
 *         tried again after each change, since the cause may lie elsewhere
 * Rules   Envoy acknowledges a filter that it has just rejected. So filters go
 *         singly from the start, and never twice without a fallback between.
 *         For rules from an earlier stream that is not known: see has_old_rules
 * Limits  XDS_NAMES_BYTES_MAX for the names that one Envoy asks for
 * Source  "Incremental xDS" in the documentation of Envoy
 * Tests   tests/httpd/delta_test.c
 */
#ifndef HTTPD_XDS_DELTA_H
#define HTTPD_XDS_DELTA_H

#include "common/base/idmap.h"
#include "messages.h"

struct delta_type {
	struct buf resources; /* of the last build */
	struct idmap held;    /* what Envoy has or has asked for, by name */
	struct buf removals;  /* in responses that Envoy has not answered */
	uint64_t awaited;     /* the last nonce, or 0 if it is answered */
	uint64_t answered;    /* the last nonce that is */
	uint64_t last_batch;  /* the last nonce that was sent without care */
	uint64_t epoch;	 /* rises when a rejection may have lost its cause */
	size_t rejected; /* resources whose rejection stands */
	bool is_requested;
	bool is_answered; /* at least once */
	bool is_due;	  /* Envoy may lack something */
	bool has_surplus; /* Envoy has something that is to be removed */
	bool is_careful;  /* a response has one resource, or only removals */
};

struct delta {
	struct delta_type types[XDS_RESOURCE_COUNT];
	uint64_t seed; /* for the hashes of names */
	uint64_t nonce;
	size_t bytes;	 /* of all that is held */
	bool is_resumed; /* Envoy has clusters from an earlier stream */
	bool was_built;	 /* SCOPE_TRAFFIC has had a build */
	bool was_whole;	 /* any such build so far */
	/* Envoy names filters from an earlier stream. It does so even for one
	 * that it has rejected, so only other content shows whether it has
	 * them. */
	bool has_old_rules;
	bool keeps_clusters; /* these two are from the last build */
	struct buf kept_listeners;
};

void delta_init(struct delta *, uint64_t seed);
void delta_deinit(struct delta *);
/* Read a DeltaDiscoveryRequest. Returns ERR_INVALID if it is malformed. */
MUST_CHECK enum err delta_request_read(
    struct slice message, struct discovery_request *);
/* Read it and act on it. Returns ERR_TOO_BIG beyond the limit. Types that we
 * lack are ignored, and so is a rejection that says nothing new. */
MUST_CHECK enum err delta_request(
    struct delta *, struct slice message, struct discovery_request *);
/* Take over the resources of a build, and leave others in their place. */
void delta_update(struct delta *, struct build_result *);
void delta_retry(struct delta *); /* all that is rejected */
/* Append a text and a NUL for each rejection. Returns the rejected_types. */
unsigned delta_rejections(struct delta *, struct buf *out);
/* Returns 0 if Envoy has answered the newest rules. Otherwise returns a number
 * that changes with each of its answers. */
uint64_t delta_unanswered_rules(const struct delta *);
/* Append the next DeltaDiscoveryResponse. Returns false if none is due. */
bool delta_next(struct delta *, struct buf *out);

#endif
