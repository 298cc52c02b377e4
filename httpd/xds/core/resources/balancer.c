/*
 * The load balancer of a service-resolver. Its policy is a part of a cluster,
 * and what it hashes is a part of each route that leads there.
 *
 * Tests  tests/envoy/routes_test.py, tests/fuzz/xds_fuzz.c
 */
#include <sys/param.h>

#include "parts.h"

static bool
is_usable(struct build *b, const struct balancer *lb)
{
	struct slice mistake;

	if (lb == NULL || !is_v3(b))
		return (false);
	if ((mistake = balancer_mistake(lb, &b->arena)).size > 0)
		build_warn(
		    b, FORMAT(b, "a LoadBalancer setting is ignored: %.*s",
			   SLICE_ARGS(mistake)));
	return (mistake.size == 0);
}

void
balancer_put(struct build *b, struct tree *t, const struct balancer *lb)
{
	static const struct {
		const char *policy, *value;
	} rows[] = {
		{ "least_request", "LEAST_REQUEST" },
		{ "maglev", "MAGLEV" },
		{ "random", "RANDOM" },
		{ "ring_hash", "RING_HASH" },
	};

	if (!is_usable(b, lb))
		return;
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (slice_is(lb->policy, rows[i].policy))
			tree_word(t, "lb_policy", rows[i].value);
	if (lb->least_request != NULL && lb->least_request->choices > 0)
		tree_number(t, "least_request_lb_config.choice_count",
		    lb->least_request->choices);
	if (lb->ring != NULL && lb->ring->least > 0)
		tree_number(t, "ring_hash_lb_config.minimum_ring_size",
		    MIN(lb->ring->least, RING_SIZE_LEAST_MAX));
	if (lb->ring != NULL && lb->ring->most > 0)
		tree_number(
		    t, "ring_hash_lb_config.maximum_ring_size", lb->ring->most);
}

/* With a ttl, Envoy makes a missing cookie; 0 makes it one for the session. */
static void
cookie_put(struct tree *t, const struct hash_policy *p)
{
	tree_text(t, "name", p->value);
	if (p->cookie == NULL)
		return;
	tree_text(t, "path", p->cookie->path);
	if (p->cookie->is_session || p->cookie->ttl.ns > 0)
		tree_duration(t, "ttl", duration_for_envoy(p->cookie->ttl));
}

void
balancer_put_hashes(
    struct build *b, struct tree *action, const struct balancer *lb)
{
	if (!is_usable(b, lb))
		return;
	EACH(it, lb->hashes) {
		struct tree *t = tree_at(action, "hash_policy[]");

		tree_bool(t, "terminal", it->is_terminal);
		if (it->is_source_ip)
			tree_bool(t, "connection_properties.source_ip", true);
		else if (slice_is(it->field, "cookie"))
			cookie_put(tree_at(t, "cookie"), it);
		else if (slice_is(it->field, "header"))
			tree_text(t, "header.header_name", it->value);
		else
			tree_text(t, "query_parameter.name", it->value);
	}
}

void
balancer_put_source(
    struct build *b, struct tree *tcp, const struct balancer *lb)
{
	if (!is_usable(b, lb))
		return;
	EACH(it, lb->hashes)
		if (it->is_source_ip) {
			tree_at(tcp, "hash_policy[].source_ip");
			return;
		}
}
