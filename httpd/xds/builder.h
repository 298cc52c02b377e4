/*
 * Keeps the units of Envoy's configuration (core/resources/build.h) up to date.
 * A builder follows the facts that its last build has used, and builds again in
 * a worker when one changes.
 *
 * Sharing  all who ask for the same input within one audience use one builder.
 *          A builder of clusters is itself a user of the builders of their
 *          endpoints, and passes new endpoints on without a build.
 *          Private audiences whose lookups have given the same answers take
 *          their endpoints from one build
 * Pace     a change after a quiet time is built at once. Then the builder
 *          rests, so that constant changes take only a part of a worker
 * Partial  a result that lacks new facts is held back for a while, because
 *          Envoy would send traffic to clusters without endpoints. Rules and
 *          certificates are never held back
 * Tests    tests/system/mesh/xds_sharing_test.py
 */
#ifndef HTTPD_XDS_BUILDER_H
#define HTTPD_XDS_BUILDER_H

#include "httpd/httpd.h"
#include "httpd/xds/core/resources/product.h"

struct audience;
struct builder;

struct builder_user {
	LIST_ENTRY(builder_user) link;
	struct builder *builder; /* NULL if it uses none */
	/* Called when the product, its revision or builder_needs_token()
	 * changes. It must not join or leave a builder. */
	void (*changed)(void *arg);
	void *arg;
	struct slice proxy_id; /* for the log; lent */
	bool is_served;	       /* it has had a product of another builder */
};

/* Use the builder of this input, which may have a product already. Only unit,
 * subject, api, token, has_safe_regex, rejected_types, rules_salt and clusters
 * of the input are read. */
void builder_join(struct httpd *, struct audience *, const struct build_input *,
    struct builder_user *);
void builder_leave(struct builder_user *); /* fine if it uses none */
/* Returns the last result that is usable or has failed, or NULL. It is lent
 * until the next change. */
struct product *builder_product(const struct builder *);
/* Returns whether the build needs a fact that its audience cannot share. The
 * builder has stopped then, and its users must join with a private audience. */
bool builder_needs_token(const struct builder *);
const struct audience *builder_audience(const struct builder *);
/* Returns whether the input has exactly these clusters. */
bool builder_has_clusters(const struct builder *, struct slice_list);

#endif
