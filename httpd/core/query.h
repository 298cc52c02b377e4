/*
 * The parameters of a request, and the options that all reads share.
 *
 * Source  Go's url.ParseQuery (1.15: '&' and ';' both separate);
 *	   docs/consul/http.md 1.6
 */
#ifndef HTTPD_QUERY_H
#define HTTPD_QUERY_H

#include "common/base/arena.h"
#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/model/rpc_types.h"

#define QUERY_PARAMS_MAX      256 /* our own limit: a query with more is invalid */
#define QUERY_MANY_PARAMS_MAX 16384 /* where each one is a subscription */

struct param {
	struct slice name;
	struct slice value;
};

struct query {
	struct param *items; /* lent by the arena */
	size_t count;
};

/* Returns false if an escape is broken. */
MUST_CHECK bool query_parse(struct slice text, struct arena *, struct query *);
/* The same with up to QUERY_MANY_PARAMS_MAX parameters, which is too many for
 * query_encode(). */
MUST_CHECK bool query_parse_many(
    struct slice text, struct arena *, struct query *);

bool query_has(const struct query *, const char *name);
/* The first value of that name; empty if there is none. */
struct slice query_get(const struct query *, const char *name);
/* All values of that name, in order. */
struct slice_list query_all(
    const struct query *, const char *name, struct arena *);
/* All parameters, sorted by name and escaped: Go's Values.Encode(). */
void query_encode(const struct query *, struct buf *out);

/* Go's strconv.ParseUint(value, 10, 64). */
MUST_CHECK bool query_u64(struct slice value, uint64_t *out, const char **why);
/* Go's strconv.Atoi: a sign is allowed. */
MUST_CHECK bool query_int(struct slice value, int64_t *out, const char **why);
/* Go's strconv.ParseBool: 1 t T TRUE true True and their opposites. */
MUST_CHECK bool query_bool(struct slice value, bool *out);

/* What Consul uses of a Cache-Control header; 0 if absent. */
struct cache_control {
	struct duration max_age; /* 0: any */
	struct duration stale_if_error;
	bool must_revalidate;
};

/* Returns false if a number in it is invalid. */
MUST_CHECK bool query_cache_control_parse(
    struct slice header, struct cache_control *out);
/* Read index, wait, max_stale and consistency into `options`. Returns NULL, or
 * the text of the 400. */
const char *query_options_parse(
    const struct query *, struct arena *, struct query_options *options);
/* The two halves of query_options_parse(), since some endpoints have only one:
 * stale, consistent, cached and max_stale; and wait and index. */
const char *query_consistency_parse(
    const struct query *, struct arena *, struct query_options *options);
const char *query_wait_parse(
    const struct query *, struct query_options *options);
/* node-meta=k:v, any number of them. */
void query_node_meta(
    const struct query *, struct arena *, struct pair_list *out);

#endif
