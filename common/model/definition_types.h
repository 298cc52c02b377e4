/*
 * The definition of a check, which the API and the configuration share. That of
 * a service travels between agents, and is in rpc_types.h. type.h explains the
 * rows.
 */
#ifndef COMMON_DEFINITION_TYPES_H
#define COMMON_DEFINITION_TYPES_H

#include "rpc_types.h"

/* clang-format off */

/* Body of /v1/agent/check/register (docs/consul/http.md 7.2). */
#define CHECK_DEFINITION(F) \
	F(STR, _, id, "ID", 0, 0) \
	F(STR, _, service_id, "ServiceID", 0, 0) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0) \
	CHECK_FIELDS(CHECK_BODY_ROW, F, )

#define DEFINITION_TYPES(X) \
	X(check_definition, CHECK_DEFINITION, "CheckDefinition")
/* clang-format on */

DEFINITION_TYPES(TYPE_DECLARE)

#endif
