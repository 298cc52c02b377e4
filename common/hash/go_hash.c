/* Hashes of Go values; see go_hash.h. */
#include "go_hash.h"

#define FNV_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

static uint64_t
byte_add(uint64_t hash, uint8_t byte)
{
	return ((hash * FNV_PRIME) ^ byte);
}

static uint64_t
number_add(uint64_t hash, uint64_t number)
{
	for (unsigned shift = 0; shift < 64; shift += 8)
		hash = byte_add(hash, (uint8_t)(number >> shift));
	return (hash);
}

uint64_t
go_hash_text(struct slice text)
{
	uint64_t hash = FNV_BASIS;

	for (size_t i = 0; i < text.size; i++)
		hash = byte_add(hash, text.data[i]);
	return (hash);
}

uint64_t
go_hash_number(uint64_t number)
{
	return (number_add(FNV_BASIS, number));
}

uint64_t
go_hash_bool(bool value)
{
	return (byte_add(FNV_BASIS, value));
}

uint64_t
go_hash_pair(uint64_t first, uint64_t second)
{
	return (number_add(go_hash_number(first), second));
}

uint64_t
go_hash_field(struct slice name, uint64_t value_hash)
{
	return (go_hash_pair(go_hash_text(name), value_hash));
}
