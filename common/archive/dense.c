/*
 * Estimates what deflate would save; see dense.h. It saves in two ways: by
 * short codes for frequent bytes, and by references to repeated strings.
 */
#include "dense.h"

#include <string.h>

#define JUDGED_BYTES_MIN (16 * 1024)
#define SAMPLE_STEP	 7
#define WINDOW_BYTES	 (32 * 1024) /* how far back deflate refers */
#define SLOT_BITS	 9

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

struct tally {
	size_t anchors, repeats;
};

static void
anchors_count(struct slice bytes, uint8_t first, struct tally *tally)
{
	size_t seen_at[1 << SLOT_BITS] = { 0 };
	uint64_t word;

	for (size_t at = slice_find(bytes, first, 0);
	     at <= bytes.size - sizeof(word);
	     at = slice_find(bytes, first, at + 1)) {
		size_t *seen;

		memcpy(&word, bytes.data + at, sizeof(word));
		seen =
		    &seen_at[word * 0x9e3779b97f4a7c15ULL >> (64 - SLOT_BITS)];
		tally->anchors++;
		tally->repeats +=
		    at - *seen <= WINDOW_BYTES &&
		    memcmp(bytes.data + *seen, &word, sizeof(word)) == 0;
		*seen = at;
	}
}

/* Only anchors are looked up: the words that begin with one of four bytes,
 * which memchr() finds quickly, and which are rare in text and in msgpack. A
 * repeated string has the same anchors, so the share of anchors that repeat is
 * the share of bytes that do. */
static bool
has_repeats(struct slice bytes)
{
	static const uint8_t firsts[] = { 0x1d, 0xc1, 0xf5, 0xf9 };
	struct tally tally = { 0 };

	for (size_t i = 0; i < COUNT_OF(firsts); i++)
		anchors_count(bytes, firsts[i], &tally);
	return (tally.repeats * 10 >= tally.anchors);
}

bool
dense_is(struct slice bytes)
{
	return (bytes.size >= JUDGED_BYTES_MIN && !has_frequent_bytes(bytes) &&
		!has_repeats(bytes));
}
