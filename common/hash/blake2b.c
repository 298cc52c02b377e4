/* BLAKE2b-256; see blake2b.h. */
#include <endian.h>
#include <string.h>

#include "blake2b.h"

#define BLOCK_BYTES 128
#define ROUNDS	    12

static const uint64_t initial[8] = { 0x6a09e667f3bcc908, 0xbb67ae8584caa73b,
	0x3c6ef372fe94f82b, 0xa54ff53a5f1d36f1, 0x510e527fade682d1,
	0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179 };

/* The order in which each round takes the words of a block, one per digit
 * (section 2.7). */
static const uint64_t schedule[10] = { 0x0123456789abcdef, 0xea489fd61c02b753,
	0xb8c052fdae367194, 0x7931dcbe265a40f8, 0x905724afe1bc683d,
	0x2c6a0b834d75fe19, 0xc51fed4a0763928b, 0xdb7ec13950f4862a,
	0x6fe9b308c2d714a5, 0xa2847615fb9e3cd0 };

static uint64_t
rotate(uint64_t word, unsigned bits)
{
	return (word >> bits | word << (64 - bits));
}

/* The function G of section 3.1. Steps 0 to 3 mix the columns of v, steps 4 to
 * 7 its diagonals. */
static inline void
mix(uint64_t v[16], unsigned step, uint64_t x, uint64_t y)
{
	unsigned slant = step / 4;
	unsigned a = step % 4, b = 4 + (step + slant) % 4;
	unsigned c = 8 + (step + 2 * slant) % 4,
		 d = 12 + (step + 3 * slant) % 4;

	v[a] += v[b] + x;
	v[d] = rotate(v[d] ^ v[a], 32);
	v[c] += v[d];
	v[b] = rotate(v[b] ^ v[c], 24);
	v[a] += v[b] + y;
	v[d] = rotate(v[d] ^ v[a], 16);
	v[c] += v[d];
	v[b] = rotate(v[b] ^ v[c], 63);
}

/* The function F of section 3.2. `total` counts the bytes up to the end of this
 * block. Unrolled, its indexes are constants, and it is three times as fast. */
static void
compress(uint64_t h[8], struct slice block, size_t total, bool is_last)
{
	uint64_t v[16], m[16] = { 0 };

	if (block.size > 0)
		memcpy(m, block.data, block.size);
	memcpy(v, h, sizeof(initial));
	memcpy(v + 8, initial, sizeof(initial));
	v[12] ^= total;
	if (is_last)
		v[14] = ~v[14];
#pragma GCC unroll 12
	for (unsigned round = 0; round < ROUNDS; round++) {
		uint64_t order = schedule[round % 10];

#pragma GCC unroll 8
		for (unsigned step = 0; step < 8; step++, order <<= 8)
			mix(v, step, le64toh(m[order >> 60]),
			    le64toh(m[order >> 56 & 15]));
	}
	for (unsigned i = 0; i < 8; i++)
		h[i] ^= v[i] ^ v[i + 8];
}

void
blake2b(struct slice text, uint8_t out[BLAKE2B_BYTES])
{
	uint64_t h[8];
	size_t total = 0;

	memcpy(h, initial, sizeof(h));
	h[0] ^= 0x01010000 | BLAKE2B_BYTES;
	for (; text.size > BLOCK_BYTES; text = slice_tail(text, BLOCK_BYTES)) {
		total += BLOCK_BYTES;
		compress(h, slice_head(text, BLOCK_BYTES), total, false);
	}
	compress(h, text, total + text.size, true);
	for (unsigned i = 0; i < BLAKE2B_BYTES; i++)
		out[i] = (uint8_t)(h[i / 8] >> 8 * (i % 8));
}
