/*
 * Adds sidecars to services; see sidecar.h.
 *
 * Tests  tests/healthd/sidecar_test.c,
 *        tests/system/mesh/sidecar_restart_test.py
 */
#include "common/codec/msgpack.h"
#include "common/log/log.h"
#include "common/model/ports.h"
#include "definition.h"
#include "sidecar.h"

#define CHECK_INTERVAL SECONDS(10)

/* The range of ports for sidecars, and which of them are not free. */
struct ports {
	int64_t first, last;
	bool *is_used;	   /* by a registered service, or an earlier sidecar */
	bool *is_named;	   /* by a definition, or among a service's Ports */
	bool chooses_anew; /* as in struct definitions */
	struct arena *arena;
};

static bool
is_in_range(const struct ports *p, int64_t port)
{
	return (port >= p->first && port <= p->last);
}

/* The marks are NULL only if the range is empty. */
static void
port_mark(const struct ports *p, bool *marks, int64_t port)
{
	if (is_in_range(p, port))
		/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference) */
		marks[port - p->first] = true;
}

static void
named_ports_mark(struct ports *p, const struct service_newer *newer)
{
	for (size_t i = 0; i < newer->ports.count; i++)
		port_mark(p, p->is_named, newer->ports.items[i].port);
}

static void
definition_mark(struct ports *p, const struct service_definition *d)
{
	port_mark(p, p->is_named, d->port);
	named_ports_mark(p, &d->newer);
	if (d->connect != NULL && d->connect->sidecar_service != NULL)
		port_mark(p, p->is_named, d->connect->sidecar_service->port);
}

static void
ports_read(const struct local *l, const struct definitions *in,
    struct arena *arena, struct ports *p)
{
	size_t count;

	*p = (struct ports){
		.first = l->config.sidecar_port_min,
		.last = l->config.sidecar_port_max,
		.chooses_anew = in->chooses_anew,
		.arena = arena,
	};
	if (p->first < 1 || p->last < p->first) {
		p->last = p->first - 1; /* empty */
		return;
	}
	count = (size_t)(p->last - p->first + 1);
	p->is_used = arena_array(arena, count, sizeof(*p->is_used));
	p->is_named = arena_array(arena, count, sizeof(*p->is_named));
	for (size_t i = 0; i < l->services.count; i++) {
		const struct local_service *s =
		    (const struct local_service *)l->services.rows[i];

		if (s->mark.is_deleted ||
		    (p->chooses_anew && s->source == SOURCE_FILE))
			continue;
		port_mark(p, p->is_used, s->service.port);
		named_ports_mark(p, &s->service.newer);
	}
	for (size_t i = 0; i < in->service_count; i++)
		definition_mark(p, &in->services[i]);
}

/* Returns the first port that is not in use, or 0. */
static int64_t
port_find(const struct ports *p, bool may_be_named)
{
	if (p->is_used == NULL) /* the range is empty */
		return (0);
	for (int64_t port = p->first; port <= p->last; port++)
		if (!p->is_used[port - p->first] &&
		    (may_be_named || !p->is_named[port - p->first]))
			return (port);
	return (0);
}

/* Returns a port for the sidecar `id`, or 0 if there is none. */
static int64_t
port_choose(const struct local *l, const struct ports *p, struct slice id)
{
	const struct local_service *old = local_service_find(l, id);
	bool has_port = old != NULL && is_in_range(p, old->service.port);
	int64_t port;

	if (has_port && !p->chooses_anew &&
	    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): in range */
	    !p->is_named[old->service.port - p->first])
		return (old->service.port);
	if ((port = port_find(p, false)) != 0)
		return (port);
	/* Consul starts with such definitions, so we must not refuse them. The
	 * two services may also have different addresses. */
	port = has_port ? old->service.port : port_find(p, true);
	if (port != 0)
		log_warn("agent",
		    "a sidecar was given a port that is already assigned, "
		    "because no port is free between ports.sidecar_min_port "
		    "and sidecar_max_port",
		    "service=%.*s port=%lld", SLICE_ARGS(id), (long long)port);
	return (port);
}

static enum err
port_refuse(const struct ports *p, struct buf *why)
{
	buf_put_text(why,
	    "Invalid SidecarService: no port provided for sidecar_service "
	    "and ");
	if (p->first < 1)
		buf_put_text(why, "auto-assignment disabled in config");
	else
		buf_printf(why,
		    "none left in the configured range [%lld, %lld]",
		    (long long)p->first, (long long)p->last);
	return (ERR_REFUSED);
}

static void
proxy_fill(const struct service_definition *parent, struct slice parent_id,
    struct arena *arena, struct service_definition *sidecar)
{
	struct connect_proxy_config *proxy = arena_alloc(arena, sizeof(*proxy));

	if (sidecar->proxy != NULL)
		*proxy = *sidecar->proxy;
	if (proxy->destination_service_name.size == 0)
		proxy->destination_service_name = parent->name;
	if (proxy->destination_service_id.size == 0)
		proxy->destination_service_id = parent_id;
	if (proxy->local_service_address.size == 0)
		proxy->local_service_address = SLICE("127.0.0.1");
	if (proxy->local_service_port == 0)
		proxy->local_service_port =
		    ports_main(parent->port, &parent->newer);
	sidecar->proxy = proxy;
}

/* Returns the encoded value of a key of the proxy's Config, or an empty one. */
static struct reader
setting(const struct connect_proxy_config *proxy, const char *key)
{
	for (size_t i = 0; i < proxy->config.count; i++)
		if (slice_equal_fold(
			proxy->config.items[i].key, slice_of_text(key)))
			return (reader(proxy->config.items[i].value));
	return (reader(SLICE("")));
}

struct slice
sidecar_bind_address(const struct connect_proxy_config *proxy, bool *is_any)
{
	struct reader value = setting(proxy, "bind_address");
	struct slice address = unpack_raw(&value);

	*is_any = slice_is(address, "0.0.0.0") || slice_is(address, "::");
	return (*is_any ? SLICE("") : address);
}

/* Returns where the proxy listens. Consul 1.8.7 always takes the address of the
 * local service. That stays right for a proxy that listens on all addresses,
 * whose registered one may be behind a NAT. */
static struct service_address
listener_of(const struct local *l, const struct service_definition *s)
{
	struct reader value = setting(s->proxy, "bind_port");
	double port = unpack_float(&value);
	bool is_any;
	struct service_address at = { sidecar_bind_address(s->proxy, &is_any),
		s->port };

	if (at.address.size > 0)
		at.port =
		    port >= 1 && port <= UINT16_MAX ? (int64_t)port : at.port;
	else if (s->address.size > 0 &&
		 (!is_any || l->config.checks_sidecar_address))
		at.address = s->address;
	else
		at.address = s->proxy->local_service_address;
	return (at);
}

/* Without checks of its own, a sidecar has one that connects to it, and one
 * that follows the service. */
static void
checks_fill(const struct local *l, struct slice parent_id, struct arena *arena,
    struct service_definition *s)
{
	struct service_address at = listener_of(l, s);
	bool is_ipv6 = slice_find(at.address, ':', 0) != SIZE_MAX;
	struct check_type *checks;

	if (definition_checks(s, arena).count > 0)
		return;
	checks = arena_array(arena, 2, sizeof(*checks));
	checks[0].name = SLICE("Connect Sidecar Listening");
	checks[0].tcp =
	    arena_printf(arena, is_ipv6 ? "[%.*s]:%lld" : "%.*s:%lld",
		SLICE_ARGS(at.address), (long long)at.port);
	checks[0].interval = CHECK_INTERVAL;
	checks[1].name = arena_printf(
	    arena, "Connect Sidecar Aliasing %.*s", SLICE_ARGS(parent_id));
	checks[1].alias_service = parent_id;
	s->checks.items = checks;
	s->checks.count = 2;
}

static enum err
sidecar_build(const struct local *l, struct ports *ports,
    const struct service_definition *parent, struct service_definition *out,
    struct buf *why)
{
	struct slice id = parent->id.size > 0 ? parent->id : parent->name;
	struct arena *arena = ports->arena;

	if (parent->connect->sidecar_service->newer.ports.count > 0)
		return (FAIL(why, ERR_REFUSED,
		    "Invalid SidecarService: a sidecar cannot have Ports"));
	*out = *parent->connect->sidecar_service;
	out->connect = NULL;
	out->id = arena_printf(arena, "%.*s" SIDECAR_SUFFIX, SLICE_ARGS(id));
	if (out->kind.size == 0)
		out->kind = SLICE("connect-proxy");
	if (out->name.size == 0)
		out->name = arena_printf(
		    arena, "%.*s" SIDECAR_SUFFIX, SLICE_ARGS(parent->name));
	if (out->address.size == 0)
		out->address = parent->address;
	if (out->token.size == 0)
		out->token = parent->token;
	if (out->tags.count == 0)
		out->tags = parent->tags;
	if (out->meta.count == 0)
		out->meta = parent->meta;
	if (out->newer.locality == NULL)
		out->newer.locality = parent->newer.locality;
	if (out->port < 1)
		out->port = port_choose(l, ports, out->id);
	if (out->port < 1)
		return (port_refuse(ports, why));
	port_mark(ports, ports->is_used, out->port);
	proxy_fill(parent, id, arena, out);
	checks_fill(l, id, arena, out);
	return (definition_sidecar_validate(out, why) ? ERR_OK : ERR_REFUSED);
}

enum err
sidecars_expand(const struct local *l, const struct definitions *in,
    struct arena *arena, struct definitions *out, struct buf *why)
{
	size_t room = 2 * in->service_count;
	struct service_definition *all = arena_array(arena, room, sizeof(*all));
	bool *is_sidecar = arena_array(arena, room, sizeof(*is_sidecar));
	struct ports ports = { 0 };
	size_t count = 0;
	enum err err = ERR_OK;

	for (size_t i = 0; i < in->service_count && err == ERR_OK; i++) {
		const struct service_definition *d = &in->services[i];
		struct service_connect *connect;

		all[count++] = *d;
		if (d->connect == NULL || d->connect->sidecar_service == NULL)
			continue;
		if (ports.arena == NULL)
			ports_read(l, in, arena, &ports);
		connect = arena_alloc(arena, sizeof(*connect));
		connect->native = d->connect->native;
		all[count - 1].connect = connect;
		is_sidecar[count] = true;
		err = sidecar_build(l, &ports, d, &all[count++], why);
	}
	*out = *in;
	out->services = all;
	out->is_sidecar = is_sidecar;
	out->service_count = count;
	return (err);
}

static struct local_service *
suffixed_find(const struct local *l, struct slice id)
{
	struct local_service *s;
	struct buf text = { 0 };

	buf_printf(&text, "%.*s" SIDECAR_SUFFIX, SLICE_ARGS(id));
	s = local_service_find(l, buf_slice(&text));
	buf_deinit(&text);
	return (s);
}

struct local_service *
sidecar_find(const struct local *l, struct slice id)
{
	struct local_service *s = suffixed_find(l, id);

	return (s != NULL && s->is_sidecar ? s : NULL);
}

const struct local_service *
sidecar_recognize(const struct local *l, struct slice id)
{
	const struct local_service *s = suffixed_find(l, id);

	if (s == NULL || local_service_find(l, id) == NULL)
		return (NULL);
	return (s->is_sidecar ||
			slice_equal(s->service.proxy.destination_service_id, id)
		    ? s
		    : NULL);
}
