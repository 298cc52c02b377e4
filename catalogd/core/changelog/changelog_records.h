/*
 * The change log as records of a snapshot.
 *
 * Consul refuses a record of an unknown type, but skips unknown fields. So each
 * of these records repeats the index of the table of keys, and carries a part
 * of the log in an extra field. changelog_records.c has the format.
 *
 * Errors  the state does not depend on the log, so a log that cannot be read,
 *         such as one of a later version, is left out and fails no snapshot
 */
#ifndef CATALOGD_CHANGELOG_RECORDS_H
#define CATALOGD_CHANGELOG_RECORDS_H

#include "catalogd/core/store/state.h"

/* Both structs start zeroed. */
struct changelog_writer {
	bool has_bounds;
	enum track track;
	size_t count; /* of the changes of that track that were written */
};

struct changelog_loader {
	bool has_bounds;
	bool has_failed;    /* the state's log is empty, and ends at 0 */
	struct btree later; /* for each key, the change that was loaded last */
	struct buf names;   /* of the writers in the next record */
};

/* Append the next one or two records. Returns false after the last. */
bool changelog_write(struct changelog_writer *, struct state *, struct buf *);

/* Load the body of an index record, once the state has all its keys. Returns
 * false if the record is not part of the log. */
bool changelog_load(struct changelog_loader *, struct state *, struct slice);
void changelog_loader_deinit(struct changelog_loader *);

#endif
