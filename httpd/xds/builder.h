/*
 * Keeps one scope of an Envoy's configuration up to date: follows the facts
 * that its last build has used, and builds again in a worker when one changes.
 *
 * Pace     a change after a quiet time is built at once. Then the builder
 *          rests, so that constant changes take only a part of a worker
 * Partial  a result that lacks new facts is held back for a while, because
 *          Envoy would send traffic to clusters without endpoints. Rules and
 *          certificates are never held back
 */
#ifndef HTTPD_XDS_BUILDER_H
#define HTTPD_XDS_BUILDER_H

#include "admission.h"
#include "httpd/xds/core/delta.h"

struct builder;

/* Takes a result that is usable or has failed. It may take over the resources,
 * and must not free the builder. */
typedef void built_fn(void *arg, struct build_result *);

/* Of the input, only proxy_id, token, api, scope and has_safe_regex are read.
 * The delta is lent, and tells each build which clusters Envoy has. It is NULL
 * if the builds do not need that. */
struct builder *builder_new(struct httpd *, const struct build_input *,
    struct admission *, struct delta *, built_fn *, void *arg);
/* Build again, because the admission, which is lent, has changed. */
void builder_refresh(struct builder *);
/* Build again if these fields of the input have changed, or if the last build
 * began before Envoy told its clusters. */
void builder_adapt(
    struct builder *, unsigned rejected_types, uint32_t rules_salt);
void builder_free(struct builder *); /* NULL is fine */

#endif
