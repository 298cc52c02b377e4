/* Estimates what deflate would save; see shrinkage.h. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "shrinkage.h"

#define TABLE_BITS 12
/* Short repeats are counted in windows that are spread over the text. */
#define WINDOWS	     16
#define WINDOW_BYTES 512
#define SAMPLE_BYTES ((size_t)WINDOWS * WINDOW_BYTES)
/* Long repeats are sought at so many places. Only every STRIDE-th position is
 * noted, so a place has as many positions. */
#define PLACES 64
#define STRIDE 32
/* A text shrinks well if one in so many positions or places repeats. */
#define POSITIONS_SHARE 6
#define PLACES_SHARE	4
/* Two digits of random base64 are equal in one case of 64. In base64 of text it
 * is one of 25 to 50, and deflate gives the frequent digits shorter codes. */
#define EQUAL_PAIRS_SHARE 56

/* The last position at which a word was seen, by the word's hash. */
struct positions {
	uint16_t last[1 << TABLE_BITS];
};

static inline uint64_t
word_at(struct slice s, size_t at, size_t size)
{
	uint64_t word = 0;

	memcpy(&word, s.data + at, size);
	return (word);
}

static inline size_t
hash_of(uint64_t word)
{
	return (word * UINT64_C(0x9e3779b97f4a7c15) >> (64 - TABLE_BITS));
}

/* Returns whether some bytes are much more frequent than others, or there are
 * few different ones. */
static bool
is_uneven(const uint16_t counts[256])
{
	uint64_t total = 0, equal_pairs = 0;

	for (size_t i = 0; i < 256; i++) {
		total += counts[i];
		equal_pairs += (uint64_t)counts[i] * counts[i] - counts[i];
	}
	return (equal_pairs * EQUAL_PAIRS_SHARE >= total * total - total);
}

/* Returns whether the windows repeat many words of four bytes, or single bytes
 * often. The windows of a short text cover all of it. */
static bool
has_short_repeats(struct slice s)
{
	size_t step = MAX(s.size / WINDOWS, WINDOW_BYTES);
	size_t enough = MIN(s.size, SAMPLE_BYTES) / POSITIONS_SHARE;
	size_t repeats = 0;
	struct positions seen = { 0 };
	uint16_t counts[256] = { 0 };

	for (size_t from = 1; from + 4 <= s.size; from += step) {
		size_t last = MIN(from + WINDOW_BYTES - 1, s.size - 4);

		for (size_t at = from; at <= last; at++) {
			uint64_t word = word_at(s, at, 4);
			uint16_t *before = &seen.last[hash_of(word)];

			repeats += word_at(s, *before, 4) == word;
			*before = (uint16_t)at;
			counts[s.data[at]]++;
		}
		if (repeats >= enough)
			return (true);
	}
	return (is_uneven(counts));
}

static bool
place_repeats(struct slice s, size_t from, const struct positions *seen)
{
	for (size_t at = from; at < from + STRIDE; at++) {
		uint64_t word = word_at(s, at, 8);

		if (word_at(s, seen->last[hash_of(word)], 8) == word)
			return (true);
	}
	return (false);
}

/* Returns whether much of the text was there before, as with one certificate
 * under many keys. The windows mostly show different parts of such a value. */
static bool
has_long_repeats(struct slice s)
{
	size_t step = s.size / PLACES, next = step, repeats = 0;
	struct positions seen = { 0 };

	for (size_t at = 0; at + STRIDE + 8 <= s.size; at += STRIDE) {
		if (at >= next) {
			repeats += place_repeats(s, at, &seen);
			next += step;
		}
		seen.last[hash_of(word_at(s, at, 8))] = (uint16_t)at;
	}
	return (repeats >= PLACES / PLACES_SHARE);
}

bool
shrinkage_is_likely(struct slice s)
{
	assert(s.size <= SHRINKAGE_BYTES_MAX);
	return (has_short_repeats(s) ||
		(s.size > SAMPLE_BYTES && has_long_repeats(s)));
}
