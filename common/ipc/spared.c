/* What all limits spare; see spared.h. */
#include <string.h>

#include "spared.h"

struct spared_row {
	const char *method; /* a name, or all of a service if it ends in "." */
	enum spared_if when;
};

/* clang-format off */
static const struct spared_row rows[] = {
	/* Tokens. */
	{ "ACL.Authorize",                    SPARED_ALWAYS },
	{ "ACL.GetPolicy",                    SPARED_ALWAYS },
	{ "ACL.PolicyResolve",                SPARED_ALWAYS },
	{ "ACL.RoleResolve",                  SPARED_ALWAYS },
	{ "ACL.TokenRead",                    SPARED_IF_SECRET },
	{ "Internal.TokenRights",             SPARED_ALWAYS },
	/* The mesh. */
	{ "AutoEncrypt.",                     SPARED_ALWAYS },
	{ "Catalog.GatewayServices",          SPARED_IF_MESH },
	{ "ConfigEntry.List",                 SPARED_IF_MESH },
	{ "ConfigEntry.ResolveServiceConfig", SPARED_ALWAYS },
	{ "ConnectCA.Roots",                  SPARED_ALWAYS },
	{ "ConnectCA.Sign",                   SPARED_ALWAYS },
	{ "ConnectCA.SignIntermediate",       SPARED_ALWAYS },
	{ "FederationState.",                 SPARED_ALWAYS },
	{ "Intention.Match",                  SPARED_IF_ENFORCED },
	/* Locks. */
	{ "KVS.Apply",                        SPARED_IF_RELEASE },
	{ "KVS.Get",                          SPARED_IF_LOCKED },
	{ "Session.Apply",                    SPARED_IF_END },
	{ "Session.Renew",                    SPARED_ALWAYS },
	/* The node, services and checks of an agent. */
	{ "Catalog.Deregister",               SPARED_IF_SYNC },
	{ "Catalog.FloorHolds",               SPARED_IF_SYNC },
	{ "Catalog.NodeServiceList",          SPARED_IF_SYNC },
	{ "Catalog.Register",                 SPARED_IF_SYNC },
	{ "Coordinate.Update",                SPARED_ALWAYS },
	{ "Health.NodeChecks",                SPARED_IF_SYNC },
	{ "Views.",                           SPARED_ALWAYS },
	/* Operators. */
	{ "Operator.",                        SPARED_ALWAYS },
	{ "Status.",                          SPARED_ALWAYS },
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
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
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
