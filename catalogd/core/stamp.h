/*
 * Stamps in log entries: the leader adds the time and the author of a write, so
 * that all servers note the same, also when they replay the log.
 *
 * The stamp is the first field of the entry's map, where it is found without a
 * search. Consul ignores it, like any field that it does not know.
 */
#ifndef CATALOGD_STAMP_H
#define CATALOGD_STAMP_H

#include "fsm.h"

void stamp_pack(struct buf *, const struct write_stamp *);
struct write_stamp stamp_unpack(
    struct reader *); /* the reader lends the texts */

/* Append the log entry for a request. It gets the stamp if entries of its type
 * can show in the change log. */
void stamp_entry(struct buf *, enum fsm_type, const struct type *,
    const void *request, const struct write_stamp *);
/* Returns false if the entry has no valid stamp. */
bool stamp_of_entry(struct slice entry, struct write_stamp *);

#endif
