/*
 * Applies central configuration to local proxies; see defaults.h.
 *
 * Tests  tests/compat/central.py
 */
#include <assert.h>

#include "common/codec/msgpack.h"
#include "common/model/mesh/proxy_defaults.h"
#include "common/model/mesh/proxy_mode.h"
#include "defaults.h"

/* --- Services. --- */

static struct slice
name_of(const struct local_service *s)
{
	return (proxy_defaults_name(
	    s->service.kind, s->service.service, &s->service.proxy));
}

bool
defaults_apply(const struct local *l, const struct local_service *s)
{
	if (s == NULL || s->mark.is_deleted || name_of(s).size == 0)
		return (false);
	return (!slice_is(s->service.kind, "connect-proxy") ||
		l->config.merges_lone_proxies ||
		s->service.proxy.destination_service_id.size > 0);
}

void
defaults_request_fill(const struct local_service *s, struct arena *arena,
    struct defaults_request *q)
{
	q->name = name_of(s);
	q->options.token = s->token;
	proxy_defaults_name_upstreams(&s->service.proxy, arena, q);
}

bool
defaults_set(struct local *l, struct local_service *s, const struct defaults *d)
{
	const struct mark before = s->mark;

	assert(defaults_apply(l, s));
	if (s->merge == NULL) {
		s->merge = arena_alloc(&s->arena, sizeof(*s->merge));
		s->merge->own = s->service.proxy;
		arena_init(&s->merge->arena);
	} else if (type_equal(&defaults_type, &s->merge->defaults, d)) {
		return (false);
	}
	arena_reset(&s->merge->arena);
	type_copy(&defaults_type, d, &s->merge->arena, &s->merge->defaults);
	s->service.proxy = proxy_defaults_merge(
	    &s->merge->own, &s->merge->defaults, &s->merge->arena);
	local_service_changed(l, s);
	/* A change that has yet to be pushed keeps its number, for which the
	 * caller of the API waits. */
	if (mark_is_open(&before))
		s->mark = before;
	return (true);
}

void
defaults_inherit(
    struct local *l, struct local_service *s, const struct local_service *old)
{
	if (old != NULL && old->merge != NULL && !old->mark.is_deleted &&
	    defaults_apply(l, s) && slice_equal(name_of(s), name_of(old)))
		defaults_set(l, s, &old->merge->defaults);
}

/* --- What a proxy lacks without its defaults. --- */

static void
name_put(struct buf *out, struct slice name, struct slice upstream)
{
	buf_printf(out, "%s%.*s%s%.*s", out->size > 0 ? ", " : "",
	    SLICE_ARGS(name), upstream.size > 0 ? " of " : "",
	    SLICE_ARGS(upstream));
}

/* The protocol tcp is the default. Upstreams and gateways get their protocols
 * with the discovery chain, so only a sidecar's own can be lacking. */
static void
keys_put(struct buf *out, struct pair_list own, struct pair_list merged,
    struct slice upstream, bool needs_protocol)
{
	for (size_t i = 0; i < merged.count; i++) {
		const struct pair *p = &merged.items[i];
		struct reader value = reader(p->value);

		if (i < own.count && slice_equal(own.items[i].value, p->value))
			continue;
		if (!slice_is(p->key, "protocol") ||
		    (needs_protocol && !slice_is(unpack_raw(&value), "tcp")))
			name_put(out, p->key, upstream);
	}
}

void
defaults_put_lacking(
    const struct local_service *s, const struct defaults *d, struct buf *out)
{
	struct merge m = { .own = s->service.proxy, .defaults = *d };
	struct connect_proxy_config p;

	assert(s->merge == NULL);
	arena_init(&m.arena);
	p = proxy_defaults_merge(&m.own, &m.defaults, &m.arena);
	keys_put(out, m.own.config, p.config, SLICE(""),
	    slice_is(s->service.kind, "connect-proxy"));
	if (mode_is_transparent(p.mode) && m.own.mode.size == 0)
		name_put(out, SLICE("Mode"), SLICE(""));
	if (p.transparency != m.own.transparency)
		name_put(out, SLICE("TransparentProxy"), SLICE(""));
	if (mode_is_permissive(p.mutual_tls_mode))
		name_put(out, SLICE("MutualTLSMode"), SLICE(""));
	if (p.access_logs != m.own.access_logs)
		name_put(out, SLICE("AccessLogs"), SLICE(""));
	if (p.expose.checks != m.own.expose.checks ||
	    p.expose.paths.count != m.own.expose.paths.count)
		name_put(out, SLICE("Expose"), SLICE(""));
	for (size_t i = 0; i < p.upstreams.count; i++) {
		const struct upstream *own = &m.own.upstreams.items[i];
		const struct upstream *u = &p.upstreams.items[i];

		keys_put(
		    out, own->config, u->config, u->destination_name, false);
		if (own->mesh_gateway.mode.size +
			    m.own.mesh_gateway.mode.size ==
			0 &&
		    u->mesh_gateway.mode.size > 0)
			name_put(
			    out, SLICE("MeshGateway"), u->destination_name);
	}
	arena_deinit(&m.arena);
}
