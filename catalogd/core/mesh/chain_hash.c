/*
 * Computes the hash of a chain's overrides. Proxies name their connection pools
 * by it, so our servers must compute the same hash as Consul's.
 *
 * Tests  tests/compat/chain.py
 */
#include <inttypes.h>

#include "chain.h"
#include "common/hash/go_hash.h"

#define DIGITS 8

struct slice
chain_hash(const struct chain_overrides *o, struct arena *arena)
{
	uint64_t gateway =
	    go_hash_text(SLICE("MeshGatewayConfig")) ^
	    go_hash_field(SLICE("Mode"), go_hash_text(o->mesh_gateway.mode));
	uint64_t timeout = go_hash_number((uint64_t)o->connect_timeout.ns);
	uint64_t hash = go_hash_text(SLICE("")) ^
			go_hash_field(SLICE("OverrideMeshGateway"), gateway) ^
			go_hash_field(SLICE("OverrideProtocol"),
			    go_hash_text(o->protocol)) ^
			go_hash_field(SLICE("OverrideConnectTimeout"), timeout);

	return (slice_head(
	    arena_printf(arena, "%0*" PRIx64, DIGITS, hash), DIGITS));
}
