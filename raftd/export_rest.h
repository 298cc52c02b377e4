/* Tells the user which entries of the log `raftd -export` leaves out. */
#ifndef RAFTD_EXPORT_REST_H
#define RAFTD_EXPORT_REST_H

#include "raftd/store/db.h"

/* How far a server's log has reached. */
struct export_end {
	uint64_t index;
	bool is_sure; /* if not, the log may have gone further */
};

/* Append lines that count the entries after `index`, and name the first writes
 * among them. */
void export_rest_print(
    struct db *, uint64_t index, struct export_end, struct buf *out);

#endif
