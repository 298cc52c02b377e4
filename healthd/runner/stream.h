/*
 * The output of a remote execution job, in pieces. A piece is sent when it is
 * full, or when no output came for STREAM_IDLE. Each piece takes a credit,
 * which the receiver gives back when it is done with the piece. Without credits
 * no output is read, so the job blocks as on any full pipe.
 *
 * Source  Consul agent/remote_exec.go, rexecWriter
 */
#ifndef HEALTHD_RUNNER_STREAM_H
#define HEALTHD_RUNNER_STREAM_H

#include "common/base/clock.h"

#define STREAM_PIECE_BYTES 4096
#define STREAM_IDLE	   MILLISECONDS(500)
#define STREAM_CREDITS	   16 /* BufCh */

struct stream {
	uint8_t piece[STREAM_PIECE_BYTES];
	size_t size;
	unsigned credits;
	struct instant due; /* to send the piece; NEVER if empty */
	bool is_muted;	    /* output is read and dropped */
};

void stream_init(struct stream *);
/* Bytes that may be read now; 0 until a piece has been sent. */
size_t stream_room(const struct stream *);
void stream_put(struct stream *, const void *, size_t, struct instant now);
/* Whether to send the piece now. `is_last` means that no more output comes. */
bool stream_is_due(const struct stream *, bool is_last, struct instant now);
void stream_sent(struct stream *);
void stream_credit(struct stream *);
/* Returns when stream_is_due() becomes true if no more output comes. */
struct instant stream_next(const struct stream *);

#endif
