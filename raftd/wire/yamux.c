/*
 * Turns frames into streams and back. See yamux.h.
 *
 * Tests  tests/raftd/yamux_test.c, tests/fuzz/yamux_fuzz.c
 */
#include "yamux.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/base/xmalloc.h"

enum frame_type {
	TYPE_DATA,
	TYPE_WINDOW,
	TYPE_PING,
	TYPE_GO_AWAY,
};

#define FLAG_SYN 1
#define FLAG_ACK 2
#define FLAG_FIN 4
#define FLAG_RST 8

#define WINDOW_MIN (MUX_WINDOW / 4) /* half a second at 1 Mbit/s */
#define ID_LAST	   0x7fffffffU

static const struct mux_event nothing = { MUX_NOTHING, NULL, 0 };
static const struct mux_event broken = { MUX_BROKEN, NULL, 0 };

void
mux_init(struct mux *mux, bool is_client)
{
	*mux = (struct mux){ .is_client = is_client,
		.next_id = is_client ? 1 : 2 };
	idmap_init(&mux->streams);
}

size_t
mux_unsent(const struct mux_stream *stream)
{
	return (stream->out.size - stream->out_at);
}

static bool
is_ours(const struct mux *mux, const struct mux_stream *stream)
{
	return ((stream->node.id % 2 == 1) == mux->is_client);
}

static void
stream_free(struct mux *mux, struct mux_stream *stream)
{
	if (is_ours(mux, stream) && !stream->is_accepted)
		mux->backlog--;
	mux->out_waiting -= stream->out.size;
	buf_deinit(&stream->in);
	buf_deinit(&stream->out);
	free(stream);
}

void
mux_deinit(struct mux *mux)
{
	struct mux_stream *stream;

	while ((stream = idmap_any(&mux->streams)) != NULL) {
		idmap_take(&mux->streams, stream->node.id);
		stream_free(mux, stream);
	}
	idmap_deinit(&mux->streams);
	buf_deinit(&mux->out);
}

/* --- Sending. --- */

static void
put_head(
    struct mux *mux, uint8_t type, uint16_t flags, uint64_t id, uint32_t number)
{
	buf_put_u8(&mux->out, 0);
	buf_put_u8(&mux->out, type);
	buf_put_be16(&mux->out, flags);
	buf_put_be32(&mux->out, (uint32_t)id);
	buf_put_be32(&mux->out, number);
}

static struct mux_stream *
stream_new(struct mux *mux, uint32_t id)
{
	struct mux_stream *stream = xcalloc(1, sizeof(*stream));

	stream->node.id = id;
	stream->out_credit = stream->in_credit = MUX_WINDOW;
	stream->in_window = stream->in_wanted = MUX_WINDOW;
	idmap_put(&mux->streams, &stream->node);
	return (stream);
}

bool
mux_has_room(const struct mux *mux)
{
	return (mux->backlog < MUX_BACKLOG_MAX);
}

size_t
mux_bytes(const struct mux *mux)
{
	return (
	    mux->out_waiting + mux->streams.count * sizeof(struct mux_stream));
}

struct mux_stream *
mux_open(struct mux *mux)
{
	struct mux_stream *stream;

	assert(mux_has_room(mux));
	if (mux->is_going_away || mux->next_id > ID_LAST)
		return (NULL);
	stream = stream_new(mux, mux->next_id);
	mux->backlog++;
	mux->next_id += 2;
	put_head(mux, TYPE_WINDOW, FLAG_SYN, stream->node.id, 0);
	return (stream);
}

void
mux_accept(struct mux *mux, struct mux_stream *stream)
{
	assert(!stream->is_accepted);
	stream->is_accepted = true;
	put_head(mux, TYPE_WINDOW, FLAG_ACK, stream->node.id, 0);
}

/* Send as much as the peer's window allows. Returns the rest. */
static struct slice
put_data(struct mux *mux, struct mux_stream *stream, struct slice data)
{
	size_t size =
	    data.size < stream->out_credit ? data.size : stream->out_credit;

	if (size == 0)
		return (data);
	put_head(mux, TYPE_DATA, 0, stream->node.id, (uint32_t)size);
	buf_put(&mux->out, data.data, size);
	stream->out_credit -= (uint32_t)size;
	return (slice_tail(data, size));
}

void
mux_write(struct mux *mux, struct mux_stream *stream, struct slice data)
{
	assert(!stream->is_out_closed);
	if (mux_unsent(stream) == 0)
		data = put_data(mux, stream, data);
	buf_put_slice(&stream->out, data);
	mux->out_waiting += data.size;
}

void
mux_write_buf(struct mux *mux, struct mux_stream *stream, struct buf *data)
{
	struct slice rest;

	if (mux_unsent(stream) > 0 || data->size <= stream->out_credit) {
		mux_write(mux, stream, buf_slice(data));
		buf_deinit(data);
		return;
	}
	assert(!stream->is_out_closed);
	rest = put_data(mux, stream, buf_slice(data));
	buf_deinit(&stream->out);
	stream->out = *data;
	stream->out_at = data->size - rest.size;
	mux->out_waiting += data->size;
	buf_init(data);
}

static void
send_fin(struct mux *mux, struct mux_stream *stream)
{
	put_head(mux, TYPE_WINDOW, FLAG_FIN, stream->node.id, 0);
}

void
mux_finish(struct mux *mux, struct mux_stream *stream)
{
	if (stream->is_out_closed)
		return;
	stream->is_out_closed = true;
	if (mux_unsent(stream) == 0)
		send_fin(mux, stream);
}

void
mux_forget(struct mux *mux, struct mux_stream *stream)
{
	idmap_take(&mux->streams, stream->node.id);
	stream_free(mux, stream);
}

void
mux_reset(struct mux *mux, struct mux_stream *stream)
{
	put_head(mux, TYPE_WINDOW, FLAG_RST, stream->node.id, 0);
	mux_forget(mux, stream);
}

bool
mux_is_over(const struct mux_stream *stream)
{
	return (stream->is_in_closed && stream->is_out_closed &&
		mux_unsent(stream) == 0);
}

void
mux_ping(struct mux *mux, uint32_t number)
{
	put_head(mux, TYPE_PING, FLAG_SYN, 0, number);
}

void
mux_go_away(struct mux *mux, uint32_t code)
{
	put_head(mux, TYPE_GO_AWAY, 0, 0, code);
}

/* Credit is given back once half a window was taken, as in hashicorp/yamux. */
void
mux_take(struct mux *mux, struct mux_stream *stream, size_t size)
{
	buf_drop_front(&stream->in, size);
	if (stream->in.size == 0)
		buf_deinit(&stream->in);
	if (stream->in_credit > MIN(stream->in_window, stream->in_wanted) / 2 ||
	    stream->is_in_closed)
		return;
	stream->in_window = MIN(2 * stream->in_window, stream->in_wanted);
	put_head(mux, TYPE_WINDOW, 0, stream->node.id,
	    stream->in_window - stream->in_credit);
	stream->in_credit = stream->in_window;
}

void
mux_want_window(struct mux_stream *stream, uint64_t size)
{
	stream->in_wanted = (uint32_t)MIN(size, MUX_WINDOW_MAX);
	if (stream->in_wanted < WINDOW_MIN)
		stream->in_wanted = WINDOW_MIN;
}

void
mux_delay(struct mux *mux, const struct mux_stream *stream)
{
	put_head(mux, TYPE_WINDOW, 0, stream->node.id, 0);
}

void
mux_withhold(struct mux_stream *stream)
{
	buf_deinit(&stream->in);
}

/* --- Receiving. --- */

static struct mux_stream *
find(struct mux *mux, uint32_t id)
{
	return (idmap_get(&mux->streams, id));
}

/* The peer opens a stream. Its id must be new, and even or odd as the peer's
 * role demands. */
static struct mux_event
opened(struct mux *mux, uint32_t id)
{
	bool is_theirs = id != 0 && (id % 2 == 0) == mux->is_client;

	if (!is_theirs || find(mux, id) != NULL)
		return (broken);
	return ((struct mux_event){ MUX_OPENED, stream_new(mux, id), 0 });
}

/* The peer accepts a stream of ours with the first frame that it sends. */
static void
accepted(struct mux *mux, struct mux_stream *stream)
{
	if (!is_ours(mux, stream) || stream->is_accepted)
		return;
	stream->is_accepted = true;
	mux->backlog--;
}

/* Handle the flags that end a stream or one direction of it. */
static struct mux_event
ended(struct mux_stream *stream, uint16_t flags)
{
	if (flags & FLAG_RST)
		return ((struct mux_event){ MUX_RESET, stream, 0 });
	if ((flags & FLAG_FIN) == 0)
		return (nothing);
	if (stream->is_in_closed)
		return (broken); /* FIN twice */
	stream->is_in_closed = true;
	return ((struct mux_event){ MUX_FINISHED, stream, 0 });
}

static void
give_credit(struct mux *mux, struct mux_stream *stream, uint32_t credit)
{
	struct slice rest;

	stream->out_credit += credit;
	if (mux_unsent(stream) == 0)
		return;
	rest = put_data(
	    mux, stream, slice_tail(buf_slice(&stream->out), stream->out_at));
	stream->out_at = stream->out.size - rest.size;
	if (mux_unsent(stream) == 0) {
		mux->out_waiting -= stream->out.size;
		buf_deinit(&stream->out);
		stream->out_at = 0;
	}
	if (mux_unsent(stream) == 0 && stream->is_out_closed)
		send_fin(mux, stream);
}

static struct mux_event
on_window(struct mux *mux, struct mux_stream *stream)
{
	mux->has_head = false;
	if (stream == NULL)
		return (nothing); /* for a stream that we have reset */
	if (mux->head.number > UINT32_MAX - stream->out_credit)
		return (broken);
	if (mux->head.number == 0 && mux->head.flags == 0 &&
	    is_ours(mux, stream))
		return ((struct mux_event){ MUX_DELAYED, stream, 0 });
	give_credit(mux, stream, mux->head.number);
	return (ended(stream, mux->head.flags));
}

/* A data frame begins: check that it fits into the window. */
static struct mux_event
begin_data(struct mux *mux, struct mux_stream *stream)
{
	uint32_t size = mux->head.number;

	mux->is_in_data = true;
	mux->data_left = size;
	if (stream == NULL)
		return (nothing);
	if (size > stream->in_credit || (stream->is_in_closed && size > 0))
		return (broken);
	stream->in_credit -= size;
	return (nothing);
}

static struct mux_event
on_data(struct mux *mux, struct mux_stream *stream, struct reader *in)
{
	size_t size =
	    in->rest.size < mux->data_left ? in->rest.size : mux->data_left;
	struct slice bytes = read_bytes(in, size);

	if (mux->data_left == 0) {
		mux->is_in_data = mux->has_head = false;
		return (
		    stream == NULL ? nothing : ended(stream, mux->head.flags));
	}
	mux->data_left -= (uint32_t)size;
	if (stream == NULL)
		return (nothing); /* data of a stream that we have reset */
	buf_put_slice(&stream->in, bytes);
	return ((struct mux_event){ MUX_DATA, stream, 0 });
}

static struct mux_event
on_ping(struct mux *mux)
{
	mux->has_head = false;
	if (mux->head.flags & FLAG_SYN)
		put_head(mux, TYPE_PING, FLAG_ACK, 0, mux->head.number);
	else if (mux->head.flags & FLAG_ACK)
		return ((struct mux_event){ MUX_PONG, NULL, mux->head.number });
	return (nothing);
}

static struct mux_event
on_go_away(struct mux *mux)
{
	mux->has_head = false;
	mux->is_going_away = true;
	return ((struct mux_event){ MUX_GO_AWAY, NULL, mux->head.number });
}

/* Handle the frame whose head was read, or the next part of its data. */
static struct mux_event
use_head(struct mux *mux, struct reader *in)
{
	struct mux_head *head = &mux->head;
	struct mux_stream *stream = find(mux, head->id);

	if (mux->is_in_data)
		return (on_data(mux, stream, in));
	if (head->version != 0 || head->type > TYPE_GO_AWAY)
		return (broken);
	if (stream != NULL && (head->flags & FLAG_ACK))
		accepted(mux, stream);
	/* A frame with SYN also has data or credit: first open the stream, then
	 * handle the frame again without the flag. */
	if (head->type <= TYPE_WINDOW && (head->flags & FLAG_SYN)) {
		head->flags &= (uint16_t)~FLAG_SYN;
		return (opened(mux, head->id));
	}
	switch (head->type) {
	case TYPE_DATA:
		return (begin_data(mux, stream));
	case TYPE_WINDOW:
		return (on_window(mux, stream));
	case TYPE_PING:
		return (on_ping(mux));
	default:
		return (on_go_away(mux));
	}
}

static void
read_head(struct mux *mux, struct reader *in)
{
	mux->head.version = read_u8(in);
	mux->head.type = read_u8(in);
	mux->head.flags = read_be16(in);
	mux->head.id = read_be32(in);
	mux->head.number = read_be32(in);
	mux->has_head = true;
}

static bool
can_go_on(const struct mux *mux, const struct reader *in)
{
	if (!mux->has_head)
		return (in->rest.size >= MUX_HEAD_BYTES);
	return (!mux->is_in_data || mux->data_left == 0 || in->rest.size > 0);
}

struct mux_event
mux_next(struct mux *mux, struct reader *in)
{
	while (can_go_on(mux, in)) {
		struct mux_event event;

		if (!mux->has_head)
			read_head(mux, in);
		event = use_head(mux, in);
		if (event.news != MUX_NOTHING)
			return (event);
	}
	return (nothing);
}
