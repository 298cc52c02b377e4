/* What all limits spare; see spared.h. */
#include <string.h>
#include <sys/param.h>

#include "spared.h"

#define ROUTES_MAX 3

struct spared_route {
	const char *path;      /* its beginning */
	const char *parameter; /* that the query must have, or NULL */
};

struct spared_row {
	const char *method; /* a name, or all of a service if it ends in "." */
	enum spared_if when;
	struct spared_route routes[ROUTES_MAX]; /* that serve the same end */
};

/* clang-format off */
static const struct spared_row rows[] = {
	/* Tokens. */
	{ "ACL.Authorize",                    SPARED_ALWAYS, {} },
	{ "ACL.GetPolicy",                    SPARED_ALWAYS, {} },
	{ "ACL.PolicyResolve",                SPARED_ALWAYS, {} },
	{ "ACL.RoleResolve",                  SPARED_ALWAYS, {} },
	{ "ACL.TokenRead",                    SPARED_IF_SECRET,
	    { { "/v1/acl/token/self", NULL } } },
	{ "Internal.TokenRights",             SPARED_ALWAYS, {} },
	/* The mesh. */
	{ "AutoEncrypt.",                     SPARED_ALWAYS, {} },
	{ "Catalog.GatewayServices",          SPARED_IF_MESH, {} },
	{ "ConfigEntry.List",                 SPARED_IF_MESH, {} },
	{ "ConfigEntry.ResolveServiceConfig", SPARED_ALWAYS, {} },
	{ "ConnectCA.Roots",                  SPARED_ALWAYS,
	    { { "/v1/agent/connect/ca/roots", NULL } } },
	{ "ConnectCA.Sign",                   SPARED_ALWAYS,
	    { { "/v1/agent/connect/ca/leaf/", NULL } } },
	{ "ConnectCA.SignIntermediate",       SPARED_ALWAYS, {} },
	{ "FederationState.",                 SPARED_ALWAYS, {} },
	{ "Intention.Match",                  SPARED_IF_ENFORCED,
	    { { "/v1/agent/connect/authorize", NULL } } },
	{ "Internal.APIGateway",              SPARED_IF_MESH, {} },
	{ "Internal.ProxyConfig",             SPARED_IF_MESH, {} },
	/* Locks. */
	{ "KVS.Apply",                        SPARED_IF_RELEASE,
	    { { "/v1/kv/", "release" } } },
	{ "KVS.Get",                          SPARED_IF_LOCKED, {} },
	{ "Session.Apply",                    SPARED_IF_END,
	    { { "/v1/session/destroy/", NULL } } },
	{ "Session.Renew",                    SPARED_ALWAYS,
	    { { "/v1/session/renew/", NULL } } },
	/* The node, services and checks of an agent. */
	{ "Catalog.Deregister",               SPARED_IF_SYNC, {} },
	{ "Catalog.FloorHolds",               SPARED_IF_SYNC, {} },
	{ "Catalog.NodeServiceList",          SPARED_IF_SYNC, {} },
	{ "Catalog.Register",                 SPARED_IF_SYNC,
	    { { "/v1/agent/service/", NULL }, { "/v1/agent/check/", NULL } } },
	{ "Coordinate.Update",                SPARED_ALWAYS, {} },
	{ "Health.NodeChecks",                SPARED_IF_SYNC, {} },
	{ "Shared.",                          SPARED_ALWAYS, {} },
	{ "Views.",                           SPARED_ALWAYS, {} },
	/* Operators. */
	{ "Operator.",                        SPARED_ALWAYS,
	    { { "/v1/operator/", NULL } } },
	{ "Status.",                          SPARED_ALWAYS,
	    { { "/v1/status/", NULL }, { "/v1/agent/status", NULL },
	      { "/v1/agent/members", NULL } } },
};
/* clang-format on */

static bool
is_named(const struct spared_row *row, const char *name)
{
	size_t size = strlen(row->method);

	return (strncmp(name, row->method, size) == 0 &&
		(name[size] == '\0' || name[size - 1] == '.'));
}

static enum spared_if
row_find(enum method method)
{
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (is_named(&rows[i], method_rows[method].name))
			return (rows[i].when);
	return (SPARED_NEVER);
}

/* Each call asks, so the rows are searched only once for a method. */
enum spared_if
spared_method(enum method method)
{
	static struct {
		bool is_known;
		enum spared_if when;
	} found[METHOD_COUNT];

	if (!found[method].is_known) {
		found[method].when = row_find(method);
		found[method].is_known = true;
	}
	return (found[method].when);
}

bool
spared_needs_client(enum method method)
{
	enum spared_if when = spared_method(method);

	return (when == SPARED_IF_SYNC || when == SPARED_IF_MESH ||
		when == SPARED_IF_ENFORCED);
}

static bool
has_parameter(struct slice query, const char *name)
{
	while (query.size > 0) {
		size_t end = MIN(slice_find(query, '&', 0), query.size);
		size_t equals = MIN(slice_find(query, '=', 0), end);

		if (slice_is(slice_head(query, equals), name))
			return (true);
		query = slice_tail(query, MIN(end + 1, query.size));
	}
	return (false);
}

static bool
is_on_route(const struct spared_route *r, struct slice path, struct slice query)
{
	return (r->path != NULL &&
		slice_starts_with(path, slice_of_text(r->path)) &&
		(r->parameter == NULL || has_parameter(query, r->parameter)));
}

bool
spared_target(struct slice target)
{
	size_t end = MIN(slice_find(target, '?', 0), target.size);
	struct slice path = slice_head(target, end);
	struct slice query = slice_tail(target, MIN(end + 1, target.size));

	if (has_parameter(query, "index") || has_parameter(query, "hash"))
		return (false);
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		for (size_t k = 0; k < ROUTES_MAX; k++)
			if (is_on_route(&rows[i].routes[k], path, query))
				return (true);
	return (false);
}
