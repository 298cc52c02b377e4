/* gzip of answers; see gzip.h. */
#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <zlib.h>

#include "common/base/xmalloc.h"
#include "gzip.h"
#include "shrinkage.h"

#define GZIP_LEVEL	 1     /* answers are short-lived: speed, not size */
#define GZIP_WINDOW_BITS (-15) /* negative: no head, as parts have none */
#define GZIP_MEMORY	 5
#define GZIP_FILE_MEMORY 8 /* zlib's default; this stream is freed at once */
/* A body up to this size is stored as it is. Compressing it would save a few
 * bytes of one packet, and take longer than the rest of the answer. */
#define STORED_BYTES_MAX 256
/* A piece is judged at once, and fits into one stored block. */
#define PIECE_BYTES_MAX SHRINKAGE_BYTES_MAX
#define FLUSH_BYTES	16 /* that a flush may add to deflateBound() */

struct gzip {
	z_stream stream;
};

static struct gzip *
gzip_of_level(int level, int memory)
{
	struct gzip *gzip = xcalloc(1, sizeof(*gzip));
	int error = deflateInit2(&gzip->stream, level, Z_DEFLATED,
	    GZIP_WINDOW_BITS, memory, Z_DEFAULT_STRATEGY);

	/* Fails only for lack of memory or a wrong constant. */
	assert(error == Z_OK);
	(void)error;
	return (gzip);
}

struct gzip *
gzip_new(void)
{
	return (gzip_of_level(GZIP_LEVEL, GZIP_MEMORY));
}

void
gzip_free(struct gzip *gzip)
{
	if (gzip == NULL)
		return;
	deflateEnd(&gzip->stream);
	free(gzip);
}

static struct gzip_sum
sum_of(struct slice text)
{
	return ((struct gzip_sum){
	    (uint32_t)crc32(0, text.data, (uInt)text.size), text.size });
}

void
gzip_sum_add(struct gzip_sum *sum, struct gzip_sum part)
{
	sum->crc = sum->size == 0 ? part.crc
				  : (uint32_t)crc32_combine(
					sum->crc, part.crc, (z_off_t)part.size);
	sum->size += part.size;
}

/* The head names deflate and Unix, and has neither flags nor a time. */
void
gzip_begin(struct buf *out)
{
	static const uint8_t head[] = { 0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3 };

	buf_put(out, head, sizeof(head));
}

struct gzip_sum
gzip_deflate_part(struct gzip *gzip, struct slice in, struct buf *out)
{
	z_stream *z = &gzip->stream;
	size_t room;
	int error;

	deflateReset(z);
	room = deflateBound(z, in.size) + FLUSH_BYTES;
	z->next_in = (Bytef *)(uintptr_t)in.data;
	z->avail_in = (uInt)in.size;
	z->next_out = buf_extend(out, room);
	z->avail_out = (uInt)room;
	error = deflate(z, Z_SYNC_FLUSH);
	assert(error == Z_OK);
	assert(z->avail_out > 0); /* so all was written */
	(void)error;
	out->size -= z->avail_out;
	return (sum_of(in));
}

static void
little_endian_put(struct buf *out, size_t number, unsigned size)
{
	for (unsigned i = 0; i < size; i++)
		buf_put_u8(out, (uint8_t)(number >> 8 * i));
}

/* A block can follow any part, since a flush ends at a whole byte. */
static void
stored_put(struct slice text, bool is_last, struct buf *out)
{
	assert(text.size <= UINT16_MAX);
	buf_put_u8(out, is_last);
	little_endian_put(out, text.size, 2);
	little_endian_put(out, ~text.size, 2);
	buf_put_slice(out, text);
}

/* The last block is a stored one. */
void
gzip_end(struct gzip_sum sum, struct slice last, struct buf *out)
{
	assert(last.size <= STORED_BYTES_MAX);
	if (last.size > 0)
		gzip_sum_add(&sum, sum_of(last));
	stored_put(last, true, out);
	little_endian_put(out, sum.crc, 4);
	little_endian_put(out, sum.size, 4);
}

void
gzip_deflate(struct gzip *gzip, struct slice in, struct buf *out)
{
	static const struct gzip_sum none;

	gzip_begin(out);
	if (in.size <= STORED_BYTES_MAX)
		gzip_end(none, in, out);
	else
		gzip_end(gzip_deflate_part(gzip, in, out), SLICE(""), out);
}

static void
run_deflate(
    struct gzip *gzip, struct slice run, struct gzip_sum *sum, struct buf *out)
{
	if (run.size > 0)
		gzip_sum_add(sum, gzip_deflate_part(gzip, run, out));
}

/* Pieces that shrink well are deflated together, as long as they follow each
 * other. All pieces have about the same size, so none is too short to judge. */
bool
gzip_deflate_or_store(struct gzip *gzip, struct slice in, struct buf *out)
{
	size_t count = howmany(in.size, PIECE_BYTES_MAX), done = 0, step;
	struct gzip_sum sum = { 0 };

	if (in.size <= STORED_BYTES_MAX) {
		gzip_deflate(gzip, in, out);
		return (false);
	}
	step = howmany(in.size, count);
	gzip_begin(out);
	for (size_t at = 0; at < in.size; at += step) {
		struct slice piece = slice_at_most(slice_tail(in, at), step);

		if (shrinkage_is_likely(piece))
			continue;
		run_deflate(gzip, slice(in.data + done, at - done), &sum, out);
		/* Growing with each piece would copy those before it. */
		buf_reserve(out, in.size - at);
		stored_put(piece, false, out);
		gzip_sum_add(&sum, sum_of(piece));
		done = at + piece.size;
	}
	run_deflate(gzip, slice_tail(in, done), &sum, out);
	gzip_end(sum, SLICE(""), out);
	return (done > 0);
}

void
gzip_deflate_file(struct slice in, struct buf *out)
{
	struct gzip *gzip =
	    gzip_of_level(Z_DEFAULT_COMPRESSION, GZIP_FILE_MEMORY);

	gzip_deflate(gzip, in, out);
	gzip_free(gzip);
}
