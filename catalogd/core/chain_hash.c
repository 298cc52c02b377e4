/*
 * The hash of a chain's overrides. Proxies name their connection pools by it,
 * so it must not depend on whether one of Consul's servers answers or one of
 * ours.
 *
 * Tests   tests/compat/chain.py
 * Source  mitchellh/hashstructure: a struct is the XOR of the hashes of its
 *         type's name and of its fields, all by FNV-1
 */
#include <inttypes.h>

#include "chain.h"

#define FNV_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)
#define DIGITS	  8

static uint64_t
of_text(struct slice text)
{
	uint64_t hash = FNV_BASIS;

	for (size_t i = 0; i < text.size; i++)
		hash = (hash * FNV_PRIME) ^ text.data[i];
	return (hash);
}

static uint64_t
add_number(uint64_t hash, uint64_t number)
{
	for (unsigned shift = 0; shift < 64; shift += 8)
		hash = (hash * FNV_PRIME) ^ (uint8_t)(number >> shift);
	return (hash);
}

static uint64_t
of_field(const char *name, uint64_t value)
{
	return (add_number(
	    add_number(FNV_BASIS, of_text(slice_of_text(name))), value));
}

struct slice
chain_hash(const struct chain_overrides *o, struct arena *arena)
{
	uint64_t gateway = of_text(SLICE("MeshGatewayConfig")) ^
			   of_field("Mode", of_text(o->mesh_gateway.mode));
	uint64_t timeout =
	    add_number(FNV_BASIS, (uint64_t)o->connect_timeout.ns);
	uint64_t hash = of_text(SLICE("")) ^
			of_field("OverrideMeshGateway", gateway) ^
			of_field("OverrideProtocol", of_text(o->protocol)) ^
			of_field("OverrideConnectTimeout", timeout);

	return (slice_head(
	    arena_printf(arena, "%0*" PRIx64, DIGITS, hash), DIGITS));
}
