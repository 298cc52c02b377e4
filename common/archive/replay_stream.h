/*
 * The frames between a `snapshot` command and its confined children,
 * `catalogd -load` and `raftd -export`.
 *
 * A frame is a kind, a size of four bytes, and a body. Each child begins with
 * READY, which a program of an earlier release never sends.
 *
 *	to catalogd	[CONVERT] [STATE... STATE_END] ENTRY... END
 *	from catalogd	LOADED [STATE...]
 *	from raftd	[STATE... STATE_END] ENTRY... META LEFT_OUT
 *
 * Instead of its next frame, a child may send REFUSED, FOREIGN or TOO_LARGE,
 * and end.
 *
 * Limits  a body has at most RECORD_BYTES_MAX
 * Tests   tests/system/snapshot/backup_proof_test.py, past_entry_test.py
 */
#ifndef COMMON_REPLAY_STREAM_H
#define COMMON_REPLAY_STREAM_H

#include "common/base/bytes.h"

#define REPLAY_PIECE_BYTES ((size_t)128 * 1024)

/* Numbers have eight bytes. */
enum replay_kind {
	REPLAY_READY = 1, /* empty: the child is confined */
	REPLAY_CONVERT,	  /* empty: treat the state as a restore does */
	REPLAY_STATE,	  /* the next bytes of state.bin */
	REPLAY_STATE_END, /* a number: the index of that state */
	REPLAY_ENTRY,	  /* a struct raft_committed */
	REPLAY_END,	  /* one byte: whether to send the state back */
	REPLAY_LOADED,	  /* numbers: bytes that follow, records converted */
	REPLAY_META,	  /* a struct archive_meta, without the size */
	REPLAY_LEFT_OUT,  /* a text for the user */
	REPLAY_REFUSED,	  /* a text for the user */
	REPLAY_FOREIGN,	  /* the same, about data of a later program */
	REPLAY_TOO_LARGE, /* empty: the cap on memory is reached */
};

struct replay_frame {
	enum replay_kind kind; /* not checked */
	struct slice body;     /* lent until the next replay_fill() */
};

/* Starts zeroed. */
struct replay_input {
	struct buf bytes;
	size_t at;	 /* where the next frame begins */
	bool is_damaged; /* no more frames come */
};

void replay_put(struct buf *, enum replay_kind, struct slice body);
/* Write a frame to standard output. Returns false if nobody reads it. */
bool replay_send(enum replay_kind, struct slice body);

/* Read once. Returns false at the end of the stream, and after an error. */
bool replay_fill(struct replay_input *, int fd);
/* Returns false if no further frame is complete. */
bool replay_next(struct replay_input *, struct replay_frame *);

#endif
