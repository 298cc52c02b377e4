/*
 * Estimates what deflate would save; see dense.h. It saves in two ways: by
 * short codes for frequent bytes, and by references to repeated strings.
 */
#include "dense.h"

#include <string.h>

#define JUDGED_BYTES_MIN (16 * 1024)
#define SAMPLE_STEP	 7
#define WINDOW_BYTES	 (32 * 1024) /* how far back deflate refers */
#define ANCHOR_BITS	 6
#define SLOT_BITS	 11

/* In random data two bytes are equal once in 256 times. If they are equal less
 * than one and a half times as often, no code saves more than 0.6 bits of 8. */
static bool
has_frequent_bytes(struct slice bytes)
{
	uint64_t counts[256] = { 0 }, total = 0, equal_pairs = 0;

	for (size_t at = 0; at < bytes.size; at += SAMPLE_STEP, total++)
		equal_pairs += counts[bytes.data[at]]++;
	return (equal_pairs * 256 >= total * total / 2 * 3 / 2);
}

/* Only anchors are looked up: the one word in 64 whose hash begins with zeros.
 * A repeated string has the same anchors, so the share of anchors that repeat
 * is the share of bytes that do. */
static bool
has_repeats(struct slice bytes)
{
	size_t seen_at[1 << SLOT_BITS] = { 0 }, anchors = 0, repeats = 0;
	uint64_t word, hash;

	for (size_t at = 0; at + sizeof(word) <= bytes.size; at++) {
		size_t *seen;

		memcpy(&word, bytes.data + at, sizeof(word));
		hash = ~word * 0x9e3779b97f4a7c15ULL;
		if (hash >> (64 - ANCHOR_BITS) != 0)
			continue;
		seen = &seen_at[hash >> (64 - ANCHOR_BITS - SLOT_BITS)];
		anchors++;
		repeats += at - *seen <= WINDOW_BYTES &&
			   memcmp(bytes.data + *seen, &word, sizeof(word)) == 0;
		*seen = at;
	}
	return (repeats * 10 >= anchors);
}

bool
dense_is(struct slice bytes)
{
	return (bytes.size >= JUDGED_BYTES_MIN && !has_frequent_bytes(bytes) &&
		!has_repeats(bytes));
}
