/*
 * gzip of answers. One zlib stream is reused, since setting one up costs more
 * than deflating a small answer.
 */
#include <assert.h>
#include <stdlib.h>
#include <zlib.h>

#include "respond.h"
#include "common/base/xmalloc.h"

#define GZIP_LEVEL	 1 /* answers are short-lived: speed, not size */
#define GZIP_WINDOW_BITS (15 + 16) /* 16: a gzip head, not zlib's */
#define GZIP_MEMORY	 5
#define GZIP_FILE_MEMORY 8 /* zlib's default; this stream is freed at once */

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

void
gzip_deflate(struct gzip *gzip, struct slice in, struct buf *out)
{
	z_stream *z = &gzip->stream;
	size_t room;
	int error;

	/* Reset first: after use, deflateBound() leaves out the gzip head. */
	deflateReset(z);
	room = deflateBound(z, in.size);
	z->next_in = (Bytef *)(uintptr_t)in.data;
	z->avail_in = (uInt)in.size;
	z->next_out = buf_extend(out, room);
	z->avail_out = (uInt)room;
	error = deflate(z, Z_FINISH);
	assert(error == Z_STREAM_END); /* deflateBound() made room for all */
	(void)error;
	out->size -= z->avail_out;
}

void
gzip_deflate_file(struct slice in, struct buf *out)
{
	struct gzip *gzip =
	    gzip_of_level(Z_DEFAULT_COMPRESSION, GZIP_FILE_MEMORY);

	gzip_deflate(gzip, in, out);
	gzip_free(gzip);
}
