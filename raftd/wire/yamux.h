/*
 * yamux: many streams on one connection. It turns bytes into events and back,
 * and uses no socket and no clock.
 *
 * Source     docs/consul/rpc.md 2 (hashicorp/yamux, protocol version 0)
 * Windows    256 KiB each way from the start. Received data is in stream->in;
 *            mux_take() removes it and lets the peer send more. For a long
 *            reply the user may let the window grow, so that it does not take
 *            a round trip for each 128 KiB
 * Waiting    a window update without credit or flags says that a slow link
 *            further on delays the reply. Consul ignores it, and sends none
 * Ownership  the mux owns its streams; `user_data` is the user's
 * Bounds     a stream holds at most a window of data that was not taken. The
 *            user bounds mux_bytes(): data that waits to be sent, and the
 *            streams themselves
 */
#ifndef RAFTD_YAMUX_H
#define RAFTD_YAMUX_H

#include "common/base/bytes.h"
#include "common/base/err.h"
#include "common/base/idmap.h"
#include "common/base/limits.h"

#define MUX_WINDOW     (256 * 1024)
#define MUX_WINDOW_MAX (4 * 1024 * 1024)
#define MUX_HEAD_BYTES 12
/* How many of our streams may wait for the peer to accept them. Above this
 * number hashicorp/yamux resets new streams. */
#define MUX_BACKLOG_MAX 256

struct mux_stream {
	struct idmap_node node; /* node.id is the stream id on the wire */
	struct buf in;
	struct buf out; /* waits for credit */
	size_t out_at;	/* bytes of `out` that have been sent */
	uint32_t out_credit;
	uint32_t in_window; /* how much the peer may send ahead of us */
	uint32_t in_credit; /* how much of that is left */
	uint32_t in_wanted; /* see mux_want_window() */
	bool is_accepted;   /* by the side that has not opened it */
	bool is_in_closed;  /* FIN came */
	bool is_out_closed;
	void *user_data;
};

struct mux {
	struct idmap streams;
	struct buf out;	    /* frames that are ready to be sent */
	size_t out_waiting; /* bytes in `out` of all streams */
	uint32_t next_id;   /* of the next stream that we open */
	size_t backlog;	    /* our streams that the peer has not accepted */
	bool is_client;
	bool is_going_away; /* the peer accepts no more streams */
	/* The frame that is being received, and what is left of its data. */
	struct mux_head {
		uint8_t version;
		uint8_t type;
		uint16_t flags;
		uint32_t id;
		uint32_t number;
	} head;
	bool has_head;
	bool is_in_data;
	uint32_t data_left;
};

enum mux_news {
	MUX_NOTHING,  /* all bytes have been used */
	MUX_OPENED,   /* the peer has opened a stream: accept or reset it */
	MUX_DATA,     /* stream->in has more data */
	MUX_DELAYED,  /* the peer has called mux_delay() */
	MUX_FINISHED, /* the peer sends no more on this stream */
	MUX_RESET,    /* the peer has ended the stream: call mux_forget() */
	MUX_PONG,     /* the answer to a ping; `number` is the ping's */
	MUX_GO_AWAY,  /* the peer accepts no more streams; `number` is why */
	MUX_BROKEN,   /* this is not yamux: close the connection */
};

struct mux_event {
	enum mux_news news;
	struct mux_stream *stream;
	uint32_t number;
};

void mux_init(struct mux *, bool is_client);
void mux_deinit(struct mux *);

/* Read from the front of *in up to the next event. Call it until it returns
 * MUX_NOTHING. */
struct mux_event mux_next(struct mux *, struct reader *in);

/* May a stream be opened now, or are MUX_BACKLOG_MAX waiting already? */
bool mux_has_room(const struct mux *);
/* Open a stream. Returns NULL if the peer accepts no more, or no id is left. */
struct mux_stream *mux_open(struct mux *);
void mux_accept(struct mux *, struct mux_stream *);
void mux_write(struct mux *, struct mux_stream *, struct slice);
/* The same, but takes the buffer, so that a large one is not copied at once. */
void mux_write_buf(struct mux *, struct mux_stream *, struct buf *);
/* Remove the first `size` bytes from stream->in. */
void mux_take(struct mux *, struct mux_stream *, size_t size);
/* Let mux_take() move the window towards this size, within a quarter of
 * MUX_WINDOW and MUX_WINDOW_MAX. It at most doubles each time. */
void mux_want_window(struct mux_stream *, uint64_t size);
/* Tell the peer that our data for this stream is delayed. */
void mux_delay(struct mux *, const struct mux_stream *);
/* Remove all of stream->in, but let the peer send more only at the next
 * mux_take(). */
void mux_withhold(struct mux_stream *);
/* Returns the bytes of a stream that wait for credit. */
size_t mux_unsent(const struct mux_stream *);
/* End our direction (FIN). The stream stays until the peer ends its own. */
void mux_finish(struct mux *, struct mux_stream *);
/* End the stream at once (RST), and free it. */
void mux_reset(struct mux *, struct mux_stream *);
void mux_forget(struct mux *, struct mux_stream *); /* free it */
/* Have both directions ended? mux_forget() is all that is left to do. */
bool mux_is_over(const struct mux_stream *);
/* Returns how much memory the streams and their waiting data take. */
size_t mux_bytes(const struct mux *);
void mux_ping(struct mux *, uint32_t number);
void mux_go_away(struct mux *, uint32_t code);

#endif
