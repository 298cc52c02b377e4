/*
 * Splits state.bin, which arrives in pieces, into its header and its records.
 *
 * Memory  the last piece, and an incomplete record of at most RECORD_BYTES_MAX
 * Source  docs/consul/raft.md 7
 * Tests   tests/system/snapshot/newer_snapshot_test.py,
 *         tests/fuzz/snapshot_fuzz.c
 */
#ifndef COMMON_RECORDS_H
#define COMMON_RECORDS_H

#include "common/codec/msgpack_end.h"
#include "common/model/fsm_kinds.h"

#define RECORD_BYTES_MAX (256 * 1024 * 1024)

/* The slices are lent until the next piece is put. */
struct record {
	bool is_header;	    /* which has no type */
	uint8_t type;	    /* usually an enum fsm_type */
	struct slice body;  /* one msgpack object */
	struct slice bytes; /* the type and the body */
};

/* Starts zeroed. */
struct records {
	struct buf pending;
	size_t at; /* where the next record begins in `pending` */
	struct msgpack_end end;
	bool has_header;
	bool is_damaged; /* no more records come */
};

void records_deinit(struct records *);
void records_put(struct records *, struct slice piece);
/* Returns false if no further record is complete. */
bool records_next(struct records *, struct record *);
/* Returns whether the file may end here. */
bool records_are_whole(const struct records *);

/* Returns the value of a key of an encoded map, still encoded. It is empty if
 * there is no such key, or no map. */
struct slice record_field(struct slice map, const char *name);
/* The same for a value that is a text, decoded. */
struct slice record_text(struct slice map, const char *name);

#endif
