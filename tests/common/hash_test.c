/* The keyed hash (common/hash/hash.c). */
#include "common/hash/hash.h"
#include "tests/lib/tap.h"

/* The results are those of `openssl mac -macopt size:8 SIPHASH`. */
static void
test_siphash(void)
{
	const uint64_t key[2] = { 0x0706050403020100, 0x0f0e0d0c0b0a0908 };
	uint8_t text[63];

	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (uint8_t)i;
	CHECK(hash_keyed(key, slice(NULL, 0)) == 0x726fdb47dd0e0e31U);
	CHECK(hash_keyed(key, slice(text, 7)) == 0xab0200f58b01d137U);
	CHECK(hash_keyed(key, slice(text, 8)) == 0x93f5f5799a932462U);
	CHECK(hash_keyed(key, slice(text, 15)) == 0xa129ca6149be45e5U);
	CHECK(hash_keyed(key, slice(text, 63)) == 0x958a324ceb064572U);
	CHECK(hash_bytes(key[0], slice(text, 15)) == 0xde25ac9eff95f4ecU);
}

int
main(void)
{
	RUN(test_siphash);
	return (tap_done());
}
