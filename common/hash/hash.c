/* SipHash-2-4; see hash.h. */
#include <endian.h>
#include <string.h>

#include "common/base/entropy.h"
#include "hash.h"

static uint64_t
rotate(uint64_t x, unsigned by)
{
	return ((x << by) | (x >> (64 - by)));
}

static inline void
mix(uint64_t v[4], unsigned rounds)
{
#pragma GCC unroll 4
	for (unsigned i = 0; i < rounds; i++) {
		v[0] += v[1];
		v[1] = rotate(v[1], 13) ^ v[0];
		v[0] = rotate(v[0], 32);
		v[2] += v[3];
		v[3] = rotate(v[3], 16) ^ v[2];
		v[0] += v[3];
		v[3] = rotate(v[3], 21) ^ v[0];
		v[2] += v[1];
		v[1] = rotate(v[1], 17) ^ v[2];
		v[2] = rotate(v[2], 32);
	}
}

static uint64_t
little_endian(struct slice text, size_t at, size_t size)
{
	uint64_t word = 0;

	if (size > 0)
		memcpy(&word, text.data + at, size);
	return (le64toh(word));
}

static inline void
absorb(uint64_t v[4], uint64_t word)
{
	v[3] ^= word;
	mix(v, 2);
	v[0] ^= word;
}

uint64_t
hash_keyed(const uint64_t key[2], struct slice text)
{
	uint64_t v[4] = {
		key[0] ^ 0x736f6d6570736575,
		key[1] ^ 0x646f72616e646f6d,
		key[0] ^ 0x6c7967656e657261,
		key[1] ^ 0x7465646279746573,
	};
	size_t at = 0;

	for (; at + 8 <= text.size; at += 8)
		absorb(v, little_endian(text, at, 8));
	absorb(v, (uint64_t)text.size << 56 |
		      little_endian(text, at, text.size - at));
	v[2] ^= 0xff;
	mix(v, 4);
	return (v[0] ^ v[1] ^ v[2] ^ v[3]);
}

uint64_t
hash_seed(void)
{
	return (entropy_word());
}

uint64_t
hash_bytes(uint64_t seed, struct slice s)
{
	return (hash_keyed((const uint64_t[2]){ seed, 0 }, s));
}
