/*
 * Carries the bytes of a connection: a plain socket, TLS on a socket, or a
 * stream of HTTP/2. All three behave like a non-blocking socket.
 *
 * Events  the callback of `io` runs for as long as a wanted event holds, and
 *         never from within a function of this file
 */
#ifndef HTTPD_CHANNEL_H
#define HTTPD_CHANNEL_H

#include <ev.h>
#include <sys/types.h>

#include "common/tls/tls_stream.h"

struct channel_layer;
struct channels;
struct http2_stream;

struct channel {
	ev_io io; /* a stream has its connection's socket, and never polls it */
	struct channel_layer *layer; /* owned; NULL: a plain socket */
};

#define CHANNEL_PARTS_MAX 128 /* of one write */

/* Results of reading and writing, besides a number of bytes. */
#define CHANNEL_AGAIN  (-1)
#define CHANNEL_BROKEN (-2)

/* Work that follows the socket events of a turn, in this order. */
enum channel_queue {
	CHANNEL_HANDSHAKES, /* only for a few milliseconds in each turn */
	CHANNEL_BUFFERED,   /* events that no socket reports */
	CHANNEL_FRAMES,	    /* one write for all streams of a connection */
	CHANNEL_QUEUE_COUNT,
};

enum channel_handshake {
	HANDSHAKE_MORE,
	HANDSHAKE_HTTP1,
	HANDSHAKE_HTTP2,
	HANDSHAKE_PLAIN, /* the client has sent text; the channel is plain now
			  */
	HANDSHAKE_FAILED,
};

/* What all channels but the plain ones share. */
struct channels *channels_new(struct ev_loop *);

/* A channel is plain at first. After channel_use_tls(), call
 * channel_handshake() for each event until the handshake is over. */
void channel_use_tls(struct channel *, struct channels *);
enum channel_handshake channel_handshake(
    struct channel *, const struct tls *, enum tls_port);
/* Returns why TLS has failed; lent. It is NULL if the caller has only hung up,
 * or has not spoken TLS. */
const char *channel_tls_error(const struct channel *);
void channel_use_stream(
    struct channel *, struct channels *, struct http2_stream *);
bool channel_is_stream(const struct channel *);

/* Set the events to wait for: EV_READ, EV_WRITE, both or none. */
void channel_want(struct channel *, struct ev_loop *, int events);
/* Run the callback once from this queue, with EV_CUSTOM unless the queue is
 * CHANNEL_BUFFERED. Not for plain channels. */
void channel_queue(struct channel *, enum channel_queue);
size_t channels_count_queued(const struct channels *, enum channel_queue);

/* Returns 0 if the client sends no more. */
ssize_t channel_read(struct channel *, uint8_t *to, size_t room);
/* Write several parts as one. Returns how many bytes were taken, which may be 0
 * if only unsent ones have left. */
ssize_t channel_write(struct channel *, const struct slice *, size_t count);
/* Returns how many encrypted bytes wait for another channel_write(). Not for
 * plain channels. */
size_t channel_unsent(const struct channel *);
/* Tell the client that what was written is complete. A channel of TLS is plain
 * afterwards. */
void channel_finish(struct channel *);
void channel_close(struct channel *, struct ev_loop *);

#endif
