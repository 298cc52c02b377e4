/*
 * Stamps in log entries: the leader adds the time and the author of a write, so
 * that all servers note the same, also when they replay the log.
 *
 * The stamp is the first field of the entry's map, where it is found without a
 * search. The second has the identity of the history, and a third may have the
 * name of the author. Consul ignores them, like any field that it does not know.
 */
#ifndef CATALOGD_ENTRY_STAMP_H
#define CATALOGD_ENTRY_STAMP_H

#include "catalogd/core/changelog/changelog.h"
#include "catalogd/core/fsm/fsm.h"

#define LINEAGE_FIELD "Lineage" /* also in the header of a snapshot */

/* These two leave out the name of the token. */
void stamp_pack(struct buf *, const struct write_stamp *);
struct write_stamp stamp_unpack(
    struct reader *); /* the reader lends the texts */
void lineage_pack(struct buf *, struct lineage);
/* Reads one object of any form. Returns zeros unless it is a lineage. */
struct lineage lineage_unpack(struct reader *);

/* Append the log entry for a request. It gets the stamp if entries of its type
 * can show in the change log. */
void stamp_entry(struct buf *, enum fsm_type, const struct type *,
    const void *request, const struct write_stamp *, struct lineage);
/* Returns false if the entry has no valid stamp. The lineage is always set, to
 * zeros if there is none. */
bool stamp_of_entry(struct slice entry, struct write_stamp *, struct lineage *);

#endif
