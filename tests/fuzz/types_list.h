/* Every struct type, for fuzz targets to choose from. */
#ifndef TESTS_FUZZ_TYPES_LIST_H
#define TESTS_FUZZ_TYPES_LIST_H

#include "common/model/acl_types.h"
#include "common/model/change_types.h"
#include "common/model/compare_types.h"
#include "common/model/deploy_types.h"
#include "common/model/enroll_types.h"
#include "common/model/history_types.h"
#include "common/model/instance_health.h"
#include "common/model/load_types.h"
#include "common/model/local_types.h"
#include "common/model/mesh/ca_types.h"
#include "common/model/mesh/chain_types.h"
#include "common/model/mesh/dataplane_types.h"
#include "common/model/mesh/gateway_binding_types.h"
#include "common/model/mesh/inferred_types.h"
#include "common/model/mesh/proxy_types.h"
#include "common/model/mesh/served_types.h"
#include "common/model/mesh/topology_types.h"
#include "common/model/mesh/virtual_types.h"
#include "common/model/oidc_types.h"
#include "common/model/raft_types.h"
#include "common/model/readers_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/serf_types.h"
#include "common/model/shared_types.h"
#include "common/model/status_types.h"
#include "common/model/view_types.h"
#include "common/model/why_types.h"
#include "common/model/traffic_mark_types.h"

static const struct {
	const char *name;
	const struct type *type;
} types_list[] = {
#define X(name, rows, go_name) { #name, &name##_type },
	RPC_MAP_TYPES(X) CA_TYPES(X) RPC_BARE_TYPES(X) LOCAL_TYPES(
	    X) CHANGE_TYPES(X) ACL_TYPES(X) CHAIN_TYPES(X) STATUS_TYPES(X)
	    VIEW_TYPES(X) WHY_TYPES(X) TRAFFIC_MARK_TYPES(X) COMPARE_TYPES(
		X) PROXY_TYPES(X) DATAPLANE_TYPES(X) SERVED_TYPES(X)
		SAFEGUARD_TYPES(X) ENROLL_TYPES(X) SHARED_TYPES(
		    X) VIRTUAL_TYPES(X) INFERRED_TYPES(X) EDGE_TYPES(X)
		    DEFINITION_TYPES(X) RAFT_TYPES(X) SERF_TYPES(X)
			TOPOLOGY_TYPES(X) X(defaults_response, _, _)
			    GATEWAY_BINDING_TYPES(X) X(gateway_inputs, _, _)
				READERS_TYPES(X) HISTORY_TYPES(X) LOAD_TYPES(X)
				    OIDC_TYPES(X) INSTANCE_HEALTH_TYPES(X)
					DEPLOY_TYPES(X)
#undef X
};

/* Removes the first line of *in, and returns the type that it names. Names keep
 * their meaning when types are added. Any other line chooses by its hash, so
 * that a search also reaches the types that have no seed. */
static inline const struct type *
types_pick(struct slice *in)
{
	struct slice name = slice_take_field(in, '\n');

	for (size_t i = 0; i < COUNT_OF(types_list); i++)
		if (slice_is(name, types_list[i].name))
			return (types_list[i].type);
	return (types_list[slice_hash(name) % COUNT_OF(types_list)].type);
}

#endif
