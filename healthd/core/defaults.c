/*
 * Merges central configuration into proxies; see defaults.h.
 *
 * Tests  tests/compat/central.py
 */
#include <assert.h>

#include "common/codec/msgpack.h"
#include "common/model/access_logs.h"
#include "defaults.h"

/* --- Free-form configuration. --- */

static struct pair_list config_merge(
    struct pair_list, struct pair_list, struct arena *);

/* As in Consul, the zero of any type counts as not set. */
static bool
is_set(struct slice value)
{
	struct reader rd = reader(value);

	switch (unpack_peek(&rd)) {
	case TOKEN_BOOL:
		return (unpack_bool(&rd));
	case TOKEN_RAW:
		return (unpack_raw(&rd).size > 0);
	case TOKEN_ARRAY:
	case TOKEN_MAP:
		return (unpack(&rd).as.count > 0);
	default:
		return (unpack_float(&rd) != 0);
	}
}

static enum token
token_of(struct slice value)
{
	struct reader rd = reader(value);

	return (rd.rest.size > 0 ? unpack_peek(&rd) : TOKEN_NIL);
}

static struct pair_list
map_unpack(struct slice map, struct arena *arena)
{
	struct reader rd = reader(map);
	size_t count = unpack_map(&rd);
	struct pair *pairs = arena_array(arena, count, sizeof(*pairs));

	for (size_t i = 0; i < count; i++) {
		pairs[i].key = unpack_raw(&rd);
		pairs[i].value = unpack_object(&rd);
	}
	return ((struct pair_list){ pairs, rd.has_failed ? 0 : count });
}

static struct slice
value_merge(struct slice own, struct slice central, struct arena *arena)
{
	struct buf map = { 0 };
	struct pair_list all;

	if (token_of(own) != TOKEN_MAP || token_of(central) != TOKEN_MAP)
		return (is_set(own) ? own : central);
	all = config_merge(
	    map_unpack(own, arena), map_unpack(central, arena), arena);
	pack_map(&map, all.count);
	for (size_t i = 0; i < all.count; i++) {
		pack_raw(&map, all.items[i].key);
		buf_put_slice(&map, all.items[i].value);
	}
	return (arena_take(arena, &map));
}

static struct pair_list
config_merge(
    struct pair_list own, struct pair_list central, struct arena *arena)
{
	struct pair_list all = own;

	if (central.count == 0)
		return (own);
	all.items =
	    arena_array(arena, own.count + central.count, sizeof(*all.items));
	for (size_t i = 0; i < own.count; i++)
		all.items[i] = own.items[i];
	for (size_t i = 0; i < central.count; i++) {
		const struct pair *p = &central.items[i];
		size_t at = 0;

		if (token_of(p->value) == TOKEN_NIL)
			continue;
		while (
		    at < own.count && !slice_equal(own.items[at].key, p->key))
			at++;
		if (at == own.count)
			all.items[all.count++] = *p;
		else
			all.items[at].value =
			    value_merge(own.items[at].value, p->value, arena);
	}
	return (all);
}

/* --- Proxies. --- */

/* The other upstreams are prepared queries, which have no defaults. */
static bool
is_service(const struct upstream *u)
{
	return (u->destination_type.size == 0 ||
		slice_is(u->destination_type, "service"));
}

static struct upstream
upstream_merge(struct merge *m, struct upstream u)
{
	if (!is_service(&u))
		return (u);
	if (u.mesh_gateway.mode.size == 0)
		u.mesh_gateway = m->own.mesh_gateway;
	/* Consul's servers list outdated values too, before the current one. */
	for (size_t i = m->defaults.upstreams.count; i-- > 0;) {
		const struct upstream_defaults *d =
		    &m->defaults.upstreams.items[i];
		struct mesh_gateway_config gateway = { d->gateway_mode };

		if (!slice_equal(d->upstream.id, u.destination_name))
			continue;
		/* A newer Consul sends the mode among the settings. */
		for (size_t k = 0; k < d->config.count; k++) {
			struct pair p = d->config.items[k];

			if (!slice_is(p.key, "mesh_gateway") ||
			    type_decode_all(&mesh_gateway_config_type, p.value,
				&m->arena, &gateway) != ERR_OK)
				u.config = config_merge(u.config,
				    (struct pair_list){ &p, 1 }, &m->arena);
		}
		if (u.mesh_gateway.mode.size == 0)
			u.mesh_gateway = gateway;
		break;
	}
	if (u.mesh_gateway.mode.size == 0)
		u.mesh_gateway = m->defaults.mesh_gateway;
	return (u);
}

static struct connect_proxy_config
proxy_merge(struct merge *m)
{
	struct connect_proxy_config p = m->own;

	p.config = config_merge(p.config, m->defaults.config, &m->arena);
	if (p.mesh_gateway.mode.size == 0)
		p.mesh_gateway = m->defaults.mesh_gateway;
	if (p.access_logs == NULL)
		p.access_logs = access_logs_or_null(m->defaults.access_logs);
	p.expose.checks |= m->defaults.expose.checks;
	if (p.expose.paths.count == 0)
		p.expose.paths = m->defaults.expose.paths;
	if (p.upstreams.count > 0)
		p.upstreams.items = arena_array(
		    &m->arena, p.upstreams.count, sizeof(struct upstream));
	for (size_t i = 0; i < p.upstreams.count; i++)
		p.upstreams.items[i] =
		    upstream_merge(m, m->own.upstreams.items[i]);
	return (p);
}

/* --- Services. --- */

static bool
is_gateway(const struct local_service *s)
{
	return (slice_ends_with(s->service.kind, SLICE("-gateway")));
}

/* Returns the name whose service-defaults apply. */
static struct slice
name_of(const struct local_service *s)
{
	return (is_gateway(s) ? s->service.service
			      : s->service.proxy.destination_service_name);
}

bool
defaults_apply(const struct local *l, const struct local_service *s)
{
	if (s == NULL || s->mark.is_deleted || name_of(s).size == 0)
		return (false);
	if (!slice_is(s->service.kind, "connect-proxy"))
		return (is_gateway(s));
	return (l->config.merges_lone_proxies ||
		s->service.proxy.destination_service_id.size > 0);
}

void
defaults_request_fill(const struct local_service *s, struct arena *arena,
    struct defaults_request *q)
{
	const struct connect_proxy_config *p = &s->service.proxy;

	q->name = name_of(s);
	q->options.token = s->token;
	q->upstreams.items =
	    arena_array(arena, p->upstreams.count, sizeof(struct upstream_id));
	for (size_t i = 0; i < p->upstreams.count; i++)
		if (is_service(&p->upstreams.items[i]))
			q->upstreams.items[q->upstreams.count++].id =
			    p->upstreams.items[i].destination_name;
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
	s->service.proxy = proxy_merge(s->merge);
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
	p = proxy_merge(&m);
	keys_put(out, m.own.config, p.config, SLICE(""),
	    slice_is(s->service.kind, "connect-proxy"));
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
