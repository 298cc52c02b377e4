/*
 * Finds the records of the history in state.bin, so that a user's archive can
 * leave them out. They follow each other, and begin with CHANGELOG_RECORD.
 *
 * The file is searched, because it may come from another server or version.
 */
#ifndef RAFTD_SNAPSHOT_HISTORY_H
#define RAFTD_SNAPSHOT_HISTORY_H

#include "common/codec/msgpack_end.h"

/* Starts zeroed. */
struct history_search {
	uint64_t from, to;  /* the offsets of the records; both 0 without any */
	uint64_t offset;    /* of `pending` */
	struct buf pending; /* the caller appends the file, and frees this */
	struct msgpack_end walk;
};

/* Consume the whole records in `pending`. Returns false if one is malformed. */
bool history_search_step(struct history_search *);
/* Remove the history from a piece of the file that begins at this offset. */
void history_search_omit(
    const struct history_search *, uint64_t offset, struct buf *piece);

#endif
