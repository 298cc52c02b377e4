/*
 * Reads the settings that an ingress-gateway entry has for one of its services.
 *
 * Tests  tests/envoy/routes_test.py, tests/fuzz/xds_fuzz.c
 */
#include "parts.h"

const struct ingress_service *
ingress_service_find(const struct ingress_listener *l, struct slice name)
{
	static const struct ingress_service none;
	const struct ingress_service *wildcard = &none;

	EACH(it, l->services) {
		if (slice_equal_fold(it->name, name))
			return (it);
		if (slice_is(it->name, "*"))
			wildcard = it;
	}
	return (wildcard);
}

/* In an ingress gateway, a limit of 0 is not given. */
static struct given_number *
limit_of(struct build *b, int64_t own, int64_t usual)
{
	struct given_number *limit = arena_alloc(&b->arena, sizeof(*limit));

	limit->value = own > 0 ? own : usual;
	return (limit->value > 0 ? limit : NULL);
}

/* An empty passive check is not given either. */
static struct passive_check *
check_of(const struct ingress_limits *l)
{
	return (type_is_set(&passive_check_type, l->passive_check)
		    ? l->passive_check
		    : NULL);
}

const struct json *
ingress_service_settings(struct build *b, const struct config_entry *entry,
    const struct ingress_service *s)
{
	static const struct ingress_limits none;
	const struct ingress_limits *own = &s->limits;
	const struct ingress_limits *usual =
	    entry->defaults != NULL ? entry->defaults : &none;
	struct upstream_limits limits = {
		limit_of(b, own->connections, usual->connections),
		limit_of(b, own->pending_requests, usual->pending_requests),
		limit_of(
		    b, own->concurrent_requests, usual->concurrent_requests),
	};
	const struct upstream_config config = { .limits = &limits,
		.passive_check =
		    check_of(own) != NULL ? check_of(own) : check_of(usual) };

	if (!is_v3(b)) {
		if (type_is_set(&ingress_limits_type, usual) ||
		    type_find_newer(&ingress_service_type, s, WIRE_ENVOY).size >
			0)
			build_warn(
			    b, SLICE("the connection limits and header "
				     "modifications of an ingress service are "
				     "ignored: they need xDS version 3, but "
				     "this Envoy uses version 2"));
		return (NULL);
	}
	return (settings_of_fields(b, &config));
}
