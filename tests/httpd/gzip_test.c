/* gzip stores only what would hardly shrink, and zlib inflates all that it
 * writes. */
#include <zlib.h>

#include "common/base/base64.h"
#include "httpd/respond.h"
#include "tests/lib/tap.h"

#define PIECE ((size_t)UINT16_MAX)

typedef void value_fn(struct buf *, size_t size);

static struct gzip *gzip;
static uint64_t state = 1;

static unsigned
random_below(unsigned end)
{
	state ^= state << 13;
	state ^= state >> 7;
	state ^= state << 17;
	return ((unsigned)(state >> 32) % end);
}

/* --- Kinds of values. Each appends at least `size` bytes. --- */

static void
random_put(struct buf *out, size_t size)
{
	for (size_t i = 0; i < size; i++)
		buf_put_u8(out, (uint8_t)random_below(256));
}

static void
hex_put(struct buf *out, size_t size)
{
	for (size_t i = 0; i < size; i++)
		buf_put_u8(out, "0123456789abcdef"[random_below(16)]);
}

static void
json_put(struct buf *out, size_t size)
{
	for (size_t end = out->size + size; out->size < end;)
		buf_printf(out, "{\"host\": \"db%u.example\", \"port\": %u},\n",
		    random_below(1000), random_below(65536));
}

static void
yaml_put(struct buf *out, size_t size)
{
	for (size_t end = out->size + size; out->size < end;) {
		buf_printf(out, "- name: job%u\n  sum: ", random_below(1000));
		hex_put(out, 16);
		buf_put_u8(out, '\n');
	}
}

/* Sentences of 500 words, of which the first are the most frequent. */
static void
prose_put(struct buf *out, size_t size)
{
	for (size_t end = out->size + size; out->size < end;) {
		uint64_t word = random_below(random_below(500) + 1) + 1;

		for (uint64_t left = word * word * 7919; left > 0; left /= 23)
			buf_put_u8(out, (uint8_t)('a' + left % 23));
		buf_put_text(out, random_below(12) == 0 ? ".\n" : " ");
	}
}

static void
pem_put(struct buf *out, size_t size)
{
	struct buf line = { 0 };

	buf_put_text(out, "-----BEGIN CERTIFICATE-----\n");
	for (size_t end = out->size + size; out->size < end;) {
		buf_reset(&line);
		random_put(&line, 48);
		base64_encode(buf_slice(&line), out);
		buf_put_u8(out, '\n');
	}
	buf_put_text(out, "-----END CERTIFICATE-----\n");
	buf_deinit(&line);
}

/* Returns the answer for a folder of 100 KiB, or of one value if it is larger.
 */
static struct buf
folder_of(value_fn *value_put, size_t size, bool are_equal)
{
	struct buf json = { 0 }, value = { 0 };

	for (unsigned n = 0; n * size < (size_t)100 * 1024; n++) {
		if (n == 0 || !are_equal) {
			buf_reset(&value);
			value_put(&value, size);
		}
		buf_printf(&json,
		    "%c{\"LockIndex\":0,\"Key\":\"app/%u\",\"Flags\":0,"
		    "\"Value\":\"",
		    n == 0 ? '[' : ',', n);
		base64_encode(buf_slice(&value), &json);
		buf_printf(&json, "\",\"CreateIndex\":%u,\"ModifyIndex\":%u}",
		    n + 100, n + 100);
	}
	buf_put_u8(&json, ']');
	buf_deinit(&value);
	return (json);
}

/* --- Checks. --- */

static void
check_inflates_to(struct slice packed, struct slice text)
{
	struct buf plain = { 0 };
	z_stream z = { .next_in = (Bytef *)(uintptr_t)packed.data,
		.avail_in = (uInt)packed.size,
		.next_out = buf_extend(&plain, text.size + 1),
		.avail_out = (uInt)text.size + 1 };

	CHECK_EQ(inflateInit2(&z, 15 + 16), Z_OK);
	CHECK_EQ(inflate(&z, Z_FINISH), Z_STREAM_END);
	CHECK_EQ(z.avail_in, 0);
	CHECK(slice_equal(slice(plain.data, z.total_out), text));
	inflateEnd(&z);
	buf_deinit(&plain);
}

struct outcome {
	bool has_stored;
	size_t size;
};

/* Compress a text in both ways, and deinit it. */
static struct outcome
outcome_of(struct buf text)
{
	struct buf packed = { 0 }, deflated = { 0 };
	struct outcome o;

	o.has_stored = gzip_deflate_or_store(gzip, buf_slice(&text), &packed);
	gzip_deflate(gzip, buf_slice(&text), &deflated);
	o.size = packed.size;
	check_inflates_to(buf_slice(&packed), buf_slice(&text));
	CHECK(o.has_stored ||
	      slice_equal(buf_slice(&packed), buf_slice(&deflated)));
	buf_deinit(&packed);
	buf_deinit(&deflated);
	buf_deinit(&text);
	return (o);
}

static void
test_random_bytes_of_any_size_are_stored(void)
{
	static const size_t sizes[] = { 0, 1, 256, 257, 8192, 8193, PIECE,
		PIECE + 1, 2 * PIECE, 2 * PIECE + 1, 200000 };

	for (size_t i = 0; i < COUNT_OF(sizes); i++) {
		struct buf text = { 0 };

		random_put(&text, sizes[i]);
		CHECK_EQ(outcome_of(text).has_stored, sizes[i] > 256);
	}
}

static void
test_each_piece_is_judged(void)
{
	for (unsigned kinds = 0; kinds < 8; kinds++) {
		size_t stored = (size_t)__builtin_popcount(kinds) * PIECE;
		struct buf text = { 0 };
		struct outcome o;

		for (unsigned i = 0; i < 3; i++) {
			(kinds >> i & 1 ? random_put : json_put)(&text, PIECE);
			text.size = (i + 1) * PIECE;
		}
		o = outcome_of(text);
		CHECK_EQ(o.has_stored, kinds != 0);
		CHECK(o.size > stored);
		CHECK(o.size < stored + (3 * PIECE - stored) / 3 + 100);
	}
}

static void
test_random_values_are_stored(void)
{
	static const size_t sizes[] = { 1024, 4096, 30000, 500000 };

	for (size_t i = 0; i < COUNT_OF(sizes); i++) {
		struct buf text = folder_of(random_put, sizes[i], false);
		size_t size = text.size;

		CHECK(outcome_of(text).size > size);
	}
}

static void
test_texts_are_deflated(void)
{
	static value_fn *const kinds[] = { json_put, yaml_put, prose_put,
		hex_put, pem_put };
	static const size_t sizes[] = { 100, 1024, 30000, 200000 };
	struct buf raw = { 0 };

	for (size_t i = 0; i < COUNT_OF(kinds); i++)
		for (size_t j = 0; j < COUNT_OF(sizes); j++)
			CHECK(!outcome_of(folder_of(kinds[i], sizes[j], false))
				   .has_stored);
	hex_put(&raw, 1000);
	CHECK(!outcome_of(raw).has_stored);
	/* Half of this answer is its JSON. */
	CHECK(!outcome_of(folder_of(random_put, 64, false)).has_stored);
}

static void
test_a_value_under_many_keys_is_deflated(void)
{
	for (size_t kib = 1; kib <= 24; kib++) {
		size_t size = kib * 1024 / 4 * 3; /* before base64 */

		CHECK(
		    !outcome_of(folder_of(random_put, size, true)).has_stored);
	}
}

static struct blob *
blob_of(value_fn *value_put, bool may_store)
{
	struct render_options options = {
		.wants_gzip = true, .may_store = may_store, .gzip = gzip
	};
	struct response r = { .status = 200, .is_api = true };

	value_put(&r.body, 1000);
	return (blob_new(&r, &options));
}

static void
test_a_stored_answer_serves_local_callers_for_a_while(void)
{
	struct blob *stored = blob_of(random_put, true);
	struct blob *deflated = blob_of(random_put, false);
	struct blob *text = blob_of(json_put, true);

	for (unsigned hit = 1; hit < 1000; hit++) {
		CHECK_EQ(blob_serves(stored, true), hit % 64 != 0);
		CHECK(!blob_serves(stored, false));
		CHECK(blob_serves(deflated, hit % 2));
		CHECK(blob_serves(text, hit % 2));
	}
	blob_release(stored);
	blob_release(deflated);
	blob_release(text);
}

int
main(void)
{
	gzip = gzip_new();
	RUN(test_random_bytes_of_any_size_are_stored);
	RUN(test_each_piece_is_judged);
	RUN(test_random_values_are_stored);
	RUN(test_texts_are_deflated);
	RUN(test_a_value_under_many_keys_is_deflated);
	RUN(test_a_stored_answer_serves_local_callers_for_a_while);
	gzip_free(gzip);
	return (tap_done());
}
