/*
 * Writes snapshot archives; see archive.h.
 *
 * zlib makes only the compressed blocks. Stored blocks, and so the header and
 * the trailer of gzip, are written here: changing zlib's level within a stream
 * is not safe before zlib 1.2.12.
 *
 * Source  RFC 1951 3.2.4, RFC 1952 2.3
 */
#include "archive.h"
#include "common/model/raft_types.h"

#include <assert.h>
#include <stdlib.h>
#define ZLIB_CONST
#include <zlib.h>

#include "archive_tar.h"
#include "common/base/xmalloc.h"
#include "common/codec/json.h"
#include "common/hash/digest.h"
#include "common/log/log.h"
#include "dense.h"

#define OUT_STEP_BYTES	 (32 * 1024)
#define RAW_WINDOW	 (-15) /* zlib's largest window, without a header */
#define JUDGED_BYTES_MAX (128 * 1024)
#define STORED_BYTES_MAX 65535
/* Deflate, no name or time, the fastest algorithm, Unix. */
#define GZIP_HEADER SLICE("\x1f\x8b\x08\0\0\0\0\0\x04\x03")

struct archive_writer {
	z_stream zlib;
	bool has_begun;	    /* the header is written */
	uint32_t crc, size; /* of the tar so far, modulo 2^32 */
	int64_t seconds;
	uint64_t left; /* bytes of the state that are still to come */
	size_t padding;
	struct digest *state;
	struct buf sums;
	struct buf pending; /* written with the next output */
};

static void
put_little_endian(struct buf *out, size_t number, size_t size)
{
	for (size_t i = 0; i < size; i++)
		buf_put_u8(out, (uint8_t)(number >> (8 * i)));
}

static void
count(struct archive_writer *w, struct slice bytes)
{
	assert(bytes.size < UINT32_MAX);
	if (bytes.size > 0)
		w->crc = (uint32_t)crc32(w->crc, bytes.data, (uInt)bytes.size);
	w->size += (uint32_t)bytes.size;
}

static void
squeeze(
    struct archive_writer *w, struct slice bytes, int flush, struct buf *out)
{
	if (!w->has_begun)
		buf_put_slice(out, GZIP_HEADER);
	w->has_begun = true;
	count(w, bytes);
	w->zlib.next_in = bytes.data;
	w->zlib.avail_in = (uInt)bytes.size;
	do {
		buf_reserve(out, OUT_STEP_BYTES);
		w->zlib.next_out = out->data + out->size;
		w->zlib.avail_out = OUT_STEP_BYTES;
		if (deflate(&w->zlib, flush) == Z_STREAM_ERROR)
			fatal("zlib failed to compress the snapshot");
		out->size += OUT_STEP_BYTES - w->zlib.avail_out;
	} while (w->zlib.avail_out == 0);
}

/* After a full flush, zlib's output ends with a whole byte, and refers to
 * nothing earlier. So other blocks may come in between. */
static void
store(struct archive_writer *w, struct slice bytes, struct buf *out)
{
	squeeze(w, SLICE(""), Z_FULL_FLUSH, out);
	count(w, bytes);
	while (bytes.size > 0) {
		struct slice block = slice_at_most(bytes, STORED_BYTES_MAX);

		buf_put_u8(out, 0); /* stored, and not the last block */
		put_little_endian(out, block.size, 2);
		put_little_endian(out, ~block.size, 2);
		buf_put_slice(out, block);
		bytes = slice_tail(bytes, block.size);
	}
}

/* Write the pending bytes as the end of the archive. */
static void
finish(struct archive_writer *w, struct buf *out)
{
	squeeze(w, buf_slice(&w->pending), Z_FINISH, out);
	put_little_endian(out, w->crc, 4);
	put_little_endian(out, w->size, 4);
}

static void
put_zeros(struct buf *out, size_t size)
{
	while (size-- > 0)
		buf_put_u8(out, 0);
}

/* Append the line for a file in SHA256SUMS: "HEX  NAME\n". */
static void
put_sum(struct buf *out, struct digest *digest, const char *name)
{
	uint8_t sum[DIGEST_BYTES];

	digest_end(digest, sum);
	for (size_t i = 0; i < sizeof(sum); i++)
		buf_printf(out, "%02x", sum[i]);
	buf_printf(out, "  %s\n", name);
}

static void
put_meta(struct archive_writer *w, const struct archive_meta *meta)
{
	struct buf json = { 0 };
	struct digest *digest = digest_new();

	json_from_type(&archive_meta_type, meta, &json);
	buf_put_u8(&json, '\n');
	digest_put(digest, buf_slice(&json));
	put_sum(&w->sums, digest, FILE_NAME_META);
	digest_free(digest);
	tar_put_header(&w->pending, FILE_NAME_META, json.size, w->seconds);
	buf_put_slice(&w->pending, buf_slice(&json));
	put_zeros(&w->pending, tar_padding(json.size));
	buf_deinit(&json);
}

static struct archive_writer *
writer_new(void)
{
	struct archive_writer *w = xcalloc(1, sizeof(*w));

	if (deflateInit2(&w->zlib, Z_BEST_SPEED, Z_DEFLATED, RAW_WINDOW, 8,
		Z_DEFAULT_STRATEGY) != Z_OK)
		fatal("zlib failed to compress the snapshot");
	return (w);
}

struct archive_writer *
archive_writer_new(const struct archive_meta *meta, int64_t seconds)
{
	struct archive_writer *w = writer_new();

	w->seconds = seconds;
	w->left = (uint64_t)meta->size;
	w->padding = tar_padding(w->left);
	w->state = digest_new();
	put_meta(w, meta);
	tar_put_header(&w->pending, FILE_NAME_STATE, w->left, seconds);
	return (w);
}

void
archive_writer_free(struct archive_writer *w)
{
	if (w == NULL)
		return;
	(void)deflateEnd(&w->zlib);
	digest_free(w->state);
	buf_deinit(&w->sums);
	buf_deinit(&w->pending);
	free(w);
}

void
archive_writer_put(
    struct archive_writer *w, struct slice bytes, struct buf *out)
{
	assert(bytes.size <= w->left);
	squeeze(w, buf_slice(&w->pending), Z_NO_FLUSH, out);
	buf_deinit(&w->pending);
	digest_put(w->state, bytes);
	w->left -= bytes.size;
	while (bytes.size > 0) {
		struct slice part = slice_at_most(bytes, JUDGED_BYTES_MAX);

		if (dense_is(part))
			store(w, part, out);
		else
			squeeze(w, part, Z_NO_FLUSH, out);
		bytes = slice_tail(bytes, part.size);
	}
}

void
archive_writer_end(struct archive_writer *w, struct buf *out)
{
	assert(w->left == 0);
	put_sum(&w->sums, w->state, FILE_NAME_STATE);
	put_zeros(&w->pending, w->padding);
	tar_put_header(&w->pending, FILE_NAME_SUMS, w->sums.size, w->seconds);
	buf_put_slice(&w->pending, buf_slice(&w->sums));
	put_zeros(&w->pending, tar_padding(w->sums.size));
	/* Exactly two empty blocks: Consul 1.8.7 refuses the padding that tar
	 * usually adds. */
	put_zeros(&w->pending, 2 * TAR_BLOCK_BYTES);
	finish(w, out);
}

void
archive_pack(const char *folder, struct pair_list files, int64_t seconds,
    struct buf *out)
{
	struct archive_writer *w = writer_new();
	struct buf path = { 0 };

	for (size_t i = 0; i < files.count; i++) {
		struct slice content = files.items[i].value;

		buf_reset(&path);
		buf_printf(
		    &path, "%s/%.*s", folder, SLICE_ARGS(files.items[i].key));
		tar_put_header(
		    &w->pending, buf_text(&path), content.size, seconds);
		buf_put_slice(&w->pending, content);
		put_zeros(&w->pending, tar_padding(content.size));
	}
	put_zeros(&w->pending, 2 * TAR_BLOCK_BYTES);
	finish(w, out);
	buf_deinit(&path);
	archive_writer_free(w);
}
