/*
 * Divides the routes that one table of an API gateway may have among its hosts.
 *
 * A host needs routes for its own matches, and then copies of those of the
 * wider hosts, up to the first match that takes all requests.
 *
 * The own matches of all hosts are served first. All hosts grow at the same
 * pace, so only the largest are cut off, whatever their names are. Then the
 * hosts get their copies one after another, beginning with those that need the
 * fewest, so that as many hosts as possible are whole. A host loses only its
 * last matches, so no request takes a wrong route.
 *
 * Time   each match is counted once, and only if a host may still get it
 * Tests  tests/envoy/api_routes_test.py
 */
#include <stdlib.h>
#include <sys/param.h>

#include "common/hash/hash.h"
#include "gateway_parts.h"

#define ROUTES_MAX 65536 /* of one table, under all its hosts */
/* Copies get this many routes even beyond ROUTES_MAX, so that one huge host
 * does not take the wider routes from all others. */
#define COPIES_MIN 16384

struct cost {
	struct idmap_node node; /* with the hash of the match's address */
	size_t routes;
};

/* A host that wants more matches. */
struct claim {
	const struct bound_host *host;
	struct host_budget *budget;
	const struct bound_host *source; /* has the next match */
	size_t index;			 /* of that match in the source */
	size_t need;			 /* the routes that its copies take */
};

struct division {
	struct build *build;
	match_cost_fn *count;
	const void *arg;
	struct idmap costs; /* its nodes are in the arena of the build */
	const struct bound_port *port;
	struct host_budget *budgets; /* one for each host */
	struct claim *claims;	     /* has room for all hosts */
	size_t room; /* the routes that may still be given out */
};

static size_t
cost_of(struct division *d, const struct bound_match *m)
{
	const uintptr_t address = (uintptr_t)m;
	uint64_t id = hash_bytes(0, slice(&address, sizeof(address)));
	struct cost *c = idmap_get(&d->costs, id);

	if (c == NULL) {
		c = arena_alloc(&d->build->arena, sizeof(*c));
		*c = (struct cost){ .node.id = id,
			.routes = d->count(d->build, m, d->arg) };
		idmap_put(&d->costs, &c->node);
	}
	return (c->routes);
}

static bool
takes_all(const struct bound_match *m)
{
	return (m->path_kind == BOUND_PREFIX && m->path.size == 0 &&
		m->written->method.size == 0 &&
		m->written->headers.count == 0 && m->written->query.count == 0);
}

/* Give a host its next matches while it stays within `level` routes. Returns
 * whether it wants more. A claim ends with the host's last own match, or with
 * its last copy. */
static bool
claim_raise(struct division *d, struct claim *c, size_t level)
{
	while (c->index < c->source->match_count) {
		const struct bound_match *m = c->source->matches[c->index];
		size_t routes;

		if (d->room == 0)
			return (true);
		routes = cost_of(d, m);
		if (c->budget->route_count + routes > level)
			return (true);
		d->room -= MIN(routes, d->room);
		c->budget->route_count += routes;
		c->budget->match_count++;
		if ((c->budget->is_whole = takes_all(m)))
			return (false);
		if (++c->index == c->source->match_count &&
		    c->source != c->host && c->source->wider != NULL) {
			c->source = c->source->wider;
			c->index = 0;
		}
	}
	c->budget->is_whole = c->source->wider == NULL;
	return (false);
}

/* Raise all hosts in rounds, until they have their own matches or the room is
 * used up. The level of a round is what each would have if all shared equally.
 */
static void
own_divide(struct division *d)
{
	const struct bound_host *hosts = d->port->hosts;
	size_t count = d->port->host_count, level = 0;

	for (size_t i = 0; i < count; i++)
		d->claims[i] =
		    (struct claim){ &hosts[i], &d->budgets[i], &hosts[i] };
	while (count > 0 && d->room > 0) {
		size_t kept = 0, shared = d->room;

		for (size_t i = 0; i < count; i++)
			shared += d->claims[i].budget->route_count;
		level = MAX(shared / count, level + 1);
		for (size_t i = 0; i < count; i++)
			if (claim_raise(d, &d->claims[i], level))
				d->claims[kept++] = d->claims[i];
		count = kept;
	}
}

/* Returns the routes that the wider hosts have got for their own matches. */
static size_t
copies_need(const struct division *d, const struct bound_host *host)
{
	size_t need = 0;

	while (!d->budgets[host - d->port->hosts].is_whole &&
	       (host = host->wider) != NULL)
		need += d->budgets[host - d->port->hosts].route_count;
	return (need);
}

static int
claim_compare(const void *left, const void *right)
{
	const struct claim *a = left, *b = right;

	if (a->need != b->need)
		return (a->need < b->need ? -1 : 1);
	return ((a->host > b->host) - (a->host < b->host));
}

static void
copies_divide(struct division *d)
{
	size_t count = 0;

	for (size_t i = 0; i < d->port->host_count; i++) {
		const struct bound_host *host = &d->port->hosts[i];
		struct host_budget *budget = &d->budgets[i];

		if (!budget->is_whole &&
		    budget->match_count == host->match_count)
			d->claims[count++] = (struct claim){ host, budget,
				host->wider, .need = copies_need(d, host) };
	}
	if (count > 1)
		qsort(d->claims, count, sizeof(*d->claims), claim_compare);
	d->room = MAX(d->room, COPIES_MIN);
	for (size_t i = 0; i < count; i++)
		claim_raise(d, &d->claims[i], SIZE_MAX);
}

/* The host with the most matches is the likely cause, so the text names it. */
static void
cuts_report(struct build *b, const struct bound_port *port,
    const struct host_budget *budgets)
{
	const struct bound_host *first = NULL, *largest = port->hosts;
	size_t count = 0;

	for (size_t i = 0; i < port->host_count; i++) {
		if (!budgets[i].is_whole && count++ == 0)
			first = &port->hosts[i];
		if (port->hosts[i].match_count > largest->match_count)
			largest = &port->hosts[i];
	}
	if (first == NULL)
		return;
	build_report(b,
	    FORMAT(b,
		"port %lld needs more than %d routes, so some requests for %zu "
		"of its hostnames, such as %.*s, get HTTP status 500; the "
		"hostname %.*s has the most matches (%zu)",
		(long long)port->number, ROUTES_MAX, count,
		SLICE_ARGS(first->name), SLICE_ARGS(largest->name),
		largest->match_count));
}

const struct host_budget *
gateway_budget_divide(struct build *b, const struct bound_port *port,
    match_cost_fn *count, const void *arg)
{
	struct division d = { b, count, arg, .port = port, .room = ROUTES_MAX };

	d.budgets =
	    arena_array(&b->arena, port->host_count, sizeof(*d.budgets));
	d.claims = arena_array(&b->arena, port->host_count, sizeof(*d.claims));
	own_divide(&d);
	copies_divide(&d);
	idmap_deinit(&d.costs);
	cuts_report(b, port, d.budgets);
	return (d.budgets);
}
