/*
 * Writes the state.bin of an unfinished snapshot in the thread for the data
 * directory. No function here waits or calls back: in each turn, the owner of a
 * draft looks at how far it has come.
 *
 * Order   a draft is created only after all abandoned ones are deleted. So a
 *         disk that hangs collects no jobs, however often its users try again
 * Memory  the owner must stop adding bytes while draft_is_full()
 * Errors  the first one stays in draft_error(), and later bytes are dropped
 * Tests   tests/system/raft/frozen_servers_test.py, tests/raftd/edge_test.c
 */
#ifndef RAFTD_DRAFT_H
#define RAFTD_DRAFT_H

#include <sys/queue.h>

#include "raftd/store/snapshot.h"

struct raftd;
struct draft;

TAILQ_HEAD(drafts, draft);

struct draft *draft_new(struct raftd *, const char *name);
void draft_put(struct draft *, struct slice);
/* Reads back at most `bytes`. They are in draft_seen() once the draft is no
 * longer busy. */
void draft_look(struct draft *, uint64_t from, size_t bytes);
/* Closes the file after the last byte. Nothing more may be put. */
void draft_close(struct draft *);
/* Frees a closed draft, and sets the name, size and checksum of *out. The file
 * stays, for store_keep_snapshot(). */
void draft_finish(struct draft **, struct snapshot *out);
/* Deletes the file and frees the draft, unless it is NULL. */
void draft_abandon(struct draft **);

/* Returns how many bytes were put, whether or not they are written. */
uint64_t draft_size(const struct draft *);
struct slice draft_seen(const struct draft *);
/* Returns why the draft has failed, or NULL. */
const char *draft_error(const struct draft *);
bool draft_is_full(const struct draft *);
/* Returns whether any of the work that was asked for is still to be done. */
bool draft_is_busy(const struct draft *);
/* Returns whether draft_close() was called. */
bool draft_is_ending(const struct draft *);
/* Returns whether all bytes were written, and the file was closed. */
bool draft_is_closed(const struct draft *);

/* Begins the work that was asked for in this turn. */
void drafts_turn(struct raftd *);
/* Returns the name of a draft that has grown by `bytes` since it was last
 * returned, or NULL. */
const char *drafts_take_grown(struct raftd *, uint64_t bytes);
/* Deletes a finished draft that the store has failed to keep, unless raft.db
 * may have its row after a crash. */
void drafts_discard(struct raftd *, const struct store_result *);

#endif
